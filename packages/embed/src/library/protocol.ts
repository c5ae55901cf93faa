/** The messages between an application and the worker thread of an embedded member. */

export type FlagTexts = Readonly<Record<string, string>>;

export interface MemberWorkerData {
  readonly flags: FlagTexts;
  /** Whether log lines are sent to the application. */
  readonly forwardsLog: boolean;
  /** The table of shared descriptors. */
  readonly descriptors: Int32Array;
  /** Closed before any of the member's threads is terminated. */
  readonly nativeGate: Int32Array;
}

export interface MemberAddresses {
  /** The advertised URLs. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** The flags with which a restart binds the same ports. */
  readonly flags: FlagTexts;
}

export interface RaftProgress {
  readonly leader: bigint;
  readonly voters: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
}

/** What the worker does on request. `bind` and `serve` are the two phases of a start. */
export interface MemberCommands {
  bind(): Promise<MemberAddresses>;
  /** Resolves with the member's ID when clients are served. */
  serve(initialCluster: string | undefined): Promise<bigint>;
  stop(): Promise<void>;
  /** The worker does the waiting, because the application's timers may be fake. */
  progress(delayMs: number): Promise<RaftProgress>;
  setIsolated(isIsolated: boolean): Promise<void>;
  dropConnections(): Promise<void>;
  expireLease(id: bigint): Promise<void>;
  compact(revision: number | undefined): Promise<number>;
}

export interface MemberRequest {
  readonly id: number;
  readonly command: keyof MemberCommands;
  readonly args: readonly unknown[];
}

export type MemberMessage =
  | { readonly kind: "result"; readonly id: number; readonly value: unknown }
  | { readonly kind: "error"; readonly id: number; readonly error: Error }
  | { readonly kind: "log"; readonly line: string }
  | { readonly kind: "removed" };
