/**
 * Checks that a watch delivers one event for each acknowledged write, in order, and with the
 * previous value. An event can arrive before or after the response to its write.
 */
import { type Layout, layoutOf, Scanner, type Visitor } from "./scanner.ts";

/** Each value begins with the scheduled time of its write, as a little-endian double. */
export const STAMP_BYTES = 8;

const [CANCELED, EVENT, TYPE, KV, PREVIOUS_KV] = [0x4, 0xb, 0xb1, 0xb2, 0xb3];
const [MOD_REVISION, VERSION, VALUE] = [0xb23, 0xb24, 0xb25];
const LAYOUT: Layout = layoutOf(
  [EVENT, KV],
  [
    [VALUE, STAMP_BYTES],
    [PREVIOUS_KV, 1],
  ],
);

export class WatchChecker implements Visitor {
  /** Takes the bytes of the WatchResponses. */
  readonly scanner = new Scanner(LAYOUT, this);
  /** The scheduled times of the acknowledged writes whose events are due, by revision. */
  private readonly awaited = new Map<number, number>();
  /** The revisions of the events whose writes have not been acknowledged. */
  private readonly early = new Set<number>();
  private unknownWrites = 0;
  private misordered = 0;
  private withoutPrevious = 0;
  private cancellations = 0;
  private readonly event = { isDelete: false, revision: 0, version: 0, hasPrevious: false, dueMs: 0 };

  /**
   * The watch starts after `revision`, which then follows the events. If `keysExpire`, deletes come
   * from the server and are not checked. `onPut` receives the scheduled time of each delivered put.
   */
  constructor(
    public revision: number,
    private readonly keysExpire: boolean,
    private readonly onPut: (dueMs: number) => void,
  ) {}

  onAcknowledged(revision: number, dueMs: number) {
    const wasDelivered = this.early.delete(revision);
    if (!wasDelivered) this.awaited.set(revision, Math.floor(dueMs));
  }

  /** A write failed, so its event may or may not come. */
  onUnknownOutcome() {
    this.unknownWrites++;
  }

  /** The scheduled time of the first write that still lacks its event, or Infinity. */
  get oldestDueMs(): number {
    return this.awaited.values().next().value ?? Infinity;
  }

  /** What is wrong, provided that all writes have ended and their events had time to arrive. */
  faults(): string[] {
    const counts = {
      "missing events": this.awaited.size,
      "events without a write": this.early.size - this.unknownWrites,
      "events out of order": this.misordered,
      "events without the previous value": this.withoutPrevious,
      cancellations: this.cancellations,
    };
    return Object.entries(counts).flatMap(([what, count]) => (count > 0 ? `${what}: ${count}` : []));
  }

  onNumber(path: number, value: number) {
    if (path === MOD_REVISION) this.event.revision = value;
    else if (path === VERSION) this.event.version = value;
    else if (path === TYPE) this.event.isDelete = value === 1;
    else if (path === CANCELED) this.cancellations += value;
  }

  onBytes(path: number, bytes: Buffer) {
    if (path === VALUE) this.event.dueMs = bytes.readDoubleLE(0);
    else this.event.hasPrevious = true;
  }

  onLeave(path: number) {
    if (path !== EVENT) return;
    const { isDelete, revision, version, hasPrevious, dueMs } = this.event;
    this.restartEvent();
    if ((isDelete || version > 1) && !hasPrevious) this.withoutPrevious++;
    if (!isDelete) this.onPut(dueMs);
    if (isDelete && this.keysExpire) return;
    if (revision <= this.revision) {
      this.misordered++;
      return;
    }
    this.revision = revision;
    const wasAcknowledged = this.awaited.delete(revision);
    if (!wasAcknowledged) this.early.add(revision);
  }

  /** Forgets an incomplete response, before the watch resumes on another stream. */
  restart() {
    this.scanner.reset();
    this.restartEvent();
  }

  private restartEvent() {
    this.event.isDelete = this.event.hasPrevious = false;
    this.event.revision = this.event.version = 0;
  }
}
