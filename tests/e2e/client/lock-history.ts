/**
 * The history of one contended lock, and its checker. All processes append to one file, so the
 * order of the entries is the order in real time. Durations only widen an excuse, so a process that
 * was not scheduled causes no violation.
 *
 * A holder is *overtaken* if one with a higher token enters before its work has ended, or begun.
 * Only the following excuses that:
 *
 *     holder              after an outage                                  after a signal
 *     withLock, lock      the time to stop; its signal is already aborted  nothing
 *     etcdctl             the time to stop; SIGTERM comes within NOTICE_MS SIGKILL
 *     upstream's etcdctl  everything                                       SIGKILL, SIGHUP
 *
 * An *outage* can cost the lease: a cut, or OUTAGE_MS within one TTL in which the process was
 * paused or the machine stalled. Closing excuses nothing, except that a lock without a callback is
 * left to expire, so the time for which its holder works on counts like a pause.
 */

export const TTL_SECONDS = 2;
/** A renewal is sent after a third of the TTL, so this is less than half of its slack. */
const OUTAGE_MS = (TTL_SECONDS * 1000) / 4;
/** Order cannot show that SIGTERM came in time, because the command is another process. */
const NOTICE_MS = 1000;
/** A longer interval between two ticks is a stall. */
const TICK_MS_MAX = 250;

export type Kind = "withLock" | "lock" | "etcdctl" | "upstream's etcdctl";
export type Fault =
  | "close"
  | "abort and close"
  | "interrupt"
  | "hangup"
  | "kill"
  | "short pause"
  | "long pause"
  | "cut";

export type Entry =
  /** The test has completed a read from the server. Only ticks have a time. */
  | { readonly type: "tick"; readonly timeMs: number }
  /** Precedes the grant of the lease. An ID names one attempt to acquire the lock. */
  | { readonly type: "request"; readonly id: string; readonly process: string; readonly kind: Kind }
  | { readonly type: "enter"; readonly id: string; readonly token: number }
  /** A step of the work. Since its previous entry, it has checked whether it must stop. */
  | { readonly type: "working" | "stopping"; readonly id: string }
  /** Precedes the fault. */
  | { readonly type: "fault"; readonly process: string; readonly fault: Fault }
  /** Follows the end of a pause or cut. */
  | { readonly type: "heal"; readonly process: string };

/** One acquisition. The positions are indexes into the history. */
export interface Hold {
  readonly id: string;
  readonly process: string;
  readonly kind: Kind;
  readonly token: number;
  readonly requestedAt: number;
  readonly enteredAt: number;
  /** The steps that had not been told to stop. */
  readonly workingAt: number[];
  /** The last step. */
  lastAt: number;
}

export interface Violation {
  readonly rule: "overlap" | "late notice" | "token";
  readonly holder: string;
  readonly other: string;
}

export interface Verdict {
  readonly violations: Violation[];
  /** The overtaken holders that a fault excuses. */
  readonly excused: { readonly holder: string; readonly kind: Kind; readonly by: Excuse }[];
}

type Excuse = "kill" | "hangup" | "cut" | "pause" | "close" | "stall";

/** The time between two ticks, with the faults of one process that lasted into it. */
interface Interval {
  readonly startAt: number;
  readonly endAt: number;
  readonly endMs: number;
  readonly lengthMs: number;
  readonly faults: ReadonlySet<Fault>;
}

/** Ignores the entries after the last tick, since a stall may be in progress. */
export function checkHistory(entries: readonly Entry[]): Verdict {
  const history = entries.slice(0, entries.findLastIndex(({ type }) => type === "tick") + 1);
  const holds = holdsOf(history);
  const verdict: Verdict = { violations: [], excused: [] };
  for (const hold of holds) {
    const report = (rule: Violation["rule"], other: Hold) =>
      verdict.violations.push({ rule, holder: hold.id, other: other.id });
    const twin = holds.find(({ token, enteredAt }) => token === hold.token && enteredAt < hold.enteredAt);
    if (twin !== undefined) report("token", twin);
    const successor = holds.find(({ token, enteredAt }) => token > hold.token && enteredAt < hold.lastAt);
    if (successor === undefined) continue;
    const intervals = intervalsOf(history, hold);
    const before = intervals.filter(({ startAt }) => startAt < successor.enteredAt);
    const by = excuseOf(hold, before);
    const isInverted = successor.enteredAt < hold.enteredAt;
    if (by === undefined) report(isInverted ? "token" : "overlap", successor);
    else if (by !== "kill" && !wasToldInTime(hold, successor, intervals))
      report(isInverted ? "token" : "late notice", successor);
    else verdict.excused.push({ holder: hold.id, kind: hold.kind, by });
  }
  return verdict;
}

