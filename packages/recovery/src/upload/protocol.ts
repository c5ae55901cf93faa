/** What a member and its backup thread exchange. */

import type { CallReply, LogFields } from "@etcd-ts/base";
import type { AppliedBatch, Origin } from "../archive/batch.ts";
import type { Verdict } from "../decisions/verdict.ts";

export interface BackupSettings {
  readonly url: string;
  readonly secret: string | undefined;
  readonly recipients: readonly string[];
  readonly intervalMs: number;
  readonly snapshotIntervalMs: number;
  /** Files expire after this time. With 0, they never do. */
  readonly retentionMs: number;
  readonly backlogBytesMax: number;
  readonly walDirectory: string;
  /** The arguments that follow a subcommand of `etcdutl backup`, for advice in error messages. */
  readonly commandWords: string;
  readonly origin: Origin;
}

/**
 * The member, as the uploader sees it. The batches that it has applied reach the uploader before
 * the result of each call.
 */
export interface Source {
  /** 0 for the leader. Otherwise the member's position among all members by ID, from 1. */
  rank(): Promise<number>;
  /** Applies all that is committed, and returns the applied index. Rejects without a quorum. */
  catchUp(): Promise<number>;
  /** Returns the cluster ID in hexadecimal. */
  clusterId(): Promise<string>;
  hasCorruptAlarm(): Promise<boolean>;
  /** Whether the database may be copied. Makes every member read its database. */
  isDataSound(): Promise<Verdict>;
  /** Returns the index and the revision of the snapshot. Only one can be open. */
  openSnapshot(): Promise<{ readonly last: number; readonly revision: number }>;
  /** Returns the next chunk of the open snapshot, or undefined at its end. */
  readSnapshot(): Promise<Uint8Array | undefined>;
  closeSnapshot(): Promise<void>;
}

/** The state of the backup. Its times are Unix milliseconds, or 0 if there is no such event. */
export class BackupStatus {
  /** When the oldest entry was applied that is not known to be restorable. */
  exposedSinceMs = 0;
  isUploader = false;
  archivedRevision = 0;
  snapshotAtMs = 0;
  verifiedAtMs = 0;
  hasFailedVerification = false;
  /** Whether the last attempt to find out if a snapshot is due, or to upload it, has failed. */
  hasFailedSnapshot = false;
  /** Whether snapshots and retention are suspended, because the member's data may be corrupt. */
  suspectsCorruption = false;
  uploadedBytes = 0;
  failures = 0;
  gaps = 0;
}

export type ToThread =
  | { readonly kind: "batch"; readonly batch: AppliedBatch }
  | ({ readonly kind: "reply" } & CallReply)
  | { readonly kind: "start" | "stop" };

export type FromThread =
  | { readonly kind: "ready" | "stopped" }
  | { readonly kind: "received"; readonly bytes: number }
  | { readonly kind: "call"; readonly id: number; readonly method: keyof Source }
  | { readonly kind: "status"; readonly status: BackupStatus }
  | {
      readonly kind: "log";
      readonly level: "info" | "warn";
      readonly line: [string, string, LogFields | undefined];
    };
