/** A write that is applied in slices is seen whole or not at all, through every RPC. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { asBuffer, keyBytes } from "@etcd-ts/base";
import { type CallOrigin, LocalStreamCall } from "@etcd-ts/grpc";
import {
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createWatchCreateRequest,
  ElectionService,
  KVService,
  LeaseService,
  MaintenanceService,
  type Method,
  type Status,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { readRecords } from "../checkers/record.ts";
import { asRoot, call, withCertificate } from "../workload/endpoint.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

const kv = KVService.methods;
const lease = LeaseService.methods;
const maintenance = MaintenanceService.methods;

const LEASE = 1n;
const OTHER_LEASE = 2n;
/** A user without permissions, who may only use a lease that has no keys. */
const USER = "ann";
const KEYS = { key: keyBytes("k/"), rangeEnd: keyBytes("k0") };
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
/** Long enough for the responses that need no further slice. */
const PAUSE_MS = 30;

/** Sends a request, and reports what its response shows of the state. */
type Observer = (member: ClusterMember, report: (seen: unknown) => void) => void;

const WRITES: Record<string, Observer> = {
  DeleteRange: unary(kv.deleteRange, KEYS),
  txn: unary(kv.txn, {
    success: [
      { case: "requestDeleteRange", value: createDeleteRangeRequest(KEYS) },
      ...puts("l/", OTHER_LEASE),
    ],
  }),
  revocation: unary(lease.leaseRevoke, { id: LEASE }),
};

const OBSERVERS: Record<string, Observer> = {
  Range: unary(kv.range, ALL),
  "serializable Range": unary(kv.range, { ...ALL, serializable: true }),
  "Range of one key": unary(kv.range, { key: keyBytes("k/0/0"), serializable: true }),
  "count-only Range": unary(kv.range, { ...ALL, countOnly: true, serializable: true }),
  "keys-only Range": unary(kv.range, { ...ALL, keysOnly: true, limit: 10, serializable: true }),
  "filtered Range": unary(kv.range, { ...ALL, minModRevision: 3, serializable: true }),
  "Range at an old revision": unary(kv.range, { ...ALL, revision: 3, serializable: true }),
  RangeStream: streamed(kv.rangeStream, { ...ALL, serializable: true }),
  "read-only txn": unary(kv.txn, {
    success: [{ case: "requestRange", value: createRangeRequest({ ...ALL, serializable: true }) }],
  }),
  "election leader": unary(ElectionService.methods.leader, { name: keyBytes("k") }),
  LeaseLeases: unary(lease.leaseLeases, {}, ({ leases }) => leases.map(({ id }) => id).sort()),
  "LeaseLeases without permission": unary(lease.leaseLeases, {}, ({ leases }) => leases.length, USER),
  "keep-alive": streamed(lease.leaseKeepAlive, { id: LEASE }),
  "keep-alive without permission": streamed(lease.leaseKeepAlive, { id: LEASE }, USER),
  "keep-alive of the other lease without permission": streamed(
    lease.leaseKeepAlive,
    { id: OTHER_LEASE },
    USER,
  ),
  Status: unary(maintenance.status, {}, ({ header }) => header!.revision),
  Hash: unary(maintenance.hash, {}),
  HashKV: unary(maintenance.hashKv, {}),
  Snapshot(member, report) {
    open(member, asRoot(), maintenance.snapshot, [{}], (responses) => {
      const disk = new FaultyDisk();
      // The last message is the checksum.
      disk.writeFile("/db", Buffer.concat(responses.slice(0, -1).map(({ blob }) => blob)));
      report(readRecords(disk, "/db").length);
    });
  },
  "the metric of keys": ({ simulated }, report) => report(simulated.member!.store.keyCount),
};

/** The simulated network does not forward these. */
const LEADER_OBSERVERS: Record<string, Observer> = {
  LeaseTimeToLive: unary(lease.leaseTimeToLive, { id: LEASE, keys: true }, ({ keys }) => keys),
  "LeaseTimeToLive of the other lease": unary(
    lease.leaseTimeToLive,
    { id: OTHER_LEASE, keys: true },
    ({ keys }) => keys,
  ),
};

for (const size of [1, 3]) {
  for (const [name, write] of Object.entries(WRITES)) {
    test(`no RPC shows a part of a sliced ${name} in a cluster of ${size}`, () => {
      const script = clusterWithLeasedKeys(size);
      const { members } = script.cluster;
      const states = members.map(({ simulated }) => simulated.loop!.member.state);
      const revision = states[0]!.store.currentRevision;
      const before = settled(script, observe(script));
      const watches = members.map(watch);

      const applySlice = holdBetweenSlices(script);
      write(script.leader, () => {});
      script.until(() => states.every(({ isInEntry }) => isInEntry));
      const during: Observations[] = [];
      const faults = new Set<string>();
      for (; states.every(({ isInEntry }) => isInEntry); applySlice()) {
        const observations = observe(script);
        during.push(observations);
        watches.push(...members.map(watch));
        script.pass(PAUSE_MS);
        for (const [observer, seen] of observations)
          if (seen !== undefined && !isDeepStrictEqual(seen, before.get(observer))) faults.add(observer);
        for (const { header, events } of watches.flat())
          if (header!.revision !== revision || events.length > 0) faults.add("watch");
      }
      assert.ok(during.length >= 5, "the write takes several slices");
      script.until(() => states.every(({ store }) => store.currentRevision > revision));

      for (const observations of during) settled(script, observations);
      const after = settled(script, observe(script));
      for (const [observer, seen] of during.flatMap((observations) => [...observations]))
        if (![before, after].some((whole) => isDeepStrictEqual(seen, whole.get(observer))))
          faults.add(observer);
      assert.deepEqual([...faults], []);
      const changes = name === "txn" ? 500 : 400;
      for (const responses of watches)
        assert.deepEqual(responses.map(({ events }) => events.length).filter(Boolean), [changes]);
    });
  }
}

