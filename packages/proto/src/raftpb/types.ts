/**
 * The messages of the replicated log (`raftpb`, proto2) in memory. Terms, indexes and sizes are
 * `number` (safe integers; the decoder rejects larger ones), ids of nodes and requests are `bigint`
 * (64 bits).
 *
 * `bytes` fields distinguish between absent (`undefined`) and empty, because this is visible on the
 * wire and in the log: the empty entry of a new leader has no data field at all.
 *
 * All numbers in the enumerations below are permanent: they are on disk and on the wire.
 */

export const EntryType = { Normal: 0, ConfChange: 1, ConfChangeV2: 2 } as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

export const MessageType = {
  Hup: 0,
  Beat: 1,
  Prop: 2,
  App: 3,
  AppResp: 4,
  Vote: 5,
  VoteResp: 6,
  Snap: 7,
  Heartbeat: 8,
  HeartbeatResp: 9,
  Unreachable: 10,
  SnapStatus: 11,
  CheckQuorum: 12,
  TransferLeader: 13,
  TimeoutNow: 14,
  ReadIndex: 15,
  ReadIndexResp: 16,
  PreVote: 17,
  PreVoteResp: 18,
  StorageAppend: 19,
  StorageAppendResp: 20,
  StorageApply: 21,
  StorageApplyResp: 22,
  ForgetLeader: 23,
} as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

export const ConfChangeType = { AddNode: 0, RemoveNode: 1, UpdateNode: 2, AddLearnerNode: 3 } as const;
export type ConfChangeType = (typeof ConfChangeType)[keyof typeof ConfChangeType];

export const ConfChangeTransition = { Auto: 0, JointImplicit: 1, JointExplicit: 2 } as const;
export type ConfChangeTransition = (typeof ConfChangeTransition)[keyof typeof ConfChangeTransition];

/**
 * One entry of the log. After its append only `decoded` changes: there the leader keeps the decoded
 * form of `data` until the entry is applied. It is never encoded. Since it belongs to this object,
 * it cannot be confused with a new leader's entry at the same index.
 */
export class Entry {
  decoded: unknown;

  constructor(
    public type: EntryType,
    public term: number,
    public index: number,
    public data: Uint8Array | undefined,
    decoded?: unknown,
  ) {
    this.decoded = decoded;
  }
}

/** What a member must remember after a crash. All zero means empty: there is nothing to write. */
export interface HardState {
  readonly term: number;
  readonly vote: bigint;
  readonly commit: number;
}

export interface ConfState {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  /** The old voters during a joint configuration. Empty otherwise. */
  readonly votersOutgoing: readonly bigint[];
  /** Old voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly bigint[];
  readonly autoLeave: boolean;
}

export interface SnapshotMetadata {
  readonly confState: ConfState;
  readonly index: number;
  readonly term: number;
}

/** A snapshot. Index 0 means none. */
export interface Snapshot {
  readonly data: Uint8Array | undefined;
  readonly metadata: SnapshotMetadata;
}

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);
const NO_MESSAGES: readonly Message[] = Object.freeze([]);

/**
 * A raft message. There is one class and one order of fields, so that all messages have the same
 * hidden class. `entries` belongs to the message: nobody may change that array afterwards.
 */
export class Message {
  type: MessageType;
  to: bigint;
  from: bigint;
  term = 0;
  logTerm = 0;
  index = 0;
  entries: readonly Entry[] = NO_ENTRIES;
  commit = 0;
  snapshot: Snapshot | undefined = undefined;
  reject = false;
  rejectHint = 0;
  context: Uint8Array | undefined = undefined;
  /** In messages to the local append thread. Between members, raft itself does not use it. */
  vote = 0n;
  /** Only in messages to the local threads: what to deliver when the work is done. */
  responses: readonly Message[] = NO_MESSAGES;

  constructor(type: MessageType, to = 0n, from = 0n) {
    this.type = type;
    this.to = to;
    this.from = from;
  }
}

export interface ConfChange {
  /** The id of the request for this change. Raft ignores it. */
  readonly id: bigint;
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
  readonly context: Uint8Array | undefined;
}

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
}

export interface ConfChangeV2 {
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array | undefined;
}

export const EMPTY_HARD_STATE: HardState = Object.freeze({ term: 0, vote: 0n, commit: 0 });

export const EMPTY_CONF_STATE: ConfState = Object.freeze({
  voters: Object.freeze([]),
  learners: Object.freeze([]),
  votersOutgoing: Object.freeze([]),
  learnersNext: Object.freeze([]),
  autoLeave: false,
});

export const EMPTY_SNAPSHOT: Snapshot = Object.freeze({
  data: undefined,
  metadata: Object.freeze({ confState: EMPTY_CONF_STATE, index: 0, term: 0 }),
});

export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === 0n && state.commit === 0;
}
