/**
 * Auth: what users with different permissions may do with keys, leases, watches, locks and the
 * cluster.
 */
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

const OPEN = Buffer.from([0]);

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "bcrypt-cost": 4 })).start();
  const grpc = new Grpc(t, member);
  const quietly = (method: string, request?: object, options?: CallOptions) =>
    grpc.quietly(`/etcdserverpb.${method}`, request, options);

  const roles = {
    reader: [{ permType: "READ", key: "a" }],
    writer: [{ permType: "WRITE", key: "a" }],
    range: [{ permType: "READWRITE", key: "a", range_end: "c" }],
    adjacent: [
      { permType: "READ", key: "a", range_end: "b" },
      { permType: "READ", key: "b", range_end: "d" },
      { permType: "WRITE", key: "c", range_end: "e" },
    ],
    open: [{ permType: "READWRITE", key: "b", range_end: OPEN }],
    points: [
      { permType: "READ", key: "a" },
      { permType: "READ", key: "a\0" },
    ],
    nothing: [],
  };
  for (const [name, permissions] of Object.entries(roles)) {
    await quietly("Auth/RoleAdd", { name });
    for (const perm of permissions) await quietly("Auth/RoleGrantPermission", { name, perm });
    await quietly("Auth/UserAdd", { name, password: "p" });
    await quietly("Auth/UserGrantRole", { user: name, role: name });
  }
  await quietly("Auth/UserAdd", { name: "root", password: "p" });
  await quietly("Auth/UserGrantRole", { user: "root", role: "root" });
  await quietly("Lease/LeaseGrant", { ID: 1, TTL: 1000 });
  await quietly("Lease/LeaseGrant", { ID: 2, TTL: 1000 });
  for (const [key, lease] of [
    ["a", 1],
    ["b", 0],
    ["c", 0],
    ["d", 2],
  ] as const)
    await quietly("KV/Put", { key, value: "v", lease });
  await quietly("Auth/AuthEnable", {});
  const options: Record<string, CallOptions> = {};
  for (const name of [...Object.keys(roles), "root"]) {
    const token = (await quietly("Auth/Authenticate", { name, password: "p" })).message?.token ?? "none";
    t.mask.literal(token, `<token of ${name}>`);
    options[name] = { metadata: { token } };
  }
  options.anonymous = {};

  /** One line for each user: the status of the call. */
  const matrix = async (title: string, method: string, request?: object) => {
    grpc.out.title(t.mask.text(`${title}: ${method} ${readable(request)}`));
    for (const [name, option] of Object.entries(options)) {
      const { status, text } = await quietly(method, request, option);
      grpc.out.line(`${name}: ${status === 0 ? "OK" : `${status} ${text}`}`);
    }
  };
  await matrix("a key", "KV/Range", { key: "a" });
  await matrix("the key after it", "KV/Range", { key: "a\0" });
  await matrix("both as a range", "KV/Range", { key: "a", range_end: "a\0\0" });
  await matrix("[a, b)", "KV/Range", { key: "a", range_end: "b" });
  await matrix("[a, c)", "KV/Range", { key: "a", range_end: "c" });
  await matrix("[a, d)", "KV/Range", { key: "a", range_end: "d" });
  await matrix("from b on", "KV/Range", { key: "b", range_end: OPEN });
  await matrix("all keys", "KV/Range", { key: OPEN, range_end: OPEN });
  await matrix("a range that is empty", "KV/Range", { key: "c", range_end: "a" });
  await matrix("serializable", "KV/Range", { key: "a", serializable: true });
  await matrix("count only", "KV/Range", { key: "a", count_only: true });
  await matrix("no key", "KV/Range", {});
  await matrix("a key as a stream", "KV/RangeStream", { key: "a" });
  await matrix("all keys as a stream", "KV/RangeStream", { key: OPEN, range_end: OPEN });
  await matrix("a key", "KV/Put", { key: "a", value: "v", ignore_lease: false });
  await matrix("with prev_kv", "KV/Put", { key: "a", value: "v", prev_kv: true });
  await matrix("with a lease that holds other keys", "KV/Put", { key: "a", value: "v", lease: 2 });
  await matrix("with an unknown lease", "KV/Put", { key: "a", value: "v", lease: 99 });
  await matrix("with ignore_value", "KV/Put", { key: "a", ignore_value: true });
  await matrix("no key", "KV/Put", {});
  await matrix("a key", "KV/DeleteRange", { key: "b" });
  await matrix("with prev_kv", "KV/DeleteRange", { key: "c", prev_kv: true });
  await matrix("a range", "KV/DeleteRange", { key: "a", range_end: "b" });
  await matrix("empty", "KV/Txn", {});
  await matrix("compare", "KV/Txn", { compare: [{ key: "a", version: 0 }] });
  await matrix("compare of a range", "KV/Txn", { compare: [{ key: "a", range_end: "c", version: 0 }] });
  await matrix("range in the branch that does not run", "KV/Txn", {
    failure: [{ request_range: { key: "a" } }],
  });
  await matrix("put", "KV/Txn", { success: [{ request_put: { key: "a" } }] });
  await matrix("put with prev_kv", "KV/Txn", { success: [{ request_put: { key: "a", prev_kv: true } }] });
  await matrix("delete", "KV/Txn", { success: [{ request_delete_range: { key: "a" } }] });
  await matrix("nested put", "KV/Txn", {
    success: [{ request_txn: { success: [{ request_put: { key: "a" } }] } }],
  });
  await matrix("put with a lease of other keys", "KV/Txn", {
    success: [{ request_put: { key: "a", lease: 2 } }],
  });
  await matrix("at 1", "KV/Compact", { revision: 1 });
  await matrix("grant", "Lease/LeaseGrant", { TTL: 100 });
  await matrix("with keys", "Lease/LeaseTimeToLive", { ID: 2, keys: true });
  await matrix("without keys", "Lease/LeaseTimeToLive", { ID: 2 });
  await matrix("of an unknown lease", "Lease/LeaseTimeToLive", { ID: 99, keys: true });
  await matrix("all", "Lease/LeaseLeases", {});
  await matrix("of other keys", "Lease/LeaseRevoke", { ID: 2 });
  await matrix("of an unknown lease", "Lease/LeaseRevoke", { ID: 99 });
  for (const method of [
    "Cluster/MemberList",
    "Maintenance/Status",
    "Maintenance/Alarm",
    "Maintenance/Hash",
    "Maintenance/HashKV",
    "Maintenance/Defragment",
    "Maintenance/Snapshot",
  ])
    await matrix("as it is", method, {});
  await matrix("set", "Maintenance/Alarm", { action: "DEACTIVATE", alarm: "NOSPACE" });
  await matrix("to nobody", "Maintenance/MoveLeader", { targetID: 1 });
  await matrix("validate", "Maintenance/Downgrade", { action: "VALIDATE", version: "3.6" });
  await matrix("cancel", "Maintenance/Downgrade", { action: "CANCEL" });
  await matrix("a bad URL", "Cluster/MemberAdd", { peerURLs: ["bad"] });
  await matrix("a used URL", "Cluster/MemberAdd", { peerURLs: [member.peerUrl] });
  await matrix("unknown", "Cluster/MemberRemove", { ID: 1 });
  await matrix("unknown", "Cluster/MemberUpdate", { ID: 1, peerURLs: ["http://127.0.0.1:1"] });
  await matrix("unknown", "Cluster/MemberPromote", { ID: 1 });

  // Streams, locks and elections.
  for (const [name, option] of Object.entries(options)) {
    for (const create_request of [
      { key: "a" },
      { key: "a", range_end: "c" },
      { key: "b", range_end: OPEN },
    ]) {
      const watch = grpc.open(
        `watch ${readable(create_request)} as ${name}`,
        "/etcdserverpb.Watch/Watch",
        option,
      );
      watch.send({ create_request });
      await watch.receive(1);
      watch.cancel();
    }
    const alive = grpc.open(`keep-alive as ${name}`, "/etcdserverpb.Lease/LeaseKeepAlive", option);
    alive.send({ ID: 1 });
    await alive.receive(1, { timeoutMs: 3000 });
    alive.cancel();
    await grpc.call(`lock a as ${name}`, "/v3lockpb.Lock/Lock", { name: `lock-${name}`, lease: 1 }, option);
    await grpc.call(`leader of b as ${name}`, "/v3electionpb.Election/Leader", { name: "b" }, option);
  }
  await grpc.call("health without a token", "/grpc.health.v1.Health/Check", {});
  grpc.close();
}

// JSON with Buffers, which are all one zero byte here, as text.
const readable = (request?: object) =>
  JSON.stringify(request, (_, value) => (value?.type === "Buffer" ? "\\0" : value));
