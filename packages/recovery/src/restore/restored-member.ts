/**
 * Turns a copied database into the data directory of a member of a new cluster. The old membership
 * is deleted from the database and the new one is written; the log and the snapshot file begin with
 * one entry for each member (`formats.md`).
 */

import { HERE, type Logger, utf8Bytes } from "@etcd-ts/base";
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
  encodeV2Store,
  OperationPacker,
  Snapshotter,
  Wal,
  WalBatch,
} from "@etcd-ts/storage";

const FIRST_TERM = 1;

export interface RestoredCluster {
  /** Name of this member. */
  readonly name: string;
  readonly members: readonly InitialMember[];
  readonly token: string;
}

/** Sees the locked database before it changes, and can add changes. */
type Prepare = (committer: Committer, packer: OperationPacker) => void;

export function writeRestored(
  disk: Disk,
  directory: DataDirectory,
  cluster: RestoredCluster,
  log: Pick<Logger, "info">,
  prepare: Prepare = () => {},
): void {
  const records = initialMemberRecords(cluster.members, cluster.token);
  log.info(HERE, "Trimming membership information from the backend...");
  rewriteDatabase(disk, directory.database, records, prepare);
  const { clusterId, memberId, entries } = bootstrapCluster(cluster.name, cluster.members, cluster.token);
  for (const record of records) logAdded(log, clusterId, record);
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

function rewriteDatabase(disk: Disk, path: string, members: readonly MemberRecord[], prepare: Prepare): void {
  const committer = Committer.open(disk, path, { sync: true });
  if (committer === undefined) throw new Error(`${path} is in use`);
  try {
    const packer = new OperationPacker();
    removeMembers(committer, packer);
    prepare(committer, packer);
    const put = (bucket: BucketName, key: string, value: Uint8Array) =>
      packer.put(BUCKETS.indexOf(bucket), utf8Bytes(key), value);
    for (const member of members) put("members", memberKey(member.id), utf8Bytes(encodeMemberRecord(member)));
    put("meta", "consistent_index", uint64(members.length));
    put("meta", "term", uint64(FIRST_TERM));
    const { database } = committer;
    database.apply(packer.finish());
    database.commit({ readers: [] });
  } finally {
    committer.close();
  }
}

function removeMembers({ opened }: Committer, packer: OperationPacker): void {
  for (const { bucket, key } of opened.small) {
    if (bucket === "members" || bucket === "members_removed") packer.delete(BUCKETS.indexOf(bucket), key);
  }
}

function logAdded(
  log: Pick<Logger, "info">,
  clusterId: bigint,
  { id, peerUrls, isLearner }: MemberRecord,
): void {
  log.info(HERE, "added member", {
    "cluster-id": clusterId.toString(16),
    "local-member-id": "0",
    "added-peer-id": id.toString(16),
    "added-peer-peer-urls": peerUrls,
    "added-peer-is-learner": isLearner,
  });
}

/** Encodes a number as eight bytes, big-endian. */
function uint64(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}
