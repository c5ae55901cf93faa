/** What the store contains during the cost search, and the dictionary that refers to it. */

import { type GrpcSession, grpcFrame, protobuf } from "@etcd-ts/harness";
import { SERIAL, serial } from "./case.ts";

/** Half of them are attached to one lease. */
const KEYS = 40_000;
const LARGE_VALUES = 4;
const LARGE_LEASE = 1;
const SMALL_LEASES = 1000;
const ROLES = 200;
const KEY_WATCHERS = 1000;
const PREFIX_WATCHERS = 10;
const OPS_PER_TXN = 125;
/** With all at once, calls time out on a busy machine. */
const CALLS_IN_FLIGHT = 32;
/** A store that has grown beyond this is restored, so that a case costs the same in a replay. */
const DATABASE_BYTES_MAX = 100_000_000;
const CHECK_TIMEOUT_MS = 10_000;
const PASSWORD = "secret";
const ALL = { key: "app/", range_end: "app0" };

/** Values by field name. The first pattern that matches applies. */
export const DICTIONARY = {
  bytes: [
    [/range_end/, ["app0", "app0", "app/l0", "\0", ""]],
    [/./, ["app/", "app/l/", "app/v/000000", "\0", ...["k", "l", "n"].map((it) => `app/${it}/${SERIAL}`)]],
  ],
  string: [
    [/password/i, [PASSWORD, "wrong"]],
    [/URL/, ["http://127.0.0.1:1"]],
    [/version/, ["3.6"]],
    [/./, ["app", "root", `role${SERIAL}`, `new${SERIAL}`, ""]],
  ],
  number: [
    [/^(ID|lease)$/, [LARGE_LEASE, LARGE_LEASE, LARGE_LEASE + 1, 0]],
    [/./, [0, 1, 2, 200, 1_000_000, -1]],
  ],
} as const;

export interface Tokens {
  readonly root: string;
  /** Of the user `app`, who has many roles and may use the keys below `app/`. */
  readonly restricted: string;
}

/** Fills an empty store, and enables auth. */
export async function fill(session: GrpcSession): Promise<void> {
  const each = async (count: number, method: string, request: (i: number) => object) => {
    let next = 0;
    const work = async () => {
      while (next < count) await call(session, method, request(next++));
    };
    await Promise.all(Array.from({ length: CALLS_IN_FLIGHT }, work));
  };
  const putAll = (prefix: string, lease: (i: number) => number) =>
    each(KEYS / 2 / OPS_PER_TXN, "KV/Txn", (txn) => ({
      success: Array.from({ length: OPS_PER_TXN }, (_, op) => {
        const i = txn * OPS_PER_TXN + op;
        return {
          request_put: { key: prefix + serial(i), value: serial(i * 7919).repeat(10), lease: lease(i) },
        };
      }),
    }));
  await each(1 + SMALL_LEASES, "Lease/LeaseGrant", (i) => ({ ID: LARGE_LEASE + i, TTL: 1_000_000 }));
  await putAll("app/k/", (i) => (i < SMALL_LEASES ? LARGE_LEASE + 1 + i : 0));
  await putAll("app/l/", () => LARGE_LEASE);
  await each(LARGE_VALUES, "KV/Put", (i) => ({ key: `app/v/${serial(i)}`, value: Buffer.alloc(1_000_000) }));

  const roles = ["root", "app", ...Array.from({ length: ROLES }, (_, i) => `role${serial(i)}`)];
  await each(roles.length, "Auth/RoleAdd", (i) => ({ name: roles[i] }));
  await each(2, "Auth/UserAdd", (i) => ({ name: roles[i], password: PASSWORD }));
  await each(roles.length, "Auth/UserGrantRole", (i) => ({ user: i > 0 ? "app" : "root", role: roles[i] }));
  await each(10 * ROLES, "Auth/RoleGrantPermission", (i) => ({
    name: roles[2 + (i % ROLES)],
    perm: { permType: "READWRITE", key: `other/${serial(i)}` },
  }));
  await call(session, "Auth/RoleGrantPermission", { name: "app", perm: { permType: "READWRITE", ...ALL } });
  await call(session, "Auth/AuthEnable", {});
}

export async function logIn(session: GrpcSession): Promise<Tokens> {
  const tokenOf = async (name: string): Promise<string> =>
    (await call(session, "Auth/Authenticate", { name, password: PASSWORD })).token;
  return { root: await tokenOf("root"), restricted: await tokenOf("app") };
}

/** Creates watchers that last as long as the session. Resolves when all exist. */
export function watch(session: GrpcSession, { root }: Tokens): Promise<unknown> {
  const keys = Array.from({ length: KEY_WATCHERS }, (_, i) => ({ key: `app/l/${serial(i)}` }));
  const ranges = [...keys, ...Array.from({ length: PREFIX_WATCHERS }, () => ALL)];
  return new Promise((resolve) => {
    let created = 0;
    const stream = session.open("/etcdserverpb.Watch/Watch", root, () => {
      if (++created === ranges.length) resolve(stream.removeAllListeners("data").resume());
    });
    for (const range of ranges)
      stream.write(grpcFrame(protobuf.encode("etcdserverpb.WatchRequest", { create_request: range })));
  });
}

export async function isLeader(session: GrpcSession, { root }: Tokens): Promise<boolean> {
  const { header, leader } = await call(session, "Maintenance/Status", {}, root);
  return header.member_id === leader;
}

/**
 * Whether the leader, the keys, their history, the large lease, the users and the cluster are still
 * usable.
 */
export async function isIntact(session: GrpcSession, { root, restricted }: Tokens): Promise<boolean> {
  const count = async (range: object) =>
    Number((await call(session, "KV/Range", { ...range, count_only: true }, restricted)).count ?? 0);
  try {
    // First, because reads wait for a quorum after a member was added.
    if ((await call(session, "Cluster/MemberList", {}, root)).members.length !== 2) return false;
    const [keys, status, auth] = await Promise.all([
      count(ALL),
      call(session, "Maintenance/Status", {}, root),
      call(session, "Auth/AuthStatus", {}, root),
      count({ key: "app/", revision: 2 }),
    ]);
    const isHealthy =
      status.leader === status.header.member_id &&
      auth.enabled &&
      !status.errors &&
      !status.downgradeInfo?.enabled;
    return isHealthy && Math.abs(keys - KEYS) < KEYS / 4 && Number(status.dbSize) < DATABASE_BYTES_MAX;
  } catch (error) {
    if (error instanceof CallError) return false;
    throw error;
  }
}

class CallError extends Error {}

async function call(session: GrpcSession, method: string, request: object, token?: string) {
  const path = `/etcdserverpb.${method}`;
  const [, requestType, responseType] = protobuf.schema.methods[path]!;
  const options = token === undefined ? {} : { token, idleTimeoutMs: CHECK_TIMEOUT_MS };
  const { code, text, messages } = await session.call(path, protobuf.encode(requestType, request), options);
  if (code !== 0) throw new CallError(`${method}: ${text}`);
  return protobuf.decode(responseType, messages[0]!);
}
