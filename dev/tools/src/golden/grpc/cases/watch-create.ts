/**
 * Watch.Watch: creating watchers with every option, ids, cancelling, requests that are ignored or
 * rejected.
 */
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions, Stream } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

const WATCH = "/etcdserverpb.Watch/Watch";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const put = (key: string | Buffer, value: string | Buffer = "") =>
    grpc.quietly("/etcdserverpb.KV/Put", { key, value });

  /**
   * Opens a stream, sends the creates in turn, awaits a response to each and then `more` messages.
   */
  const create = async (
    title: string,
    creates: object | object[],
    { more = 0, act }: { more?: number; act?: (stream: Stream) => unknown } = {},
  ) => {
    const stream = grpc.open(title, WATCH);
    for (const create_request of [creates].flat()) {
      stream.send({ create_request });
      await stream.receive(1);
    }
    await stream.receive(more);
    await act?.(stream);
    stream.cancel();
  };

  await create("one key", { key: "a" });
  await create("a prefix", { key: "a", range_end: "b" });
  await create("all keys", { key: Buffer.from([0]), range_end: Buffer.from([0]) });
  await create("no key", {});
  await create("no key but a range end", { range_end: "z" });
  await create("range end equal to the key", { key: "a", range_end: "a" });
  await create("range end before the key", { key: "b", range_end: "a" });
  await create("negative start revision", { key: "a", start_revision: -1 });
  await create("the least start revision", { key: "a", start_revision: "-9223372036854775808" });
  await create("start revision on an empty store", { key: "a", start_revision: 1 });
  for (const [key, value] of [
    ["a", "1"],
    ["a", "2"],
    ["b", "1"],
    ["a", "3"],
  ] as const)
    await put(key!, value);
  await grpc.quietly("/etcdserverpb.KV/DeleteRange", { key: "a" });
  await put("a", "4");
  for (const start_revision of [1, 2, 5, 7])
    await create(`start revision ${start_revision}`, { key: "a", start_revision }, { more: 1 });
  await create(
    "start revision 8, nothing yet",
    { key: "a", start_revision: 8 },
    { act: (stream) => stream.silence() },
  );
  await create(
    "the greatest start revision",
    { key: "a", start_revision: "9223372036854775807" },
    { act: (stream) => stream.silence() },
  );
  await create("history of a range", { key: "a", range_end: "c", start_revision: 1 }, { more: 1 });
  await create("history with prev_kv", { key: "a", start_revision: 1, prev_kv: true }, { more: 1 });
  await create(
    "history from the middle with prev_kv",
    { key: "a", start_revision: 5, prev_kv: true },
    { more: 1 },
  );
  await create("filter NOPUT", { key: "a", start_revision: 1, filters: ["NOPUT"] }, { more: 1 });
  await create("filter NODELETE", { key: "a", start_revision: 1, filters: ["NODELETE"] }, { more: 1 });
  await create(
    "both filters",
    { key: "a", start_revision: 1, filters: ["NOPUT", "NODELETE"] },
    { act: (stream) => stream.silence() },
  );
  await create("the same filter twice", { key: "a", start_revision: 1, filters: [0, 0] }, { more: 1 });
  await create("an unknown filter", { key: "a", start_revision: 1, filters: [9] }, { more: 1 });
  await create("fragment", { key: "a", start_revision: 1, fragment: true }, { more: 1 });
  await create(
    "every option",
    {
      key: "a",
      range_end: "b",
      start_revision: 1,
      progress_notify: true,
      filters: ["NODELETE"],
      prev_kv: true,
      watch_id: 9,
      fragment: true,
    },
    { more: 1 },
  );

  // Ids.
  await create("ids count up", [{ key: "a" }, { key: "a" }, { key: "b" }]);
  await create("a chosen id", [{ key: "a", watch_id: 5 }, { key: "a" }]);
  await create("a chosen id that is next in turn", [{ key: "a", watch_id: 1 }, { key: "a" }, { key: "a" }]);
  await create("a duplicate id", [
    { key: "a", watch_id: 5 },
    { key: "b", watch_id: 5 },
  ]);
  await create("a negative id", [
    { key: "a", watch_id: -1 },
    { key: "a", watch_id: -7 },
  ]);
  await create("the greatest id", { key: "a", watch_id: "9223372036854775807" });
  await create("a refused create takes no id", [
    { key: "a", start_revision: -1 },
    { key: "b", range_end: "a" },
    { key: "a" },
  ]);
  await create(
    "the id 0 is taken again after a cancel",
    { key: "a" },
    {
      act: async (stream) => {
        stream.send({ cancel_request: { watch_id: 0 } });
        await stream.receive(1);
        stream.send({ create_request: { key: "a" } });
        await stream.receive(1);
      },
    },
  );

  // Cancelling.
  await create(
    "cancel",
    { key: "a", watch_id: 3 },
    {
      act: async (stream) => {
        stream.send({ cancel_request: { watch_id: 3 } });
        await stream.receive(1);
      },
    },
  );
  await create(
    "cancel twice",
    { key: "a", watch_id: 3 },
    {
      act: async (stream) => {
        stream.send({ cancel_request: { watch_id: 3 } });
        await stream.receive(1);
        stream.send({ cancel_request: { watch_id: 3 } });
        await stream.silence();
      },
    },
  );
  await create(
    "a cancelled id can be used again",
    { key: "a", watch_id: 3 },
    {
      act: async (stream) => {
        stream.send({ cancel_request: { watch_id: 3 } });
        await stream.receive(1);
        stream.send({ create_request: { key: "b", watch_id: 3 } });
        await stream.receive(1);
      },
    },
  );
  await create(
    "no events after a cancel",
    { key: "a" },
    {
      act: async (stream) => {
        stream.send({ cancel_request: {} });
        await stream.receive(1);
        await put("a", "5");
        await stream.silence();
      },
    },
  );

  // Requests that are ignored.
  const ignored = async (title: string, request?: object) => {
    const stream = grpc.open(title, WATCH);
    stream.send(request!);
    await stream.silence();
    stream.cancel();
  };
  await ignored("cancel of an unknown id", { cancel_request: { watch_id: 42 } });
  await ignored("an empty request", {});
  await ignored("an unknown request", Buffer.from("2200", "hex"));
  await ignored("a progress request without watchers", { progress_request: {} });

  // How streams end.
  const closing = async (title: string, act: (stream: Stream) => unknown, options?: CallOptions) => {
    const stream = grpc.open(title, WATCH, options);
    await act(stream);
  };
  await closing("half-close without a request", async (stream) => {
    stream.halfClose();
    await stream.silence(600);
    stream.cancel();
  });
  await closing("half-close after a create: events go on", async (stream) => {
    stream.send({ create_request: { key: "a" } });
    await stream.receive(1);
    stream.halfClose();
    await put("a", "6");
    await stream.receive(1);
    stream.cancel();
  });
  await closing(
    "a deadline",
    async (stream) => {
      stream.send({ create_request: { key: "a" } });
      await stream.receive(1);
      await stream.end({ timeoutMs: 3000 });
    },
    { timeout: "300m" },
  );
  await closing(
    "hasleader",
    async (stream) => {
      stream.send({ create_request: { key: "a" } });
      await stream.receive(1);
      stream.cancel();
    },
    { metadata: { hasleader: "true" } },
  );
  await closing("an undecodable request", async (stream) => {
    stream.send(Buffer.from("0a0561", "hex"));
    await stream.end({ timeoutMs: 3000 });
  });
  await closing("an undecodable request after a create", async (stream) => {
    stream.send({ create_request: { key: "a" } });
    await stream.receive(1);
    stream.send(Buffer.from("0a0561", "hex"));
    await stream.end({ timeoutMs: 3000 });
  });
  grpc.close();
}
