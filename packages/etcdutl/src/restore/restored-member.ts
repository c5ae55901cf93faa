/**
 * Turns a copied database into the data directory of a member of a new cluster. The old membership
 * is deleted from the database and the new one is written; the log and the snapshot file begin with
 * one entry for each member (`bbolt-file.md` 9.3).
 *
 * A bump raises the last revision by its number and marks everything up to there as compacted. A
 * client that knows later revisions of the old cluster can then not mistake new changes for ones
 * that it has seen.
 */

import { EMPTY_BYTES, HERE, utf8Bytes } from "@etcd-ts/base";
import { log } from "@etcd-ts/logging";
import { AlarmType, decodeAlarmMember } from "@etcd-ts/proto";
import {
  bootstrapCluster,
  confStateOf,
  encodeMemberRecord,
  type InitialMember,
  initialMemberRecords,
  type MemberRecord,
  memberKey,
} from "@etcd-ts/server";
import {
  BUCKETS,
  type BucketName,
  Committer,
  type DataDirectory,
  type Disk,
  encodeRecordKey,
  encodeV2Store,
  OperationPacker,
  RealDisk,
  Snapshotter,
  Wal,
  WalBatch,
} from "@etcd-ts/storage";
import { DatabaseFile } from "../file/database-file.ts";
import { lastRevision } from "../file/key-revisions.ts";
import { databaseIsLocked } from "../file/locks.ts";

const FIRST_TERM = 1;

export interface RestoredCluster {
  /** Name of this member. */
  readonly name: string;
  readonly members: readonly InitialMember[];
  readonly token: string;
}

export function writeRestored(
  disk: Disk,
  directory: DataDirectory,
  cluster: RestoredCluster,
  bump: number,
): void {
  const records = initialMemberRecords(cluster.members, cluster.token);
  rewriteDatabase(directory.database, records, bump);
  const { clusterId, memberId, entries } = bootstrapCluster(cluster.name, cluster.members, cluster.token);
  for (const record of records) logAdded(clusterId, record);
  const last = entries.length;
  const hardState = { term: FIRST_TERM, vote: records[0]!.id, commit: last };
  const first = new WalBatch();
  first.addEntries(entries);
  first.addHardState(hardState);
  const wal = Wal.create(disk, directory.wal, { nodeId: memberId, clusterId }, {}, first);
  const confState = confStateOf(records);
  const data = encodeV2Store({ members: records, removed: [], version: undefined });
  new Snapshotter(disk, directory.snap).save({
    data,
    metadata: { index: last, term: FIRST_TERM, confState },
  });
  const marked = new WalBatch();
  marked.addSnapshot({ index: last, term: FIRST_TERM, confState });
  wal.append(marked.bytes, marked.length);
  wal.flush();
  wal.close();
}

function rewriteDatabase(path: string, members: readonly MemberRecord[], bump: number): void {
  const committer = Committer.open(new RealDisk(), path, { sync: true });
  if (committer === undefined) throw databaseIsLocked(path);
  try {
    log.info(HERE, "Trimming membership information from the backend...");
    const packer = new OperationPacker();
    removeMembers(committer, packer);
    warnOfAlarms(committer);
    if (bump > 0) bumpRevision(path, packer, bump);
    const put = (bucket: BucketName, key: string, value: Uint8Array) =>
      packer.put(BUCKETS.indexOf(bucket), utf8Bytes(key), value);
    for (const member of members) put("members", memberKey(member.id), utf8Bytes(encodeMemberRecord(member)));
    put("meta", "consistent_index", uint64(members.length));
    put("meta", "term", uint64(FIRST_TERM));
    const { database } = committer;
    database.apply(packer.finish());
    database.commit({ oldestReader: database.transaction });
  } finally {
    committer.close();
  }
}

function removeMembers({ opened }: Committer, packer: OperationPacker): void {
  for (const { bucket, key } of opened.small) {
    if (bucket === "members" || bucket === "members_removed") packer.delete(BUCKETS.indexOf(bucket), key);
  }
}

/** Alarms are kept, so that members restored by upstream's tool have the same state. */
function warnOfAlarms({ opened }: Committer): void {
  for (const { bucket, key } of opened.small) {
    if (bucket !== "alarm") continue;
    const { memberId, alarm } = decodeAlarmMember(key);
    log.warn(
      HERE,
      'the snapshot has an active alarm; the restored cluster rejects writes until you run "etcdctl alarm disarm"',
      {
        alarm:
          Object.entries(AlarmType)
            .find(([, value]) => value === alarm)?.[0]
            .toUpperCase() ?? alarm,
        "member-id": memberId.toString(16),
      },
    );
  }
}

/** Writes a record without a value, which only sets the last revision. */
function bumpRevision(path: string, packer: OperationPacker, bump: number): void {
  const database = DatabaseFile.openLocked(path);
  const latest = lastRevision(database);
  database.close();
  const raised = latest + bump;
  log.info(HERE, "bumping latest revision", {
    "latest-revision": latest,
    "bump-amount": bump,
    "new-latest-revision": raised,
  });
  const key = encodeRecordKey(raised, 0, false);
  packer.put(BUCKETS.indexOf("key"), key, EMPTY_BYTES);
  log.info(HERE, "marking revision compacted", { revision: raised });
  packer.put(BUCKETS.indexOf("meta"), utf8Bytes("scheduledCompactRev"), key);
}

function logAdded(clusterId: bigint, { id, peerUrls, isLearner }: MemberRecord): void {
  log.info(HERE, "added member", {
    "cluster-id": clusterId.toString(16),
    "local-member-id": "0",
    "added-peer-id": id.toString(16),
    "added-peer-peer-urls": peerUrls,
    "added-peer-is-learner": isLearner,
  });
}

/** Big-endian. */
function uint64(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}
