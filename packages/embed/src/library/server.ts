/**
 * `startEtcd`: a member inside the application's process. The server object owns the data
 * directory and the addresses, which outlive a restart; each run has its own `MemberThread`.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseLeaseId } from "@etcd-ts/client/lease-id";
import type { Etcd, Lease } from "@etcd-ts/client/node";
import { MemberThread } from "./member-thread.ts";
import { type ClientOptions, checkOptions, flagTexts, type ServerOptions } from "./options.ts";
import { faultsOf, OwnedClients, reportExpiry } from "./owned-clients.ts";
import type { FlagTexts } from "./protocol.ts";

/** An embedded member. It keeps the process alive while it runs. */
export interface EtcdServer extends AsyncDisposable {
  readonly name: string;
  /** The member ID. */
  readonly id: bigint;
  /** The client URLs, for any etcd client. They stay the same across restarts. */
  readonly endpoints: readonly string[];
  readonly peerUrls: readonly string[];
  /** The absolute path of the data directory. */
  readonly dataDir: string;
  readonly isRunning: boolean;
  /**
   * Resolves after `close()`, or after the cluster has removed the member. Rejects after a fatal
   * error, such as a failed disk write; if nothing handles that, it is an unhandled rejection.
   */
  readonly closed: Promise<void>;
  /** Creates a client of this member. `close()` closes it too. */
  client(options?: ClientOptions): Etcd;
  /** Stops gracefully, as on SIGTERM, and keeps the data for `start()`. */
  stop(): Promise<void>;
  /** Stops at once, as on SIGKILL, and keeps the data for `start()`. */
  kill(): Promise<void>;
  /** Starts a stopped member. Resolves when it serves clients, which requires a quorum. */
  start(): Promise<void>;
  /** `stop()`, then `start()`. */
  restart(): Promise<void>;
  /**
   * Freezes the member, as SIGSTOP does: its connections stay open, and nothing responds. `stop()`,
   * `kill()` and `close()` also end the pause.
   */
  pause(): Promise<void>;
  /** Ends a pause. */
  resume(): Promise<void>;
  /**
   * Cuts a client from `client()` off from all members until `heal(client)`. Nothing is reset: its
   * requests time out, and its watches fall silent.
   */
  isolate(client: Etcd): Promise<void>;
  /** Ends the isolation of a client. Calls that have not timed out continue. */
  heal(client: Etcd): Promise<void>;
  /**
   * Loses the response to the next successful put, delete or transaction of a client from
   * `client()`. The write is applied, and fails at once as a timeout with the outcome `"unknown"`.
   */
  loseResponse(client: Etcd): Promise<void>;
  /** Closes all client connections without notice. Clients can reconnect. */
  dropConnections(): Promise<void>;
  /**
   * Ends a lease and deletes its keys, as its expiry would. Rejects if it does not exist. Its
   * session is lost at once if the client is from `client()` and not isolated.
   */
  expireLease(lease: Pick<Lease, "leaseId"> | string): Promise<void>;
  /** Discards the history before a revision, by default the current one. Returns that revision. */
  compact(revision?: number): Promise<number>;
  /** Stops for good, and removes a temporary data directory. It can be called repeatedly. */
  close(): Promise<void>;
}

/**
 * Starts a member, and resolves when it serves clients. A failed start leaves no thread, port, lock
 * or temporary file behind.
 *
 * @throws TypeError if an option or flag is invalid.
 * @throws Error if an address or the data directory is in use, or the data is damaged.
 * @example
 * await using server = await startEtcd();
 * await server.client().put("key", "value");
 */
export async function startEtcd(options: ServerOptions = {}): Promise<EtcdServer> {
  checkOptions(options, ["name", "dataDir", "port", "flags", "onLog", "signal"]);
  options.signal?.throwIfAborted();
  const server = new EmbeddedServer(options);
  await startOrClose(server, options.signal, () => server.start());
  return server;
}

/** @internal Runs `start`. Closes `target` if that fails, or if `signal` has aborted. */
export async function startOrClose(
  target: Pick<EtcdServer, "close">,
  signal: AbortSignal | undefined,
  start: () => Promise<unknown>,
): Promise<void> {
  try {
    await start();
    signal?.throwIfAborted();
  } catch (error) {
    await target.close();
    throw signal?.aborted ? signal.reason : error;
  }
}

/** @internal */
export class EmbeddedServer implements EtcdServer {
  readonly name: string;
  readonly dataDir: string;
  readonly closed: Promise<void>;
  id = 0n;
  endpoints: readonly string[] = [];
  peerUrls: readonly string[] = [];
  isRunning = false;
  isIsolated = false;
  readonly clients = new OwnedClients();
  private readonly options: ServerOptions;
  private flags: FlagTexts;
  /** The thread of the last run, which may have ended. */
  private thread: MemberThread | undefined;
  /** Set from `start()` until `stop()`, `kill()` or a failed start. */
  private run: { started?: Promise<void> } | undefined;
  /** Resolves when the previous run has released its ports and locks. */
  private stopped: Promise<unknown> = Promise.resolve();
  private closing: Promise<void> | undefined;
  private failure: Error | undefined;
  private settleClosed!: () => void;

