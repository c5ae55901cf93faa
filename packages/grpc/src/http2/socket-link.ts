/**
 * Connects one HTTP/2 connection to its socket: passes chunks in, writes the output of a turn at
 * once, and ends the socket so that the peer receives the last bytes.
 *
 * At most one write is in flight. Until the socket has accepted it, output collects and then leaves
 * in one write. So a peer that reads slowly costs two buffers, however many responses it gets. The
 * socket is not read while the work of a turn is used up, or while the peer leaves too much output
 * unread.
 */

import type { Socket } from "node:net";
import { type Activity, type ByteOwner, switchActivity, TIMER_MS_MAX, withActivity } from "@etcd-ts/base";
import { type InputGate, takeChunksEarly } from "@etcd-ts/transport";
import {
  LONG_TURN_BYTES_MAX,
  LONG_TURN_BYTES_PER_MS,
  TURN_BYTES_MAX,
  UNREAD_OUTPUT_BYTES,
} from "../limits.ts";
import type { ConnectionHost, Http2Connection } from "./connection.ts";
import type { WheelEntry } from "./deadline-wheel.ts";
import { ErrorCode } from "./frame.ts";
import { recycle } from "./frame-writer.ts";
import { CancelReason } from "./stream.ts";
import type { TurnMember, Turns } from "./turns.ts";

/** How long the peer may take to read the last bytes. */
const LINGER_MS = 1000;
/** Output below this size is never deferred to a later turn. */
const MUCH_OUTPUT_BYTES = 65_536;
const TURNS_PER_WRITE_MAX = 4;
/** Larger buffers must not be the reason why calls are shed. */
const LONG_TURN_FREE_BYTES_MIN = 32 * LONG_TURN_BYTES_MAX;
const NOTHING = Buffer.alloc(0);

export interface KeepaliveOptions {
  /** A peer that was silent for this long is pinged. 0: never. */
  readonly keepaliveIntervalMs: number;
  /** The connection ends if the ping is not acknowledged within this time. */
  readonly keepaliveTimeoutMs: number;
  /** Servers end connections that ping them without a call. */
  readonly onlyDuringCalls?: boolean;
}

export interface LinkOptions {
  readonly keepalive: KeepaliveOptions;
  /** Time limit for the peer's first SETTINGS. */
  readonly handshakeMs: number;
  /** What the work on this connection is attributed to, unless a call claims it. */
  readonly activity?: Activity;
  /** Paces the work of an anonymous client, in place of the time limits of `Turns`. */
  readonly gate?: InputGate | undefined;
  readonly onClosed: () => void;
}

