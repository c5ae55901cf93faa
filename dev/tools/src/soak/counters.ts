/** Moves the counters in a data directory forward, as years of writes would. */
import {
  BUCKETS,
  Committer,
  dataDirectory,
  encodeMeta,
  OperationPacker,
  openWal,
  RealDisk,
  readMeta,
  Snapshotter,
  WalBatch,
} from "@etcd-ts/storage";

/** It follows the term of a restore. */
const TERM = 2;
const disk = new RealDisk();

/** The directory must be newly restored. It then looks as if a leader had sent it a snapshot. */
export function advanceRaftIndex(dataDir: string, index: number) {
  const directory = dataDirectory(dataDir);
  const committer = Committer.open(disk, directory.database, { sync: true })!;
  const packer = new OperationPacker();
  for (const [key, value] of Object.entries({ consistent_index: index, term: TERM })) {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt(value));
    packer.put(BUCKETS.indexOf("meta"), Buffer.from(key), bytes);
  }
  committer.database.apply(packer.finish());
  committer.database.commit({ readers: [] });
  committer.close();

  const { wal, position } = openWal(disk, directory.wal, "newest");
  const snapshotter = new Snapshotter(disk, directory.snap);
  const restored = snapshotter.at(position.term, position.index)!;
  const metadata = { ...restored.metadata, index, term: TERM };
  snapshotter.save({ ...restored, metadata });
  const batch = new WalBatch();
  batch.addSnapshot(metadata);
  batch.addHardState({ term: TERM, vote: 0n, commit: index });
  wal.append(batch.bytes, batch.length);
  wal.close();
}

/**
 * The member must be stopped. A restore keeps the backup's transaction, which may be later already.
 * It then stays: with a lower one, the older of the two meta pages would count as the newer.
 */
export function advanceTransaction(dataDir: string, transaction: number) {
  if (transactionOf(dataDir) >= transaction) return;
  const file = disk.open(dataDirectory(dataDir).database, "write");
  const meta = readMeta(file);
  const page = new Uint8Array(meta.pageBytes);
  const position = transaction % 2 === 0 ? 0 : 1;
  encodeMeta(page, 0, position, { ...meta, transaction });
  file.write(page, 0, page.length, position * page.length);
  file.close();
}

/** The ID of the last transaction of the database. The member may be running. */
export function transactionOf(dataDir: string) {
  const file = disk.open(dataDirectory(dataDir).database, "read");
  try {
    return readMeta(file).transaction;
  } finally {
    file.close();
  }
}
