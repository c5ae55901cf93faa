/** KV.Compact: edges, what stays readable, hashes before and after. */
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const compact = (title: string, request?: object) =>
    grpc.call(`compact: ${title}`, "/etcdserverpb.KV/Compact", request);
  const range = (title: string, request?: object) =>
    grpc.call(`range: ${title}`, "/etcdserverpb.KV/Range", request);
  const hash = (title: string, revision: number) =>
    grpc.call(`hash: ${title}`, "/etcdserverpb.Maintenance/HashKV", { revision });
  const put = (key: string | Buffer, value: string | Buffer) =>
    grpc.quietly("/etcdserverpb.KV/Put", { key, value });

  await hash("empty store", 0);
  await compact("negative", { revision: -1 });
  await compact("future", { revision: 2 });
  await compact("the only revision, physical", { revision: 1, physical: true });
  await compact("it again", { revision: 1 });
  await hash("after it", 0);
  for (const [key, value] of [
    ["a", "1"],
    ["a", "2"],
    ["b", "1"],
    ["a", "3"],
  ] as const)
    await put(key!, value!);
  await grpc.quietly("/etcdserverpb.KV/DeleteRange", { key: "b" });
  await put("c", "1");
  await hash("eight revisions", 0);
  for (const revision of [2, 5, 8]) await hash(`at revision ${revision}`, revision);
  await hash("at a future revision", 99);
  await hash("at a negative revision", -1);
  await compact("at 4, physical", { revision: 4, physical: true });
  await range("below", { key: "a", revision: 3 });
  await range("at", { key: "a", revision: 4 });
  await range("above", { key: "a", revision: 6 });
  await range("a key that was deleted later", { key: "b", revision: 5 });
  await range("negative revision", { key: "a", revision: -1 });
  await range("count only below", { key: "a", revision: 3, count_only: true });
  await range("keys only below", { key: "a", revision: 3, keys_only: true });
  await range("below, but nothing stored there", { key: "zz", revision: 2 });
  for (const revision of [0, 3, 4, 5, 8]) await hash(`after compaction, revision ${revision}`, revision);
  await compact("below the last", { revision: 3 });
  await compact("zero", { revision: 0 });
  await compact("future, physical", { revision: 99, physical: true });
  await compact("below, physical", { revision: 2, physical: true });
  await compact("at the tombstone, physical", { revision: 6, physical: true });
  await range("the deleted key at the tombstone", { key: "b", revision: 6 });
  await hash("at the tombstone", 6);
  await compact("after the tombstone, physical", { revision: 7, physical: true });
  await hash("the compaction before", 6);
  await hash("the last compaction", 7);
  await compact("the current revision", { revision: 7, physical: false });
  await put("d", "1");
  await compact("the new current revision, physical", { revision: 8, physical: true });
  await range("all at the current revision", { key: Buffer.from([0]), range_end: Buffer.from([0]) });
  await hash("now", 0);
  grpc.close();

  // A compaction at 0 is possible once, and HashKV of "now" (0) responds with its hash from then
  // on.
  const fresh = new Grpc(t, await (await t.sandbox.member({}, "fresh")).start(), { file: "zero" });
  const probe = (title: string, rpc: string, request?: object) =>
    fresh.call(title, `/etcdserverpb.${rpc}`, request);
  await probe("compact a fresh store at 0", "KV/Compact", { revision: 0, physical: true });
  await probe("again", "KV/Compact", { revision: 0 });
  await probe("put", "KV/Put", { key: "a", value: "1" });
  await probe("hash of 0", "Maintenance/HashKV", {});
  await probe("hash of 2", "Maintenance/HashKV", { revision: 2 });
  await probe("compact at 1, physical", "KV/Compact", { revision: 1, physical: true });
  await probe("hash of 0 again", "Maintenance/HashKV", {});
  fresh.close();
}
