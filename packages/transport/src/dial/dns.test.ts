import assert from "node:assert/strict";
import { test } from "node:test";
import { HostName, searchList } from "./dns.ts";

/** A name whose lookups and clock the test controls. */
class Fixture {
  nowMs = 0;
  readonly lookups: { resolve(ips: string[]): void; reject(error: object): void }[] = [];
  readonly name = new HostName(
    () => new Promise((resolve, reject) => this.lookups.push({ resolve, reject })),
    () => this.nowMs,
  );

  /** Lets the last result expire, and completes the next lookup with addresses or an error code. */
  refresh(result: string[] | string, allowStale = true) {
    this.nowMs += 2000;
    const addresses = this.name.addresses(allowStale);
    if (typeof result === "string") this.lookups.at(-1)!.reject({ code: result });
    else this.lookups.at(-1)!.resolve(result);
    return addresses;
  }
}

test("a hanging lookup is not repeated, and the last known address is used meanwhile", async (t) => {
  const keepAlive = setInterval(() => {}, 1000); // As a real lookup would.
  t.after(() => clearInterval(keepAlive));
  const dns = new Fixture();
  await dns.refresh(["10.0.0.1"]);
  for (let i = 0; i < 10; i++) {
    dns.nowMs += 5000;
    assert.deepEqual(await dns.name.addresses(true), ["10.0.0.1"]);
  }
  assert.deepEqual(await dns.refresh(["10.0.0.2"]), ["10.0.0.2"]);
  assert.equal(dns.lookups.length, 2);
});

test("a cached address survives a DNS server failure, but not the deletion of its name", async () => {
  const dns = new Fixture();
  await dns.refresh(["10.0.0.1"]);
  assert.deepEqual(await dns.refresh("EAI_AGAIN"), ["10.0.0.1"]);
  await assert.rejects(dns.refresh("EAI_AGAIN", false));
  await assert.rejects(dns.refresh("ENOTFOUND"));
  await assert.rejects(dns.name.addresses(true));
  assert.equal(dns.lookups.length, 4, "the failure is reused");
});

test("search domains come first for names with fewer dots than ndots", () => {
  assert.deepEqual(searchList("a.b", "search x y\noptions ndots:2\n"), ["a.b.x", "a.b.y", "a.b"]);
  assert.deepEqual(searchList("a.b", "search x\n"), ["a.b", "a.b.x"]);
  assert.deepEqual(searchList("a.b.", "search x\n"), ["a.b."]);
});