/** In the order of entry. */
export function holdsOf(history: readonly Entry[]): Hold[] {
  const requests = new Map<string, Pick<Hold, "id" | "process" | "kind" | "requestedAt">>();
  const holds = new Map<string, Hold>();
  for (const [at, entry] of history.entries()) {
    if (entry.type === "request") requests.set(entry.id, { ...entry, requestedAt: at });
    if (entry.type === "enter") {
      const { id, token } = entry;
      holds.set(id, { ...requests.get(id)!, token, enteredAt: at, workingAt: [], lastAt: at });
    }
    if (entry.type === "working") holds.get(entry.id)!.workingAt.push(at);
    if (entry.type === "working" || entry.type === "stopping") holds.get(entry.id)!.lastAt = at;
  }
  return [...holds.values()];
}

/** From the request to the last step. A fault that cannot heal lasts for the rest of the hold. */
function intervalsOf(history: readonly Entry[], hold: Hold): Interval[] {
  const intervals: Interval[] = [];
  const active = new Set<Fault>();
  let faults = new Set<Fault>();
  let start = { at: 0, timeMs: 0 };
  for (const [at, entry] of history.entries()) {
    if (entry.type === "fault" && entry.process === hold.process) {
      // A close before the request was that of an earlier client.
      if (at < hold.requestedAt && entry.fault.endsWith("close")) continue;
      active.add(entry.fault);
      faults.add(entry.fault);
    } else if (entry.type === "heal" && entry.process === hold.process) {
      for (const fault of ["short pause", "long pause", "cut"] as const) active.delete(fault);
    } else if (entry.type === "tick") {
      const lengthMs = entry.timeMs - start.timeMs;
      if (at > hold.requestedAt)
        intervals.push({ startAt: start.at, endAt: at, endMs: entry.timeMs, lengthMs, faults });
      if (at > hold.lastAt) break;
      start = { at, timeMs: entry.timeMs };
      faults = new Set(active);
    }
  }
  return intervals;
}

function excuseOf({ kind }: Hold, intervals: readonly Interval[]): Excuse | undefined {
  const had = (fault: Fault) => intervals.some(({ faults }) => faults.has(fault));
  if (!isLibrary(kind) && had("kill")) return "kill";
  if (kind === "upstream's etcdctl" && had("hangup")) return "hangup";
  // No lease expires within a TTL of its request.
  if (totalMs(intervals) < TTL_SECONDS * 1000) return undefined;
  if (had("cut")) return "cut";
  const lost = intervals.filter((it) => isHalted(it) || (kind === "lock" && isClosed(it)));
  const endsOutage = ({ endMs }: Interval) =>
    totalMs(lost.filter((it) => it.endMs <= endMs && it.endMs > endMs - TTL_SECONDS * 1000)) >= OUTAGE_MS;
  if (!lost.some(endsOutage)) return undefined;
  if (lost.some(isPaused)) return "pause";
  return kind === "lock" && lost.some(isClosed) ? "close" : "stall";
}

function wasToldInTime({ kind, workingAt }: Hold, successor: Hold, intervals: readonly Interval[]): boolean {
  const late = workingAt.filter((at) => at > successor.enteredAt);
  // One step may have checked before the successor entered, and have been recorded afterwards.
  if (late.length <= 1 || kind === "upstream's etcdctl") return true;
  if (isLibrary(kind)) return false;
  const untold = intervals.filter((it) => it.startAt > successor.enteredAt && it.endAt < late.at(-2)!);
  return totalMs(untold.filter((it) => !isHalted(it) && !it.faults.has("kill"))) <= NOTICE_MS;
}

export function isLibrary(kind: Kind): boolean {
  return kind === "withLock" || kind === "lock";
}

function isHalted(interval: Interval): boolean {
  return interval.lengthMs > TICK_MS_MAX || isPaused(interval);
}

function isPaused({ faults }: Interval): boolean {
  return faults.has("short pause") || faults.has("long pause");
}

/** The library's contenders close their client on every catchable signal. */
function isClosed({ faults }: Interval): boolean {
  return (["close", "abort and close", "interrupt", "hangup"] as const).some((fault) => faults.has(fault));
}

function totalMs(intervals: readonly Interval[]): number {
  return intervals.reduce((sum, { lengthMs }) => sum + lengthMs, 0);
}
