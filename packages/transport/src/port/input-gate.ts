/**
 * Paces the input of a connection until its client has authenticated. The input is read in small
 * chunks, and each chunk waits for its slot in a `GateQueue`. The rest stays in the kernel. All
 * protocols and all their stages are above the gate, so none needs a limit of its own.
 *
 * Node gives a socket's input to OpenSSL without passing through JavaScript. So the socket itself
 * does not read while the gate is closed: a copy of its descriptor does. When the gate opens, the
 * copy is closed, and the connection costs nothing more. See
 * `docs/internals/design.md`.
 */

import { type OnReadOpts, Socket, type SocketConstructorOpts } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  type Activity,
  type ByteBudget,
  type ByteOwner,
  duplicate,
  hostOf,
  type Precedence,
  remoteAddressOf,
  type Scheduler,
  type Step,
  switchActivity,
  throughNativeGate,
  withActivity,
} from "@etcd-ts/base";
import type { GateQueue } from "./gate-queue.ts";

/**
 * A chunk holds one flight of a TLS handshake. If it is full of requests, it takes about a
 * millisecond to handle.
 */
const CHUNK_BYTES = 4096;
/** After its first step, a connection has priority for this many, which suffice for a login. */
const PRIORITY_STEPS = 8;
/** The memory of both sockets and one chunk. */
const SOCKET_BYTES = 8 * 1024;
/** The memory of OpenSSL during a handshake. */
const TLS_BYTES = 48 * 1024;
const HANDSHAKE = "TLS handshake";

/** Each chunk is copied out before the next is read. */
const READ_BUFFER = Buffer.allocUnsafeSlow(CHUNK_BYTES);

/** The parts of a socket's handle that have no public equivalent. */
interface Handle {
  readonly fd: number;
  reading: boolean;
  readStop(): void;
  /** Only with TLS: processes encrypted bytes as if they had been read. */
  receive(bytes: Buffer): void;
}

export interface GateOptions {
  readonly budget: ByteBudget;
  readonly queue: GateQueue;
  /** The precedence of a connection that has authenticated. */
  readonly precedence: Precedence;
  /**
   * The limit for a client's messages in a TLS handshake. Default: only OpenSSL's, which verifies
   * every signature of a chain in one step, even if the chain is not trusted.
   */
  readonly handshakeBytesMax?: number | undefined;
}

export class InputGate implements Scheduler {
  /** Owns all accounts of the connection. */
  readonly owner: ByteOwner;
  /** Reads in place of the socket. It is closed when the gate opens or the input ends. */
  readonly reader: Socket;
  /** The accepted socket, or the TLS socket on top of it. */
  private socket: Socket;
  private activity: Activity;
  private chunk: Buffer | undefined;
  /** Work on earlier chunks. It precedes further input. */
  private readonly steps: Step[] = [];
  private stepCount = 0;
  private passedBytes = 0;
  private isQueued = false;
  private isLocked = false;

  /**
   * `accepted` must not have read anything, and must be consumed by `data` events. Throws if the
   * process has no descriptor left.
   */
  constructor(
    private readonly accepted: Socket,
    private readonly options: GateOptions,
  ) {
    const address = remoteAddressOf(accepted);
    this.socket = accepted;
    this.activity = { peer: { address } };
    this.reader = openReader(accepted, (chunk) => {
      this.chunk = chunk;
      this.enqueue();
    });
    this.reader.on("end", () => this.later(() => this.handOver()));
    // Thousands of connections can be reset at the same moment.
    this.reader.on("error", (error) => this.later(() => this.socket.destroy(error)));
    this.owner = options.budget.openAnonymous(hostOf(address), () => accepted.destroy());
    accepted.once("close", () => this.onClose());
    this.takeOver(accepted);
    this.owner.reserve(SOCKET_BYTES);
  }

  get isAnonymous(): boolean {
    return this.owner.precedence === "anonymous";
  }

  /** Whether the connection waits for the server, and not for its client. */
  get isWaiting(): boolean {
    return this.isQueued;
  }

  /** The bytes that have been read from the network and passed on. */
  get bytesRead(): number {
    return this.passedBytes + this.accepted.bytesRead;
  }

  /** Called when the client has authenticated. Later calls have no effect. */
  open(): void {
    if (!this.isAnonymous || this.isLocked) return;
    this.owner.promote(this.options.precedence);
    if (this.isQueued) this.options.queue.add(this.owner.host, this.runStep, true);
    // The caller may be handling a chunk.
    process.nextTick(() => this.handOver());
  }

  /** Keeps the connection anonymous, for a protocol that relies on the pacing. */
  lock(): void {
    this.isLocked = true;
  }

  // ---- TLS --------------------------------------------------------------------------------------

