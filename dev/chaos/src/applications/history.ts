/** What the applications of a run did and saw. All times are on this process's monotonic clock. */

/** The kinds of work that must go on. */
export const ACTIVITIES = ["write", "lock", "election", "registration", "watch", "mirror"] as const;
export type Activity = (typeof ACTIVITIES)[number];

/** One writer, outside all paths, changes the keys with this prefix. All paths watch them. */
export const FEED_PREFIX = "feed/";
/** A holder writes its fencing token to this prefix and the lock's name, if it has the lock. */
export const FENCED_PREFIX = "fenced/";

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** From the injection of the faults until all members serve again. */
export interface Round extends Period {
  readonly faults: readonly string[];
  readonly keepsQuorum: boolean;
  readonly leavesMemberSick: boolean;
}

/** The time in which the signal of a lock or a leadership was live. */
export interface CriticalSection extends Period {
  readonly name: string;
  readonly holder: string;
  readonly fencingToken: number;
  /** Infinite until the signal aborts. */
  toMs: number;
  /** Whether it ended with the loss of its lease, and not by a release. */
  isLost?: boolean;
}

/** The successes of one activity. */
export interface Progress {
  readonly path: string;
  readonly activity: Activity;
  /** The client, or the lock that several clients share. */
  readonly subject: string;
  /** `asOfMs` is earlier than `atMs` if the success was to see a write that was sent then. */
  readonly steps: { readonly atMs: number; readonly asOfMs: number }[];
}

/** A put, or a deletion if it has no value. */
export interface Write {
  readonly revision: number;
  readonly key: string;
  readonly value: string | undefined;
}

/** A watch of the feed, up to the gap that ended it, if any. */
export interface FeedWatch {
  readonly client: string;
  readonly fromRevision: number;
  readonly events: Write[];
  /** The revision to which the gap says that the history was compacted. */
  compactedTo?: number;
}

export interface MirrorSample {
  readonly client: string;
  readonly atMs: number;
  readonly revision: number;
  readonly isStale: boolean;
  readonly values: Readonly<Record<string, string>>;
}

export class ApplicationHistory {
  readonly rounds: Round[] = [];
  readonly sections: CriticalSection[] = [];
  readonly progress: Progress[] = [];
  readonly watches: FeedWatch[] = [];
  readonly mirrorSamples: MirrorSample[] = [];
  /** The acknowledged writes to the feed, in the order of their acknowledgments. */
  readonly acknowledgments: { readonly revision: number; readonly atMs: number }[] = [];
  /** The highest revision whose compaction was requested. */
  compactedTo = 0;

  /**
   * Expects an activity to succeed again and again. Returns the function that records a success.
   */
  track(path: string, activity: Activity, subject: string): (asOfMs?: number) => void {
    const steps: Progress["steps"] = [];
    this.progress.push({ path, activity, subject, steps });
    return (asOfMs) => {
      const atMs = performance.now();
      steps.push({ atMs, asOfMs: Math.max(asOfMs ?? atMs, steps.at(-1)?.asOfMs ?? 0) });
    };
  }
}