export class SocketLink<C extends Http2Connection> implements ConnectionHost, TurnMember {
  readonly connection: C;
  private turnFull = false;
  private unread = false;
  private ending = false;
  /**
   * The kernel has accepted every write so far at once, so no callback is needed. This changes with
   * TLS, or when a peer reads more slowly than we write.
   */
  private takesAtOnce = true;
  /** The buffer of the write in flight. It returns to the pool once the socket has accepted it. */
  private inFlight: Buffer | undefined = undefined;
  private largeWriteAtMs = Number.NEGATIVE_INFINITY;
  private readonly liveness: Keepalive | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly turns: Turns,
    private readonly socket: Socket,
    private readonly options: LinkOptions,
    connect: (host: ConnectionHost) => C,
  ) {
    const { keepaliveIntervalMs, keepaliveTimeoutMs } = options.keepalive;
    this.liveness =
      keepaliveIntervalMs > 0
        ? new Keepalive(keepaliveIntervalMs, keepaliveTimeoutMs, turns.nowMs())
        : undefined;
    this.connection = connect(this);
    this.timer = setTimeout(() => this.destroy(), options.handshakeMs);
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.onChunk(chunk));
    takeChunksEarly(socket, (chunk) => this.onChunk(chunk));
    socket.on("error", () => this.destroy());
    // The socket closes some turns later. Until then, calls and watches would count as open.
    socket.on("end", () => this.endCalls());
    socket.on("close", () => this.onClose());
  }

  /** Starts to read the socket, after the bytes that were read already. */
  start(firstBytes: Buffer | undefined): void {
    this.connection.open();
    if (firstBytes !== undefined) this.onChunk(firstBytes);
    this.maybeResumeReading();
  }

  resume(): void {
    this.turnFull = false;
    this.guard(() => this.connection.resume());
    this.maybeResumeReading();
  }

  /** Ends the turn: writes its output, and reports the memory that is held. */
  flush(): void {
    this.guard(() => this.endTurn());
  }

  get hasMuchOutput(): boolean {
    const { writer, queuedBytes } = this.connection.outgoing;
    return writer.out.length + queuedBytes > MUCH_OUTPUT_BYTES;
  }

  /** Runs `work`. An exception ends this connection and nothing else. */
  private guard(work: () => void): void {
    const outer = switchActivity(this.options.activity);
    try {
      work();
    } catch (error) {
      this.connection.reportUnexpected(error);
      if (this.connection.ended) this.destroy();
      this.connection.fault(ErrorCode.INTERNAL_ERROR, "internal error");
    }
    switchActivity(outer);
  }

  private endTurn(): void {
    const { connection, socket } = this;
    if (socket.destroyed) return;
    const { outgoing } = connection;
    if (outgoing.turnBytes > TURN_BYTES_MAX)
      outgoing.turnBytes = Math.min(outgoing.turnBytes, this.turnBytesAt(this.turns.nowMs()));
    connection.endTurn();
    connection.dirty = false;
    this.writeEarly();
    this.stopReadingIfUnread();
    if (connection.ended || connection.drained) this.end();
    else if (outgoing.wantsTurn) this.onOutput();
    connection.settle((this.inFlight?.length ?? 0) + socket.readableLength);
  }

  writeEarly(): void {
    if (this.inFlight === undefined && !this.socket.destroyed) this.write();
  }

  destroy(): void {
    this.socket.destroy();
  }

  // ---- called by the connection -----------------------------------------------------------------

  get turn(): number {
    return this.turns.number;
  }

  get owner(): ByteOwner | undefined {
    return this.options.gate?.owner;
  }

  get turnIsLong(): boolean {
    return !this.options.gate?.isAnonymous && this.turns.isLong;
  }

  /**
   * This is never true on the client side, which would otherwise lose the responses that a server
   * sends before it closes.
   */
  get turnIsOverrun(): boolean {
    return this.options.gate?.isAnonymous === false && this.turns.isOverrun;
  }

  nowMs(): number {
    return this.turns.nowMs();
  }

  onOutput(): void {
    this.connection.dirty = true;
    this.turns.flushAtEnd(this);
  }

  onTurnFull(): void {
    this.turnFull = true;
    this.socket.pause();
    this.onUnblocked();
  }

  onUnblocked(): void {
    const { gate } = this.options;
    if (gate?.isAnonymous) gate.later(() => this.resume());
    else this.turns.resumeNext(this);
  }

  onReady(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (this.liveness !== undefined) this.checkLivenessIn(this.options.keepalive.keepaliveIntervalMs);
  }

  addDeadline(entry: WheelEntry): void {
    this.turns.addDeadline(entry);
  }

  removeDeadline(entry: WheelEntry): void {
    this.turns.removeDeadline(entry);
  }

  // ---- reading ----------------------------------------------------------------------------------

  private onChunk(chunk: Buffer): void {
    if (this.ending) return;
    this.liveness?.onActivity(this.turns.nowMs());
    this.connection.touch();
    this.guard(() => this.connection.receive(chunk));
  }

  private maybeResumeReading(): void {
    if (!this.turnFull && !this.unread && !this.socket.destroyed) this.socket.resume();
  }

  private stopReadingIfUnread(): void {
    if (this.inFlight === undefined || this.unread || this.ending) return;
    const { writer, turnBytes } = this.connection.outgoing;
    if (writer.out.length < UNREAD_OUTPUT_BYTES + turnBytes - TURN_BYTES_MAX) return;
    this.unread = true;
    this.socket.pause();
  }

  // ---- writing ----------------------------------------------------------------------------------

  private write(): void {
    const { socket } = this;
    const { outgoing } = this.connection;
    const { length } = outgoing.writer.out;
    if (length === 0) return;
    outgoing.turnBytes = TURN_BYTES_MAX;
    if (length > MUCH_OUTPUT_BYTES) {
      const nowMs = this.turns.nowMs();
      outgoing.turnBytes = this.turnBytesAt(nowMs);
      this.largeWriteAtMs = nowMs;
    }
    const bytes = outgoing.writer.take();
    const chunk = length === bytes.length ? bytes : bytes.subarray(0, length);
    if (this.takesAtOnce) socket.write(chunk);
    else socket.write(chunk, this.onWritten);
    if (socket.writableLength === 0) {
      recycle(bytes);
      return;
    }
    if (this.takesAtOnce) socket.write(NOTHING, this.onWritten);
    this.takesAtOnce = false;
    this.inFlight = bytes;
    outgoing.socketBusy = true;
  }

  /**
   * A peer that takes more than a few turns to read a write is the limit itself, and gets no more
   * than usual.
   */
  private turnBytesAt(nowMs: number): number {
    const { lastMs } = this.turns;
    const isReading = nowMs - this.largeWriteAtMs <= TURNS_PER_WRITE_MAX * lastMs;
    const hasMemory = this.connection.options.budget.availableBytes >= LONG_TURN_FREE_BYTES_MIN;
    const bytes = isReading && hasMemory ? Math.floor(lastMs) * LONG_TURN_BYTES_PER_MS : 0;
    return Math.max(TURN_BYTES_MAX, Math.min(bytes, LONG_TURN_BYTES_MAX));
  }

  /** Also called for writes that were accepted at once. */
  private readonly onWritten = (): void => {
    if (this.inFlight === undefined || this.socket.writableLength > 0) return;
    recycle(this.inFlight);
    this.inFlight = undefined;
    this.connection.outgoing.socketBusy = false;
    this.writeEarly(); // what was collected meanwhile; the end of the turn adds to it
    this.connection.touch();
    if (!this.unread) return;
    this.unread = false;
    this.maybeResumeReading();
  };

  // ---- the end ----------------------------------------------------------------------------------

  /**
   * Half-closes the socket, and reads and drops input until the peer closes too. Unread bytes would
   * make TCP reset the connection and lose the last frames.
   */
  private end(): void {
    if (this.ending) return;
    this.ending = true;
    this.write();
    // The last responses of a graceful end may be long and the connection slow, so the peer's time
    // starts after them.
    if (!this.connection.drained) this.linger();
    this.socket.end(() => this.linger());
    this.socket.resume();
  }

  private linger(): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.destroy(), LINGER_MS);
  }

  /**
   * Cancels all calls. The work that this causes, such as releasing a lock, is done in this turn.
   */
  private endCalls(): void {
    if (this.connection.ended) return;
    withActivity(this.options.activity, () => this.connection.close(CancelReason.CONNECTION_LOST));
    this.turns.expectEnd();
  }

  private onClose(): void {
    clearTimeout(this.timer);
    this.endCalls();
    this.connection.memory.account.close();
    this.inFlight = undefined;
    this.options.onClosed();
  }

  private checkLivenessIn(milliseconds: number): void {
    this.timer = setTimeout(() => this.checkLiveness(), Math.min(milliseconds, TIMER_MS_MAX));
    this.timer.unref();
  }

  private checkLiveness(): void {
    const { onlyDuringCalls, keepaliveIntervalMs } = this.options.keepalive;
    if (onlyDuringCalls && this.connection.openStreams === 0) {
      this.liveness?.onActivity(this.turns.nowMs());
      return this.checkLivenessIn(keepaliveIntervalMs);
    }
    const verdict = this.liveness?.check(this.turns.nowMs());
    if (verdict === undefined) return;
    if (verdict.kind === "dead") {
      this.destroy();
      return;
    }
    if (verdict.kind === "ping") this.connection.sendLivenessPing();
    this.checkLivenessIn(verdict.checkInMs);
  }
}