/** `LEASE` has 400 keys, and `OTHER_LEASE` has none. Auth is on. */
function clusterWithLeasedKeys(members: number): ScriptedCluster {
  const settings = { applySliceKeys: 60, snapshotCount: 10_000 };
  const script = new ScriptedCluster(1, { members, settings, valueBytesMax: Number.POSITIVE_INFINITY });
  const { leader } = script;
  for (const operation of [
    { kind: "grant", id: LEASE, ttlSeconds: 1000 },
    { kind: "grant", id: OTHER_LEASE, ttlSeconds: 1000 },
    { kind: "add-user", user: USER },
    { kind: "add-user", user: "root" },
    { kind: "grant-role", user: "root", role: "root" },
    { kind: "enable-auth" },
  ] as const)
    script.until(script.invoke(leader, operation));
  for (let i = 0; i < 4; i++) unary(kv.txn, { success: puts(`k/${i}/`, LEASE) })(leader, () => {});
  script.until(() => leader.simulated.member!.store.currentRevision === 5);
  script.untilEqual();
  return script;
}

function puts(prefix: string, lease: bigint) {
  return Array.from({ length: 100 }, (_, i) => ({
    case: "requestPut" as const,
    value: createPutRequest({ key: keyBytes(`${prefix}${i}`), lease }),
  }));
}

/** No member continues an entry until the returned function lets each apply one more slice. */
function holdBetweenSlices({ cluster: { members } }: ScriptedCluster): () => void {
  const slices = members.map(({ simulated }) => {
    const { state } = simulated.loop!.member;
    const apply = state.apply.bind(state);
    let isAllowed = false;
    state.apply = () => {
      if (state.isInEntry && !isAllowed) return "later";
      isAllowed = false;
      return apply();
    };
    return () => {
      isAllowed = true;
      simulated.emit({ kind: "turn-end" });
    };
  });
  return () => {
    for (const applySlice of slices) applySlice();
  };
}

/** What each observer has seen at each member. Undefined until it has a response. */
type Observations = Map<string, unknown>;

function observe({ cluster, leader }: ScriptedCluster): Observations {
  const observations: Observations = new Map();
  for (const member of cluster.members) {
    const observers = member === leader ? { ...OBSERVERS, ...LEADER_OBSERVERS } : OBSERVERS;
    for (const [name, observer] of Object.entries(observers)) {
      const title = `${name} at ${member.name}`;
      observations.set(title, undefined);
      observer(member, (seen) => observations.set(title, seen));
      assert.equal(cluster.failure, undefined);
    }
  }
  return observations;
}

function settled(script: ScriptedCluster, observations: Observations): Observations {
  script.until(() => ![...observations.values()].includes(undefined));
  return observations;
}

function unary<Request, Response>(
  method: Method<Request, Response>,
  fields: Partial<NoInfer<Request>>,
  shown: (response: Response) => unknown = (response) => response,
  user = "root",
): Observer {
  return ({ simulated }, report) =>
    call(simulated, withCertificate(user), method, method.request.create(fields), (outcome) =>
      report(outcome.ok ? shown(outcome.value) : outcome.error),
    );
}

function streamed<Request, Response>(
  method: Method<Request, Response>,
  fields: Partial<NoInfer<Request>>,
  user = "root",
): Observer {
  return (member, report) =>
    open(member, withCertificate(user), method, [fields], (responses, status) => report([responses, status]));
}

/** Watches all keys from the next revision on, and requests a progress notification. */
function watch(member: ClusterMember): WatchResponse[] {
  const startRevision = member.simulated.member!.store.currentRevision + 1;
  return open(member, asRoot(), WatchService.methods.watch, [
    { case: "createRequest", value: createWatchCreateRequest({ ...ALL, startRevision }) },
    { case: "progressRequest", value: {} },
  ]);
}

/** Returns the list to which the responses are added. */
function open<Request, Response>(
  { simulated }: ClusterMember,
  origin: CallOrigin,
  { path, request, response }: Method<Request, Response>,
  requests: readonly Partial<NoInfer<Request>>[],
  onEnd: (responses: Response[], status: Status) => void = () => {},
): Response[] {
  const responses: Response[] = [];
  simulated.dispatch((_, router) => {
    const stream = new LocalStreamCall(router, path, origin, {
      queuedBytes: 0,
      onMessage: (message) => void responses.push(response.decode(Buffer.from(message))),
      onEndOfCall: (status) => onEnd(responses, status),
      onReady() {},
    });
    stream.start();
    for (const fields of requests) stream.deliver(asBuffer(request.encode(request.create(fields))));
    stream.halfClose();
  });
  return responses;
}
