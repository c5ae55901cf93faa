import assert from "node:assert/strict";
import { test } from "node:test";
import { noop } from "../runtime/timers.ts";
import { type Provider, RotatingSecret } from "./rotating-secret.ts";

const { signal } = new AbortController();

function secretOf(...providers: Provider<string>[]) {
  const errors: string[] = [];
  const secret = new RotatingSecret({
    name: "test",
    provider: () => providers.shift()!(),
    parse: (text: string) => text,
    timeoutMs: 5,
    onError: ({ message }) => errors.push(message),
  });
  return { get: () => secret.get(signal), errors };
}

test("the last secret stands in while its function fails, and errors do not quote it", async () => {
  const fail = () => Promise.reject(new Error("hunter2"));
  const { get, errors } = secretOf(
    fail,
    () => "a",
    fail,
    () => "b",
  );
  await assert.rejects(get(), { message: "the test function failed", outcome: "not-applied" });
  assert.deepEqual([await get(), await get(), await get()], ["a", "a", "b"]);
  assert.deepEqual(errors, ["the test function failed", "the test function failed"]);
});

test("concurrent users of a secret share one call of its function", async () => {
  const { get } = secretOf(
    async () => "a",
    async () => "b",
  );
  assert.deepEqual(await Promise.all([get(), get()]), ["a", "a"]);
});

test("a function that hangs is called again, and its late result does not replace a newer one", async () => {
  let finish: (value: string) => void = noop;
  const hang = () =>
    new Promise<string>((resolve) => {
      finish = resolve;
    });
  const { get } = secretOf(
    hang,
    () => "new",
    () => Promise.reject(new Error()),
  );
  await assert.rejects(get(), /has not returned in time/);
  let value: string | undefined;
  // A timer can fire just before the deadline, and then the first call is still awaited.
  for (let i = 0; i < 100 && value === undefined; i++) value = await get().catch(() => undefined);
  finish("old");
  assert.deepEqual([value, await get()], ["new", "new"]);
});
