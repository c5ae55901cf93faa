/**
 * The safety checks of a chaos run. The simulator reads what really happened from a member's disk.
 * Here, the events of one watch take that place: they must cover every revision, agree with all
 * other watches and responses, and add up to the final keys of every member.
 */
import { isDeepStrictEqual } from "node:util";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import { decodeKeyValue, KVService, LeaseService, MaintenanceService } from "@etcd-ts/proto";
import {
  checkAtomicity,
  checkDurability,
  checkLeases,
  checkLinearizability,
  checkTransactions,
  checkWatch,
  GROUP_KEYS,
  HashCheck,
  type History,
  type StoredRecord,
} from "@etcd-ts/sim";
import { eventually } from "./cluster.ts";
import { checkAppliedOnce } from "./counters.ts";
import type { Machine } from "./machine.ts";

const MARKER = utf8Bytes("marker");

/** Writes a key that must survive the next round. Returns its revision. */
export async function writeMarker({ root }: Machine): Promise<number> {
  const { header } = await eventually("write a marker", () =>
    root.call(KVService.methods.put, { key: MARKER }),
  );
  return header!.revision;
}

/** Checks that all members have the marker, the same HashKV and no alarm. Returns violations. */
export function checkAgreement(
  machines: readonly Machine[],
  history: History,
  markerRevision: number,
): Promise<string[]> {
  const { alarm, hashKv } = MaintenanceService.methods;
  return eventually("compare the hashes of all members", async () => {
    const revision = history.revisionSeen;
    const check = new HashCheck();
    for (const { root, host } of machines) {
      const { kvs } = await root.call(KVService.methods.range, { key: MARKER });
      if (kvs[0] === undefined || decodeKeyValue(kvs[0]).modRevision < markerRevision)
        return [`${host.name} lost the write of revision ${markerRevision}`];
      check.onHash(host.name, await root.call(hashKv, { revision }));
    }
    // Hashes from before and after a compaction cannot be compared.
    if (check.compared < machines.length - 1) return false;
    const { alarms } = await machines[0]!.root.call(alarm, {});
    return [...check.faults, ...alarms.map((raised) => `alarm ${raised.alarm} of member ${raised.memberId}`)];
  });
}

/** Checks the whole history after the clients have stopped. Returns the violations. */
export async function checkHistory(machines: readonly Machine[], history: History): Promise<string[]> {
  await eventually("see the abandoned leases expire", async () => {
    const { leases } = await machines[0]!.root.call(LeaseService.methods.leaseLeases, {});
    return leases.length === 0;
  });
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const ranges = await eventually("see the watches catch up", async () => {
    const responses = await Promise.all(machines.map(({ root }) => root.call(KVService.methods.range, all)));
    const isCaughtUp = responses.every(({ header }) =>
      history.watches.every(({ nextRevision }) => nextRevision === header!.revision + 1),
    );
    return isCaughtUp && responses;
  });
  const records = recordsOf(history);
  return [
    ...checkNoGap(records),
    ...ranges.flatMap(({ kvs }, i) => checkFinalKeys(machines[i]!.host.name, kvs, records)),
    ...checkDurability(history, records),
    ...checkAppliedOnce(history, records),
    ...checkAtomicity(history, records, GROUP_KEYS),
    ...checkLinearizability(history, records),
    ...checkTransactions(history, records),
    ...checkLeases(history, records, 0),
    ...history.watches.flatMap((watch) => checkWatch(watch, records, 0)),
  ];
}

export function recordsOf({ watches }: History): StoredRecord[] {
  const records: StoredRecord[] = [];
  for (const { revision, key, value } of watches[0]!.responses.flatMap(({ events }) => events)) {
    const previous = records.at(-1);
    records.push({ main: revision, sub: previous?.main === revision ? previous.sub + 1 : 0, key, value });
  }
  return records;
}

function checkNoGap(records: readonly StoredRecord[]): string[] {
  return records
    .filter(({ main }, i) => main > (records[i - 1]?.main ?? 1) + 1)
    .map(({ main }) => `no event was delivered for revision ${main - 1}`);
}

function checkFinalKeys(
  member: string,
  kvs: readonly Uint8Array[],
  records: readonly StoredRecord[],
): string[] {
  const actual = kvs.map((bytes) => {
    const { key, modRevision, value } = decodeKeyValue(bytes);
    return [utf8String(key), `${modRevision} ${utf8String(value)}`] as const;
  });
  return isDeepStrictEqual(new Map(actual), keysAt(records))
    ? []
    : [`the keys of ${member} differ from the history`];
}

/** For each key that exists at a revision, its last revision and its value. */
export function keysAt(records: readonly StoredRecord[], revision = Number.POSITIVE_INFINITY) {
  const keys = new Map<string, string>();
  for (const { main, key, value } of records) {
    if (main > revision) break;
    if (value === undefined) keys.delete(key);
    else keys.set(key, `${main} ${value}`);
  }
  return keys;
}