/**
 * The result of a liveness check: wait, send a ping, or end the connection; and when to check
 * again.
 */
export type KeepaliveAction =
  | { readonly kind: "wait" | "ping"; readonly checkInMs: number }
  | { readonly kind: "dead" };

/** The event loop reads the sockets within this time. */
const LAST_LOOK_MS = 1;

/**
 * Pings silent peers to see whether they are alive. The caller passes the time in.
 */
export class Keepalive {
  private pingSentMs = -1;
  private isOverdue = false;
  private lastActivityMs: number;
  private readonly intervalMs: number;
  private readonly timeoutMs: number;

  constructor(intervalMs: number, timeoutMs: number, nowMs: number) {
    this.intervalMs = intervalMs;
    this.timeoutMs = timeoutMs;
    this.lastActivityMs = nowMs;
  }

  /** Call when anything arrives. */
  onActivity(nowMs: number): void {
    this.lastActivityMs = nowMs;
    this.pingSentMs = -1;
    this.isOverdue = false;
  }

  check(nowMs: number): KeepaliveAction {
    if (this.pingSentMs >= 0) {
      const leftMs = this.pingSentMs + this.timeoutMs - nowMs;
      if (leftMs > 0) return { kind: "wait", checkInMs: leftMs };
      if (this.isOverdue) return { kind: "dead" };
      // After a long turn, timers run before the sockets are read, and the response may be in one.
      this.isOverdue = true;
      return { kind: "wait", checkInMs: LAST_LOOK_MS };
    }
    const leftMs = this.lastActivityMs + this.intervalMs - nowMs;
    if (leftMs > 0) return { kind: "wait", checkInMs: leftMs };
    this.pingSentMs = nowMs;
    return { kind: "ping", checkInMs: this.timeoutMs };
  }
}
