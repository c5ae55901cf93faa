/**
 * The loads of a member while its disk is recorded. Each one uses another part of the storage.
 * Their sizes lead to between some hundred and a few thousand changes.
 */

import type { Random } from "@etcd-ts/base";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import type { Call } from "./caller.ts";
import { oldDirectory } from "./old-directory.ts";

/** Clients that call at the same time, and how the process ends after that. */
export interface Phase {
  readonly calls: readonly (readonly Call[])[];
  readonly end: "stop" | "kill";
  /** Whether the process is started again. */
  readonly boots: boolean;
}

export interface Load {
  readonly name: string;
  /** Keys of a group. They are always written and deleted together. */
  readonly groupKeys: number;
  /** The longest time from the start, or from the last defragmentation, to the next one. */
  readonly defragmentationPauseMs?: number;
  /** Whether readers pin trees at random, and verify that these do not change. */
  readonly hasReaders?: boolean;
  /** Creates the directory that exists at the beginning. Undefined: there is none. */
  before?(): FaultyDisk;
  phases(random: Random): readonly Phase[];
}

const CLIENTS = 4;

export const LOADS: readonly Load[] = [
  load("first-start", 24, () => [once([], "stop")]),
  load("puts", 24, (random) => [
    once(
      ofClients((i) => puts(random, `k${i}/`, 60, 200)),
      "kill",
    ),
  ]),
  load("large-deletes", 120, (random) => [
    once(
      ofClients((i) => deletes(random, i, 120)),
      "kill",
    ),
  ]),
  load("file-growth", 24, (random) => [
    once(
      ofClients((i) => puts(random, `k${i}/`, 20, 60_000)),
      "kill",
    ),
  ]),
  // The log's segments have 64 KiB, and a snapshot is due after 50 entries.
  load("segments-and-snapshots", 24, (random) => [
    once(
      ofClients((i) => puts(random, `k${i}/`, 120, 3_000)),
      "kill",
    ),
  ]),
  load("compaction", 24, (random) => [
    once(
      ofClients((i) => compactions(random, i)),
      "kill",
    ),
  ]),
  {
    ...load("defragmentation", 120, (random) => [
      {
        calls: ofClients((i) => [...deletes(random, i, 120), ...puts(random, `k${i}/`, 30, 2_000)]),
        end: "kill",
        boots: true,
      },
      once(
        ofClients((i) => puts(random, `k${i}/`, 30, 2_000)),
        "stop",
      ),
    ]),
    defragmentationPauseMs: 20,
  },
  {
    ...load("migration", 24, (random) => [
      once(
        ofClients((i) => puts(random, `k${i}/`, 40, 1_000)),
        "kill",
      ),
    ]),
    before: oldDirectory,
  },
  load("restarts", 24, (random) => [
    { calls: ofClients((i) => puts(random, `k${i}/`, 15, 2_000)), end: "kill", boots: true },
    { calls: ofClients((i) => puts(random, `k${i}/`, 15, 2_000)), end: "stop", boots: true },
    once(
      ofClients((i) => puts(random, `k${i}/`, 15, 2_000)),
      "stop",
    ),
  ]),
  {
    ...load("readers", 24, (random) => [
      { calls: ofClients((i) => lateCompactions(random, i)), end: "kill", boots: true },
      once(
        ofClients((i) => puts(random, `k${i}/`, 60, 6_000)),
        "kill",
      ),
    ]),
    hasReaders: true,
  },
];

function load(name: string, groupKeys: number, phases: (random: Random) => readonly Phase[]): Load {
  return { name, groupKeys, phases };
}

function once(calls: readonly (readonly Call[])[], end: "stop" | "kill"): Phase {
  return { calls: calls.length === 0 ? [[]] : calls, end, boots: false };
}

function ofClients(calls: (client: number) => readonly Call[]): readonly (readonly Call[])[] {
  return Array.from({ length: CLIENTS }, (_, client) => calls(client));
}

function puts(random: Random, prefix: string, count: number, valueBytesMax: number): Call[] {
  return Array.from({ length: count }, (_, i) => ({
    kind: "put",
    key: `${prefix}${random.below(12)}`,
    value: `${prefix}${i}.${"x".repeat(random.below(valueBytesMax))}`,
  }));
}

/** Fills a group with one txn, and deletes it with one request that takes many slices. */
function deletes(random: Random, client: number, groupKeys: number): Call[] {
  const calls: Call[] = [];
  for (let round = 0; round < 8; round++) {
    const keys = Array.from({ length: groupKeys }, (_, i) => `g${client}/${String(i).padStart(3, "0")}`);
    calls.push({ kind: "put-group", keys, value: `${client}.${round}.${"y".repeat(random.below(100))}` });
    calls.push({ kind: "delete-group", prefix: `g${client}/` });
  }
  return calls;
}

/** Overwrites keys, with some compactions to slightly older revisions. */
function compactions(random: Random, client: number): Call[] {
  return puts(random, `k${client}/`, 80, 400).flatMap((put, i): Call[] =>
    i % 10 === 9 ? [put, { kind: "compact", revision: i * CLIENTS - 20 + random.below(20) }] : [put],
  );
}

/** The compactions keep the history of several commits, so nodes belong to several trees. */
function lateCompactions(random: Random, client: number): Call[] {
  return puts(random, `k${client}/`, 400, 2_000).flatMap((put, i): Call[] =>
    i > 30 && i % 10 === 0 ? [put, { kind: "compact", revision: (i - 30) * CLIENTS }] : [put],
  );
}
