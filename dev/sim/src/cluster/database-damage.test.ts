import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { NO_OVERRIDES, RepairError, startEmpty } from "@etcd-ts/recovery";
import { newestWalSnapshot, readWal } from "@etcd-ts/storage";
import { logEndOf } from "../checkers/acknowledgements.ts";
import { PowerCut } from "../scheduler.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { ALL_OVERRIDES, repairIfDamaged } from "./database-damage.ts";
import { askLeader, fileSource, peerSource, type Source, snapshotOf } from "./repair-sources.ts";
import { runCluster } from "./run-cluster.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

function scripted(members: number): ScriptedCluster {
  return new ScriptedCluster(1, {
    members,
    users: 0,
    settings: { snapshotCount: 10, snapshotCatchupEntries: 100 },
  });
}

function write(run: ScriptedCluster, count: number, value = "v"): void {
  for (let i = 0; i < count; i++) {
    const key = `k${run.history.entries.length}`;
    run.until(run.invoke(run.leader, { kind: "put", key, value: `${value}-${key}` }));
  }
  run.pass(300);
}

function damage(member: ClusterMember): void {
  member.kill();
  member.disk.writeFile(DIRECTORY.database, member.disk.readFile(DIRECTORY.database).fill(0, 0, 8192));
}

function follower(run: ScriptedCluster): ClusterMember {
  return run.cluster.members.find((member) => member !== run.leader)!;
}

/** The leader's database, with the evidence that makes overrides unnecessary. */
function leaderSource(run: ScriptedCluster, victim: ClusterMember): Source {
  const evidence = askLeader(run.leader, victim.id);
  run.until(() => evidence() !== undefined);
  return peerSource(run.leader, evidence());
}

for (const seed of IS_LONG ? [1, 2, 3, 4] : [1])
  test(`a cluster whose disks are damaged and repaired passes the checkers (seed ${seed})`, () => {
    const { faults, disturbances } = runCluster({ seed, plan: { members: 3, damages: true } });
    assert.deepEqual(faults, []);
    assert.ok(disturbances.some(([name]) => name.startsWith("repairs by")));
  });

/** Each returns the damaged member and its source. */
const SCENES: Record<string, (run: ScriptedCluster) => [ClusterMember, Source]> = {
  install(run) {
    const victim = follower(run);
    damage(victim);
    return [victim, peerSource(run.leader)];
  },
  "install-as-snapshot"(run) {
    const victim = follower(run);
    damage(victim);
    write(run, 3);
    return [victim, leaderSource(run, victim)];
  },
  replay(run) {
    const old = snapshotOf(run.leader);
    write(run, 25);
    const victim = follower(run);
    damage(victim);
    return [victim, fileSource(old)];
  },
};

for (const [step, scene] of Object.entries(SCENES))
  test(`a repair by ${step} survives a power cut at each change of the disk`, () => {
    for (let changes = 0, isCut = true; isCut; changes += IS_LONG ? 1 : 5) {
      const run = scripted(3);
      write(run, 12);
      const [victim, source] = scene(run);
      victim.armPowerCut(changes);
      try {
        assert.equal(repairIfDamaged(victim, source, ALL_OVERRIDES), step);
        isCut = false;
      } catch (error) {
        if (!(error instanceof PowerCut)) throw error;
      }
      victim.crash();
      repairIfDamaged(
        victim,
        step === "install-as-snapshot" ? leaderSource(run, victim) : source,
        ALL_OVERRIDES,
      );
      victim.boot();
      write(run, 1);
      assert.deepEqual(run.end(), [], `cut after ${changes} changes`);
    }
  });

test("a repair discards the uncommitted entries of a deposed leader", () => {
  const run = scripted(3);
  write(run, 12);
  const deposed = run.leader;
  run.cluster.isolate(deposed);
  for (let i = 0; i < 9; i++) run.invoke(deposed, { kind: "put", key: `lost${i}`, value: "lost" });
  run.pass(200);
  damage(deposed);
  run.cluster.network.heal();
  write(run, 1);
  assert.equal(repairIfDamaged(deposed, leaderSource(run, deposed), NO_OVERRIDES), "install-as-snapshot");
  const snapshot = newestWalSnapshot(deposed.disk, DIRECTORY.wal)!;
  assert.deepEqual(readWal(deposed.disk, DIRECTORY.wal, snapshot).entries, []);
  deposed.boot();
  write(run, 1);
  assert.deepEqual(run.end(), []);
});

test("a single member loses no write when it is rebuilt from its WAL", () => {
  const run = scripted(1);
  write(run, 35);
  const member = run.leader;
  damage(member);
  assert.throws(() => repairIfDamaged(member, startEmpty, NO_OVERRIDES), {
    needs: ["trustsSource", "acceptsDataLoss"],
  });
  assert.equal(repairIfDamaged(member, startEmpty, ALL_OVERRIDES), "replay");
  member.boot();
  write(run, 1);
  assert.deepEqual(run.verify(), []);
});

test("a repair rejects a source whose later entries a leader's snapshot has replaced", () => {
  const run = scripted(3);
  write(run, 12);
  const [victim, old] = [follower(run), snapshotOf(run.leader)];
  damage(victim);
  write(run, 3);
  repairIfDamaged(victim, leaderSource(run, victim), NO_OVERRIDES);
  damage(victim);
  assert.throws(() => repairIfDamaged(victim, fileSource(old), ALL_OVERRIDES), /too old: entries \d+ to \d+/);
  assert.throws(() => repairIfDamaged(victim, startEmpty, ALL_OVERRIDES), RepairError);
});

test("a repair rejects a twin cluster with equal IDs, indexes and terms; the checkers catch a planted trust", () => {
  const [run, twin] = [scripted(3), scripted(3)];
  write(run, 12, "own");
  write(twin, 12, "foreign");
  write(run, 1);
  const [victim, foreign] = [follower(run), snapshotOf(twin.leader)];
  damage(victim);
  const knowsItsWal = { ...NO_OVERRIDES, acceptsDataLoss: true };
  assert.throws(() => repairIfDamaged(victim, fileSource(foreign), knowsItsWal), { needs: ["trustsSource"] });
  assert.throws(
    () => repairIfDamaged(victim, peerSource(twin.leader), knowsItsWal),
    /behind this member, or of a restored/,
  );
  repairIfDamaged(victim, fileSource(foreign), ALL_OVERRIDES);
  victim.boot();
  write(run, 1);
  assert.match(run.end().join("\n"), /the HashKV of revision/);
});

test("a repaired member does not vote again in the term of its leader", () => {
  const run = scripted(3);
  const victim = follower(run);
  damage(victim);
  const deposed = run.leader;
  run.restart([deposed]);
  write(run, 1);
  repairIfDamaged(victim, leaderSource(run, victim), NO_OVERRIDES);
  const { term, vote } = logEndOf(victim.disk);
  assert.deepEqual([term, vote], [run.leader.simulated.member!.status.term, victim.id]);
});

test("a leader gives no proof while another voter is silent", () => {
  const run = scripted(5);
  const [victim, silent] = run.cluster.members.filter((member) => member !== run.leader);
  for (const member of [victim!, silent!]) damage(member);
  const evidence = askLeader(run.leader, victim!.id);
  write(run, 1);
  assert.equal(evidence(), undefined);
  const newEntryIndex = run.leader.simulated.member!.committed.index;
  const source = peerSource(run.leader, { newEntryIndex });
  assert.throws(() => repairIfDamaged(victim!, source, NO_OVERRIDES), /has not confirmed a new entry/);
});
