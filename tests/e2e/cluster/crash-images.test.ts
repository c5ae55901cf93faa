/**
 * Disks that a power failure could leave, as in the simulator, written to a real disk. Upstream
 * must find no fault in the database, start with the directory, and have every acknowledged write.
 * So must this server. `ETCD_TS_LONG=1` tries 200 images instead of a few.
 */

import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { describe, test } from "node:test";
import { errorMessage } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import { Member, mustRun, ours, upstream, upstreamOf, withoutUpstream } from "@etcd-ts/harness";
import {
  type CrashImageResult,
  checkRecording,
  ImageBuilder,
  LOADS,
  type Loss,
  type Recording,
  record,
} from "@etcd-ts/sim";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { KvClient } from "../../fixtures/kv-client.ts";

const IMAGES = IS_LONG ? 200 : 8;
const IMAGES_A_LOAD = Math.ceil(IMAGES / LOADS.length);
const LOSSES: readonly Loss[] = ["forgotten", 11, "bytes-lost", 12, "names-lost", "kept", "reordered", 13];
const RELEASES = ["3.4", "3.5", "3.6", "3.7"] as const;
const MIGRATION = LOADS.find(({ name }) => name === "migration")!;
const UPSTREAM_PUTS = 100;
const SIMULATED_ROOT = "/sim.etcd";

describe("crash images", { skip: withoutUpstream("etcd", "etcdctl", "etcdutl") }, () => {
  for (const load of LOADS) {
    test(`crash images under ${load.name} start with upstream and with this server`, async () => {
      const recording = record(load, 1);
      const builder = new ImageBuilder(recording);
      for (let i = 0; i < IMAGES_A_LOAD; i++) {
        builder.advanceTo(pointOf(recording, i));
        const loss = LOSSES[i % LOSSES.length]!;
        await checkImage(recording, builder, loss);
      }
    });
  }
});

/**
 * The power fails while this server takes over the directory of a killed server of upstream etcd.
 * This server's own check examines the result.
 */
describe("crash images of a migration", { skip: withoutUpstream("etcd") }, () => {
  for (const release of RELEASES) {
    const program = upstreamOf(release);
    const skip = existsSync(program) ? false : `upstream ${release} is not here (${program})`;
    test(`a member starts from crash images of a migration from ${release}`, { skip }, async (context) => {
      const before = await killedUpstream(program);
      const recording = record(MIGRATION, 1, undefined, before);
      const result: CrashImageResult = { images: 0, points: 0, faults: [] };
      const stride = Math.ceil(recording.operations.length / (IS_LONG ? 40 : 4));
      checkRecording(recording, { seed: 1, stride, subsets: 1, continues: () => true }, result);
      context.diagnostic(`${result.images} images at ${result.points} points`);
      assert.deepEqual(result.faults, []);
    });
  }
});

async function killedUpstream(program: string): Promise<FaultyDisk> {
  const member = await Member.create({ program, flags: ["--snapshot-count=40"] });
  try {
    await member.start();
    const client = new KvClient(member.clientUrl);
    for (let i = 0; i < UPSTREAM_PUTS; i++) assert.ok(await client.put(`old/${i % 20}`, `${i}`));
    client.close();
    await member.stop("SIGKILL");
    const disk = new FaultyDisk();
    readTree(disk, member.dataDir, SIMULATED_ROOT);
    return disk;
  } finally {
    await member.dispose();
  }
}

/** Zeros at the end of a file are not stored, to save space. */
function readTree(disk: FaultyDisk, from: string, to: string): void {
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [path, target] = [`${from}/${entry.name}`, `${to}/${entry.name}`];
    if (entry.isDirectory()) {
      readTree(disk, path, target);
      continue;
    }
    const bytes = readFileSync(path);
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end--;
    disk.writeFile(target, bytes.subarray(0, end), bytes.length);
  }
}

/** The points are spread over the recording, except for its beginning. */
function pointOf(recording: Recording, i: number): number {
  const first = recording.before.exists(`${SIMULATED_ROOT}/member/wal`)
    ? firstServed(recording)
    : firstWithLog(recording) + 2;
  return first + Math.floor(((recording.operations.length - first) * (i + 1)) / (IMAGES_A_LOAD + 1));
}

/** Before this point, the directory has no log. */
function firstWithLog({ operations }: Recording): number {
  return operations.findIndex((change) => change.kind === "rename" && change.to.endsWith("/wal"));
}

/**
 * Upstream cannot start with an old release's directory before this server has taken it over.
 */
function firstServed(recording: Recording): number {
  const found = recording.historyAt(0).entries.length;
  let point = 0;
  while (recording.historyAt(point).entries.length === found) point++;
  return point;
}

async function checkImage(recording: Recording, builder: ImageBuilder, loss: Loss): Promise<void> {
  const what = `${recording.load.name} at change ${builder.position}, ${loss}`;
  const image = builder.image(loss);
  assert.ok(image !== undefined);
  const known = recording.historyAt(builder.position).revisionSeen;
  const member = await Member.create({ program: ours("etcd") });
  try {
    for (const program of [upstream("etcd"), ours("etcd")]) {
      rmSync(member.dataDir, { recursive: true, force: true });
      writeTree(image, SIMULATED_ROOT, member.dataDir);
      if (image.exists(`${SIMULATED_ROOT}/member/snap/db`))
        await mustRun(upstream("etcdutl"), ["snapshot", "status", `${member.dataDir}/member/snap/db`]);
      await member.start(program);
      const revision = await revisionOf(member);
      assert.ok(
        revision >= known,
        `${what}: revision ${revision} under ${program}, ${known} was acknowledged`,
      );
      await member.stop("SIGKILL");
    }
  } catch (error) {
    throw new Error(`${what}: ${errorMessage(error)}`);
  } finally {
    await member.dispose();
  }
}

function writeTree(disk: FaultyDisk, from: string, to: string): void {
  for (const name of disk.list(from)) {
    const path = `${from}/${name}`;
    if (disk.isDirectory(path)) writeTree(disk, path, `${to}/${name}`);
    else writeFile(`${to}/${name}`, disk.readFile(path));
  }
}

function writeFile(path: string, bytes: Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, bytes, { mode: 0o600 });
}

async function revisionOf(member: Member): Promise<number> {
  const text = await mustRun(upstream("etcdctl"), [
    `--endpoints=${member.clientUrl}`,
    "endpoint",
    "status",
    "-w",
    "json",
  ]);
  return Number(/"revision":(\d+)/.exec(text)![1]);
}
