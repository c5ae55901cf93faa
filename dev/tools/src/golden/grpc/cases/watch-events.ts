/** Watch.Watch: events as they happen, txns, leases, compaction, progress, fragments. */
import type { CaseRun } from "../../case-run.ts";
import type { Json } from "../../mask.ts";
import type { Stream } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

const WATCH = "/etcdserverpb.Watch/Watch";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "watch-progress-notify-interval": "300ms" })).start();
  const grpc = new Grpc(t, member);
  const kv = (rpc: string, request?: object) => grpc.quietly(`/etcdserverpb.KV/${rpc}`, request);
  const put = (key: string | Buffer, value: string | Buffer = "", rest = {}) =>
    kv("Put", { key, value, ...rest });

  /** Opens a stream with one watcher and hands it over. */
  const watch = async (title: string, create_request: object, act: (stream: Stream) => unknown) => {
    const stream = grpc.open(title, WATCH);
    stream.send({ create_request });
    await stream.receive(1);
    await act(stream);
    stream.cancel();
  };

  await watch("put, put, delete, put", { key: "a" }, async (stream) => {
    await put("a", "1");
    await stream.receive(1);
    await put("a", "1");
    await stream.receive(1);
    await kv("DeleteRange", { key: "a" });
    await stream.receive(1);
    await put("a", "2");
    await stream.receive(1);
  });
  await watch("prev_kv", { key: "p", prev_kv: true }, async (stream) => {
    await put("p", "1");
    await put("p", "2");
    await kv("DeleteRange", { key: "p" });
    await stream.receive(3);
  });
  await watch("prev_kv of a key that was there before", { key: "a", prev_kv: true }, async (stream) => {
    await put("a", "3");
    await stream.receive(1);
  });
  await watch("other keys are silent", { key: "b" }, async (stream) => {
    await put("bb");
    await stream.silence();
  });
  await watch("a delete of nothing is silent", { key: "b" }, async (stream) => {
    await kv("DeleteRange", { key: "b" });
    await stream.silence();
  });
  await watch("a txn comes as one message", { key: "t", range_end: "u", prev_kv: true }, async (stream) => {
    await put("t0", "old");
    await stream.receive(1);
    await kv("Txn", {
      success: [
        { request_put: { key: "t2", value: "2" } },
        { request_put: { key: "t1", value: "1" } },
        { request_delete_range: { key: "t0" } },
        { request_put: { key: "x" } },
      ],
    });
    await stream.receive(1);
  });
  await watch("a range delete comes in key order", { key: "t", range_end: "u" }, async (stream) => {
    await kv("DeleteRange", { key: "t", range_end: "u" });
    await stream.receive(1);
  });
  await watch("ignore_value makes an event", { key: "a" }, async (stream) => {
    await kv("Put", { key: "a", ignore_value: true });
    await stream.receive(1);
  });
  await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 7, TTL: 1000 });
  await watch("a lease shows and its revocation deletes", { key: "l", range_end: "m" }, async (stream) => {
    await put("l2", "2", { lease: 7 });
    await put("l1", "1", { lease: 7 });
    await stream.receive(2);
    await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 7 });
    await stream.receive(1);
  });
  await watch("two watchers of one key on one stream", { key: "w", watch_id: 1 }, async (stream) => {
    stream.send({ create_request: { key: "w", watch_id: 2, filters: ["NOPUT"] } });
    await stream.receive(1);
    await put("w", "1");
    await stream.receive(1);
  });
  await watch(
    "a future start revision skips what is before",
    { key: "f", start_revision: 21 },
    async (stream) => {
      for (let i = 0; i < 6; i++) await put("f", `${i}`);
      await stream.receive(1);
    },
  );

  // Progress.
  const progress = (stream: Stream) => stream.send({ progress_request: {} });
  await watch("manual progress", { key: "q" }, async (stream) => {
    progress(stream);
    await stream.receive(1);
    progress(stream);
    await stream.receive(1);
  });
  await watch("manual progress with two watchers", { key: "q" }, async (stream) => {
    stream.send({ create_request: { key: "r" } });
    await stream.receive(1);
    progress(stream);
    await stream.receive(1);
  });
  await watch(
    "manual progress with a watcher of the future",
    { key: "q", start_revision: 1000 },
    async (stream) => {
      progress(stream);
      await stream.silence();
    },
  );
  await watch("manual progress after all watchers were cancelled", { key: "q" }, async (stream) => {
    stream.send({ cancel_request: {} });
    await stream.receive(1);
    progress(stream);
    await stream.silence();
  });
  await watch("progress_notify", { key: "q", progress_notify: true }, async (stream) => {
    await stream.receive(2);
  });
  await watch(
    "progress_notify with a future start revision",
    { key: "q", progress_notify: true, start_revision: 1000 },
    async (stream) => {
      await stream.silence(800);
    },
  );

  // Compaction.
  await kv("Compact", { revision: 10, physical: true });
  for (const start_revision of [1, 9])
    await watch(
      `start revision ${start_revision} below the compacted 10`,
      { key: "a", start_revision },
      async (stream) => {
        await stream.receive(1);
        await stream.silence();
      },
    );
  await watch("start revision at the compacted one", { key: "p", start_revision: 10 }, async (stream) => {
    await stream.silence();
  });
  await watch(
    "prev_kv that was compacted away",
    { key: Buffer.from([0]), range_end: Buffer.from([0]), start_revision: 10, prev_kv: true },
    async (stream) => {
      await stream.receive(1);
    },
  );
  await watch(
    "cancel after a cancel by compaction",
    { key: "a", start_revision: 2, watch_id: 4 },
    async (stream) => {
      await stream.receive(1);
      progress(stream);
      await stream.silence();
      stream.send({ create_request: { key: "a", watch_id: 4 } });
      await stream.receive(1);
      stream.send({ cancel_request: { watch_id: 4 } });
      await stream.receive(1);
      stream.send({ create_request: { key: "a", watch_id: 4 } });
      await stream.receive(1);
    },
  );
  await watch("a live watcher is not hurt by a compaction", { key: "a" }, async (stream) => {
    await put("a", "x");
    await stream.receive(1);
    await kv("Compact", { revision: 20, physical: true });
    await put("a", "y");
    await stream.receive(1);
  });

  // Large histories: 1000 revisions a message, fragments of 2 MiB.
  const from = Number((await put("h", "0")).message.header.revision);
  for (let i = 0; i < 1100; i++) await put("h", `${i}`);
  const sizes = (messages: Json[]) =>
    messages.map(
      (m) =>
        `message watch_id ${m.watch_id ?? 0}${m.created ? " created" : ""} events ${m.events?.length ?? 0} fragment ${m.fragment ?? false} first ${m.events?.[0]?.kv.mod_revision ?? "-"} header.revision ${m.header.revision}`,
    );
  const long = grpc.open("a history of 1101 revisions", WATCH, { show: { messages: sizes } });
  long.send({ create_request: { key: "h", start_revision: from } });
  await long.receive(3);
  await long.silence();
  long.cancel();
  const bigFrom = Number((await put("big", "x".repeat(700_000))).message.header.revision);
  for (let i = 0; i < 5; i++) await put("big", "x".repeat(700_000));
  for (const fragment of [false, true]) {
    const big = grpc.open(`a history of 4.2 MB, fragment ${fragment}`, WATCH, { show: { messages: sizes } });
    big.send({ create_request: { key: "big", start_revision: bigFrom, fragment } });
    const events = () => big.messages.slice(0, big.shown).flatMap((message) => message.events ?? []);
    while (events().length < 6) if ((await big.receive()).length === 0) break;
    await big.silence();
    big.cancel();
  }
  grpc.close();
}
