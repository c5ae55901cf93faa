/**
 * Executes the core's commands for index checkpoints. Each checkpoint has its own thread, from
 * the first block to the end. Failures are logged, and have no other effect.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import { type CheckpointCommand, CheckpointWriter, type LastCheckpoint } from "@etcd-ts/mvcc";
import type { CheckpointPort, MemberEvent, WhenCommitted } from "@etcd-ts/server";
import type { CommittedRoot } from "@etcd-ts/storage";

export interface CheckpointPlace {
  readonly path: string;
  readonly databasePath: string;
  readonly pageBytes: number;
  readonly log: Logger;
}

export class CheckpointFile implements CheckpointPort {
  private writer: CheckpointWriter | undefined;
  private ended: Promise<void> = Promise.resolve();

  constructor(
    private readonly place: CheckpointPlace,
    private readonly emit: (event: MemberEvent) => void,
  ) {}

  execute(command: CheckpointCommand): void {
    switch (command.kind) {
      case "checkpoint-block":
        this.writer ??= this.begin(true);
        this.writer.add(command.block);
        return;
      case "end-checkpoint":
        this.writer?.finish(command.revision, { ...this.database, root: command.root });
        return;
      case "abandon-checkpoint":
        this.writer?.abandon();
    }
  }

  close(last: LastCheckpoint | undefined, whenCommitted: WhenCommitted, onClosed: () => void): void {
    const root = new Promise<CommittedRoot>((resolve) => whenCommitted(resolve));
    // The current checkpoint is abandoned or finished first.
    void this.ended.then(() => (last === undefined ? undefined : this.save(last, root))).then(onClosed);
  }

  /** Writes a whole checkpoint. Its blocks are written while the database is still being synced. */
  private async save(last: LastCheckpoint, root: Promise<CommittedRoot>): Promise<void> {
    const writer = this.begin(false);
    for (const block of last.blocks()) writer.add(block);
    writer.finish(last.revision, { ...this.database, root: await root });
    await this.ended;
  }

  private get database(): { readonly path: string; readonly pageBytes: number } {
    return { path: this.place.databasePath, pageBytes: this.place.pageBytes };
  }

  private begin(syncs: boolean): CheckpointWriter {
    let resolveEnd = () => {};
    this.ended = new Promise((resolve) => {
      resolveEnd = resolve;
    });
    return new CheckpointWriter(this.place.path, syncs, {
      onWritten: () => this.emit({ kind: "checkpoint-block-written" }),
      onSaved: () => this.onEnd(resolveEnd),
      onLost: (failure) => {
        if (failure !== undefined)
          this.place.log.warn(HERE, "failed to write the index checkpoint", {
            error: failure,
          });
        this.onEnd(resolveEnd);
      },
    });
  }

  private onEnd(resolve: () => void): void {
    this.writer = undefined;
    resolve();
    this.emit({ kind: "checkpoint-ended" });
  }
}