  constructor(options: ServerOptions) {
    const { name = "embedded", dataDir, port } = options;
    const flags = flagTexts(options.flags, port === undefined ? [] : ["listen-client-urls"]);
    if (port !== undefined) flags["listen-client-urls"] = `http://127.0.0.1:${port}`;
    // Temporary data need not survive a power failure.
    if (dataDir === undefined) flags["unsafe-no-fsync"] ??= "true";
    this.options = { ...options };
    this.name = name;
    this.dataDir = resolve(dataDir ?? mkdtempSync(join(tmpdir(), "etcd-ts-")));
    this.flags = { ...flags, name, "data-dir": this.dataDir };
    this.closed = new Promise((resolve, reject) => {
      this.settleClosed = () => (this.failure === undefined ? resolve() : reject(this.failure));
    });
    options.signal?.addEventListener("abort", this.onAbort);
  }

  start(): Promise<void> {
    return this.startWith(async () => undefined);
  }

  /** `onBound` is called when `peerUrls` is known, and returns the value of `--initial-cluster`. */
  startWith(onBound: () => Promise<string | undefined>): Promise<void> {
    if (this.closing !== undefined) return Promise.reject(new Error(`member ${this.name} is closed`));
    this.run ??= {};
    this.run.started ??= this.launch(this.run, onBound);
    return this.run.started;
  }

  private async launch(run: object, onBound: () => Promise<string | undefined>): Promise<void> {
    const checkCurrent = () => {
      if (this.run !== run) throw new Error(`member ${this.name} was stopped during its start`);
    };
    try {
      await this.stopped;
      checkCurrent();
      const thread = this.createThread();
      this.thread = thread;
      const { clientUrls, peerUrls, flags } = await thread.call("bind");
      this.endpoints = clientUrls;
      this.peerUrls = peerUrls;
      this.flags = { ...this.flags, ...flags };
      await thread.call("setIsolated", this.isIsolated);
      this.id = await thread.call("serve", await onBound());
      checkCurrent();
      this.isRunning = true;
    } catch (error) {
      if (this.run === run) await this.kill();
      throw error;
    }
  }

  private createThread(): MemberThread {
    const { onLog } = this.options;
    return new MemberThread(this.flags, {
      onLogLine: onLog && ((line) => onLog(JSON.parse(line), this.name)),
      onRemoved: () => void this.close(),
      // A failure during a start or stop rejects that call instead.
      onFailure: (error) => {
        if (!this.isRunning) return;
        this.failure = error;
        void this.kill();
        void this.close();
      },
    });
  }

  async stop(): Promise<void> {
    if (this.run === undefined) return void (await this.stopped);
    if (!this.isRunning) return this.kill();
    await this.endRun(this.runningThread().stop());
  }

  async kill(): Promise<void> {
    await this.endRun(this.thread?.terminate());
  }

  private async endRun(ended: Promise<void> | undefined): Promise<void> {
    this.run = undefined;
    this.isRunning = false;
    this.stopped = Promise.allSettled([ended]);
    await ended;
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  client(options?: ClientOptions): Etcd {
    return this.clients.create([this], options);
  }

  get isPaused(): boolean {
    return this.thread?.isPaused === true;
  }

  async pause(): Promise<void> {
    await this.runningThread().pause();
  }

  async resume(): Promise<void> {
    this.thread?.resume();
  }

  async isolate(client: Etcd): Promise<void> {
    faultsOf(client).setIsolated(true);
  }

  async heal(client: Etcd): Promise<void> {
    faultsOf(client).setIsolated(false);
  }

  async loseResponse(client: Etcd): Promise<void> {
    faultsOf(client).responsesToLose++;
  }

  async dropConnections(): Promise<void> {
    await this.activeThread().call("dropConnections");
  }

  async expireLease(lease: Pick<Lease, "leaseId"> | string): Promise<void> {
    const id = parseLeaseId(typeof lease === "string" ? lease : lease?.leaseId);
    await this.activeThread().call("expireLease", id);
    reportExpiry(id);
  }

  async compact(revision?: number): Promise<number> {
    if (revision !== undefined && !(Number.isSafeInteger(revision) && revision > 0))
      throw new TypeError("the revision must be a positive integer");
    return await this.activeThread().call("compact", revision);
  }

  /** Also applies to a start in progress, and to later ones. */
  async setIsolated(isIsolated: boolean): Promise<void> {
    this.isIsolated = isIsolated;
    // A thread that has ended, or has not bound its ports yet, has no connections.
    const applied = this.thread?.call("setIsolated", isIsolated).catch(() => {});
    if (!this.isPaused) await applied;
  }

  /** A command would wait until the end of a pause. */
  private activeThread(): MemberThread {
    if (this.isPaused) throw new Error(`member ${this.name} is paused`);
    return this.runningThread();
  }

  runningThread(): MemberThread {
    if (!this.isRunning) throw new Error(`member ${this.name} is not running`);
    return this.thread!;
  }

  close(): Promise<void> {
    this.closing ??= this.release();
    return this.closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private readonly onAbort = (): void => void this.close();

  private async release(): Promise<void> {
    this.options.signal?.removeEventListener("abort", this.onAbort);
    await this.clients.close({ revokesLeases: this.isRunning && !this.isPaused });
    await this.stop()
      .finally(() => {
        if (this.options.dataDir === undefined) rmSync(this.dataDir, { recursive: true, force: true });
      })
      .catch((error: Error) => {
        this.failure ??= error;
      });
    this.settleClosed();
  }
}
