/** KV.RangeStream (3.7): chunks, last chunk, rejections. */

import type { CaseRun } from "../../case-run.ts";
import type { Json } from "../../mask.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

const STREAM = "/etcdserverpb.KV/RangeStream";
const ALL = { key: Buffer.from([0]), range_end: Buffer.from([0]) };

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const stream = (title: string, request?: object, options?: CallOptions) =>
    grpc.call(title, STREAM, request, options);
  const sizes = {
    messages: (messages: Json[]) =>
      messages.map(
        (m) =>
          `message with ${m.range_response?.kvs?.length ?? 0} kvs${m.range_response?.header ? `, header, count ${m.range_response.count}, more ${m.range_response.more ?? false}` : ""}`,
      ),
  };

  const revisions = {
    messages: (messages: Json[]) =>
      messages.map(
        (m) =>
          `message with ${m.range_response?.kvs?.length ?? 0} kvs, header.revision ${m.range_response?.header?.revision}`,
      ),
  };

  await stream("nothing stored", ALL);
  await stream("no key", {});
  for (let i = 10; i < 40; i++) await grpc.quietly("/etcdserverpb.KV/Put", { key: `k${i}`, value: `v${i}` });
  await stream("one key", { key: "k10" });
  await stream("a missing key", { key: "x" });
  await stream("an empty range", { key: "x", range_end: "y" });
  await stream("five keys", { key: "k10", range_end: "k15" });
  await stream("ten keys", { key: "k10", range_end: "k20" });
  await stream("eleven keys", { key: "k10", range_end: "k21" });
  await stream("thirty keys", ALL, { show: sizes });
  await stream("a limit of 3", { ...ALL, limit: 3 });
  await stream("a limit of 10", { ...ALL, limit: 10 }, { show: sizes });
  await stream("a limit of 12", { ...ALL, limit: 12 }, { show: sizes });
  await stream("a limit of 30", { ...ALL, limit: 30 }, { show: sizes });
  await stream("a limit beyond the end", { ...ALL, limit: 100 }, { show: sizes });
  await stream("a negative limit", { ...ALL, limit: -1 }, { show: sizes });
  await stream("count only", { ...ALL, count_only: true });
  await stream("keys only", { key: "k10", range_end: "k13", keys_only: true });
  await stream("an old revision", { ...ALL, revision: 4 });
  await stream("an old revision in two chunks", { ...ALL, revision: 20 }, { show: revisions });
  await stream("the current revision in two chunks", ALL, { show: revisions });
  await stream("a future revision", { ...ALL, revision: 999 });
  await stream("a negative revision", { key: "k10", revision: -1 });
  await stream("serializable", { key: "k10", serializable: true });
  await stream("ascending by key", { key: "k10", range_end: "k12", sort_order: "ASCEND" });
  await stream("descending by key", { key: "k10", range_end: "k12", sort_order: "DESCEND" });
  await stream("by value", { key: "k10", range_end: "k12", sort_target: "VALUE" });
  await stream("by version, ascending", {
    key: "k10",
    range_end: "k12",
    sort_target: "VERSION",
    sort_order: "ASCEND",
  });
  await stream("an unknown order", { key: "k10", sort_order: 9 });
  await stream("an unknown target", { key: "k10", sort_target: 9 });
  await stream("a revision filter", { key: "k10", range_end: "k12", min_mod_revision: 2 });
  await stream("another revision filter", { key: "k10", range_end: "k12", max_create_revision: 2 });
  await grpc.quietly("/etcdserverpb.KV/Compact", { revision: 20 });
  await stream("a compacted revision", { ...ALL, revision: 5 });
  for (let i = 0; i < 60; i++)
    await grpc.quietly("/etcdserverpb.KV/Put", { key: `big${i}`, value: "x".repeat(100_000) });
  await stream("sixty values of 100 kB", { key: "big", range_end: "bih" }, { show: sizes });
  grpc.close();
}
