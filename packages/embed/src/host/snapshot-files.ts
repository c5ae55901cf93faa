/**
 * Writes `.snap` files without blocking the event loop, on Node's thread pool, which no client
 * waits for. The steps are the same as in `Snapshotter.save`: write to a temporary name, sync,
 * rename, and sync the directory.
 */

import { open, readdir, rename, rm } from "node:fs/promises";
import type { ServerMetrics, SnapshotCommand } from "@etcd-ts/server";
import { encodeSnapFile, snapName, snapNamesToPurge } from "@etcd-ts/storage";

const PERMISSIONS = 0o666;
/** The interval is upstream's, whose tests expect a burst of snapshots to leave all its files. */
const PURGE_INTERVAL_MS = 30_000;

export class SnapshotFiles {
  private isPurgeScheduled = false;

  /** All files are kept if `filesMax` is 0. */
  constructor(
    private readonly path: string,
    private readonly filesMax: number,
    private readonly metrics: ServerMetrics,
    private readonly onPurgeFailure: (error: Error) => void,
  ) {}

  /**
   * Resolves when the file is durable. It contains the membership in the format that old releases
   * read.
   */
  async save(order: SnapshotCommand): Promise<void> {
    const { index, term, confState, data } = order;
    const { metrics } = this;
    const begunAtMs = metrics.clock.nowMs();
    const name = snapName(term, index);
    const bytes = encodeSnapFile({ data, metadata: { index, term, confState } });
    const encodedAtMs = metrics.clock.nowMs();
    await writeDurably(`${this.path}/tmp-${name}`, bytes);
    const writtenAtMs = metrics.clock.nowMs();
    await rename(`${this.path}/tmp-${name}`, `${this.path}/${name}`);
    await syncDirectory(this.path);
    metrics.snapMarshal.observe((encodedAtMs - begunAtMs) / 1000);
    metrics.snapFsync.observe((writtenAtMs - encodedAtMs) / 1000);
    metrics.snapSave.observe((metrics.clock.nowMs() - begunAtMs) / 1000);
    if (this.isPurgeScheduled) return;
    this.isPurgeScheduled = true;
    setTimeout(() => {
      this.isPurgeScheduled = false;
      this.purge().catch(this.onPurgeFailure);
    }, PURGE_INTERVAL_MS).unref();
    // Otherwise a member that is restarted often would never purge.
    await this.purge();
  }

  private async purge(): Promise<void> {
    const old = snapNamesToPurge(await readdir(this.path), this.filesMax);
    await Promise.all(old.map((each) => rm(`${this.path}/${each}`, { force: true })));
  }
}

async function writeDurably(path: string, bytes: Uint8Array): Promise<void> {
  const file = await open(path, "w", PERMISSIONS);
  try {
    await file.writeFile(bytes);
    await file.datasync();
  } finally {
    await file.close();
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