  /** Continues with the TLS socket on top of the accepted one. `firstBytes` were read before. */
  beginHandshake(secured: TLSSocket, firstBytes: Buffer): void {
    const { peer } = this.activity;
    this.activity = { path: HANDSHAKE, peer };
    secured.prependOnceListener("secure", () => (this.activity = { peer }));
    this.owner.reserve(SOCKET_BYTES + TLS_BYTES);
    this.takeOver(secured);
    withActivity(this.activity, () => this.continueHandshake(firstBytes));
  }

  private get isInHandshake(): boolean {
    return this.activity.path === HANDSHAKE;
  }

  /** The chunk may end with requests, which do not count toward the limit. */
  private continueHandshake(chunk: Buffer): void {
    const { handshakeBytesMax = Number.POSITIVE_INFINITY } = this.options;
    const allowed = handshakeBytesMax - (this.passedBytes - chunk.length);
    this.deliver(chunk.subarray(0, allowed));
    if (chunk.length <= allowed) return;
    if (!this.isInHandshake) this.deliver(chunk.subarray(allowed));
    else
      this.socket.destroy(
        new Error(`tls: handshake is longer than --max-tls-handshake-bytes (${handshakeBytesMax})`),
      );
  }

  /** Called if the protocol above counts the memory of an idle connection itself. */
  releaseReserved(): void {
    this.owner.reserve(0);
  }

  // ---- steps ------------------------------------------------------------------------------------

  /**
   * Whether work must be added as a step. Each chunk has waited already, but one chunk can resume
   * the held input of many streams.
   */
  mustWait(): boolean {
    return this.options.queue.isSpent;
  }

  time<Result>(work: () => Result): Result {
    return this.options.queue.time(work);
  }

  add(step: Step): void {
    this.steps.push(step);
    this.enqueue();
  }

  /** Adds a step that runs once. */
  later(work: () => void): void {
    this.add(() => {
      work();
      return false;
    });
  }

  private readonly runStep = (): void => {
    const outer = switchActivity(this.activity);
    const step = this.steps.shift();
    this.isQueued = false;
    this.stepCount++;
    if (step?.()) this.steps.push(step);
    else if (step === undefined && !this.isBlocked) this.passChunk();
    switchActivity(outer);
    this.enqueue();
  };

  private readonly enqueue = (): void => {
    const hasWork = this.steps.length > 0 || (this.chunk !== undefined && !this.isBlocked);
    if (this.isQueued || !hasWork) return;
    this.isQueued = true;
    const hasPriority = !this.isAnonymous || (this.stepCount > 0 && this.stepCount <= PRIORITY_STEPS);
    this.options.queue.add(this.owner.host, this.runStep, hasPriority);
  };

  // ---- input ------------------------------------------------------------------------------------

  /** The socket's consumer has not taken the previous chunk. */
  private get isBlocked(): boolean {
    return this.socket.readableLength > 0 && !this.socket.readableFlowing;
  }

  private takeOver(socket: Socket): void {
    this.socket = socket;
    socket._read = () => {};
    socket.on("resume", this.enqueue);
  }

  private passChunk(): void {
    const { chunk } = this;
    if (chunk === undefined) return;
    this.chunk = undefined;
    this.passedBytes += chunk.length;
    if (this.isInHandshake) this.continueHandshake(chunk);
    else this.deliver(chunk);
    if (this.isAnonymous) this.reader.resume();
  }

  private deliver(bytes: Buffer): void {
    const { socket, accepted } = this;
    if (socket.destroyed || accepted.destroyed) return;
    // Node restarts the idle timeout only when the socket reads by itself.
    if (socket.timeout) socket.setTimeout(socket.timeout);
    if (socket === accepted) socket.push(bytes);
    else handleOf(socket).receive(bytes);
  }

  /** Lets the socket read by itself. If the input has ended, it learns that from the kernel. */
  private handOver(): void {
    this.passChunk();
    this.reader.destroy();
    const { socket } = this;
    socket.off("resume", this.enqueue);
    socket._read = Socket.prototype._read;
    if (!socket.destroyed && !this.accepted.destroyed) socket._read(0);
  }

  private onClose(): void {
    this.chunk = undefined;
    this.reader.destroy();
    this.owner.close();
  }
}

/** Stops `socket` from reading. The result pauses after each chunk. */
function openReader(socket: Socket, onChunk: (chunk: Buffer) => void): Socket {
  const handle = handleOf(socket);
  handle.readStop();
  handle.reading = false;
  const callback = (length: number): boolean => {
    const chunk = Buffer.allocUnsafeSlow(length);
    READ_BUFFER.copy(chunk);
    onChunk(chunk);
    return false;
  };
  const onread: OnReadOpts = { buffer: READ_BUFFER, callback };
  const options: SocketConstructorOpts = { writable: false, allowHalfOpen: true, ...{ onread } };
  // A thread that is terminated before Node owns the copy would leave the connection open.
  return throughNativeGate(() => new Socket({ ...options, fd: duplicate(handle.fd) }));
}

function handleOf(socket: Socket): Handle {
  return (socket as unknown as { readonly _handle: Handle })._handle;
}
