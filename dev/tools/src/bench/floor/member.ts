/**
 * The least that a member on Node must do: move the bytes, and sync them on two threads. It has no
 * HTTP/2, protobuf, checksums, raft, index or metrics, and keeps no data in memory.
 *
 *     member.js DIRECTORY tls|tcp [PORT_OF_THE_LEADER]
 */

/// <reference lib="es2024.sharedmemory" />

import { fdatasyncSync, openSync, readSync, writeSync } from "node:fs";
import type { Socket } from "node:net";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import * as link from "./link.ts";

const { PUT, GET, RANGE, WATCH, FOLLOW, APPEND, COMMIT, HEARTBEAT, ACK, RESPONSE, frame } = link;
const BATCH_BYTES_MAX = 256 * 1024 * 1024;
const PAGE_BYTES = 4096;

/** A file that another thread appends to. One batch is filled while the other is written. */
class SyncedFile {
  /** The length of the batch in flight, or 0. */
  private readonly state = new Int32Array(new SharedArrayBuffer(4));
  private readonly batches = [0, 1].map(() => Buffer.from(new SharedArrayBuffer(BATCH_BYTES_MAX)));
  private length = 0;
  private waiters: (() => void)[] = [];
  private isBusy = false;

  constructor(path: string, hasMetaPage: boolean) {
    const data = { path, hasMetaPage, state: this.state, batches: this.batches };
    new Worker(new URL(import.meta.url), { workerData: data });
  }

  add(bytes: Buffer, onSynced?: () => void): void {
    this.batches[0]!.fill(bytes, this.length, this.length + bytes.length);
    this.length += bytes.length;
    if (onSynced !== undefined) this.waiters.push(onSynced);
  }

  async flush(): Promise<void> {
    if (this.isBusy || this.length === 0) return;
    const { state, length, waiters } = this;
    Object.assign(this, { isBusy: true, length: 0, waiters: [] });
    this.batches.reverse();
    Atomics.store(state, 0, length);
    Atomics.notify(state, 0);
    await Atomics.waitAsync(state, 0, length).value;
    this.isBusy = false;
    if (this.waiters.length > 0) void this.flush();
    for (const waiter of waiters) waiter();
  }
}

function writeBatches(data: { path: string; hasMetaPage: boolean; state: Int32Array; batches: Buffer[] }) {
  const { path, hasMetaPage, state, batches } = data;
  const file = openSync(path, "w");
  for (let end = PAGE_BYTES; ; batches.reverse()) {
    while (Atomics.load(state, 0) === 0) Atomics.wait(state, 0, 0);
    end += writeSync(file, batches[0]!, 0, state[0], end);
    fdatasyncSync(file);
    if (hasMetaPage) {
      writeSync(file, batches[0]!, 0, PAGE_BYTES, 0);
      fdatasyncSync(file);
    }
    Atomics.store(state, 0, 0);
    Atomics.notify(state, 0);
  }
}

function serve(directory: string, isSecure: boolean, leaderPort: number): void {
  const log = new SyncedFile(`${directory}/wal-${process.pid}`, false);
  const database = new SyncedFile(`${directory}/db-${process.pid}`, true);
  const followers: Socket[] = [];
  const watchers: Socket[] = [];
  /** By follower: what to do at each of its next acknowledgements. */
  const expected = new Map<Socket, (() => void)[]>();
  const appended: Buffer[] = [];

  /** Calls `then` when `more` calls of the returned function and one follower agree. */
  const broadcast = (type: number, body?: Buffer, then = () => {}, more = 0) => {
    let [votes, hasFollower] = [0, false];
    const vote = () => void (++votes === more + Math.min(followers.length, 1) && then());
    for (const follower of followers) {
      link.send(follower, frame(type, body));
      expected.get(follower)!.push(() => {
        if (!hasFollower) vote();
        hasFollower = true;
      });
    }
    return vote;
  };
  const append = (value: Buffer, onSynced: () => void) => {
    log.add(value, onSynced);
    void log.flush();
  };
  const apply = (value: Buffer) => {
    database.add(value);
    for (const watcher of watchers) link.send(watcher, frame(RESPONSE, value));
  };
  const receive: link.Receive = (type, body, socket) => {
    const send = (type: number) => link.send(socket, frame(type));
    const commit = () => {
      broadcast(COMMIT);
      apply(body);
      send(RESPONSE);
    };
    if (type === PUT) append(body, broadcast(APPEND, body, commit, 1));
    else if (type === GET) broadcast(HEARTBEAT, undefined, () => send(RESPONSE));
    else if (type === RANGE) sendRange(`${directory}/pages`, body.readUInt32LE(0), socket);
    else if (type === WATCH) watchers.push(socket);
    else if (type === FOLLOW) expected.set(followers[followers.push(socket) - 1]!, []);
    else if (type === ACK) expected.get(socket)!.shift()!();
    else if (type === APPEND) append(appended[appended.push(body) - 1]!, () => send(ACK));
    else {
      if (type === COMMIT) apply(appended.shift()!);
      send(ACK);
    }
  };
  setInterval(() => {
    broadcast(HEARTBEAT);
    void database.flush();
  }, 100);
  if (leaderPort > 0) link.connect(leaderPort, isSecure, receive).write(frame(FOLLOW));
  link.listen(isSecure, receive, (port) => process.stdout.write(`${port}\n`));
}

/** Responds with the first `valueBytes` of each page. Blocks the event loop meanwhile. */
function sendRange(path: string, valueBytes: number, socket: Socket): void {
  const file = openSync(path, "r");
  const pages = Buffer.allocUnsafeSlow(256 * PAGE_BYTES);
  const parts: Buffer[] = [];
  for (let bytes = readSync(file, pages); bytes > 0; bytes = readSync(file, pages)) {
    const count = bytes / PAGE_BYTES;
    const part = Buffer.allocUnsafeSlow(count * valueBytes);
    for (let i = 0; i < count; i++)
      pages.copy(part, i * valueBytes, i * PAGE_BYTES, i * PAGE_BYTES + valueBytes);
    parts.push(part);
  }
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  for (const part of [frame(RESPONSE, link.NOTHING, length), ...parts]) socket.write(part);
}

if (isMainThread) serve(process.argv[2]!, process.argv[3] === "tls", Number(process.argv[4] ?? 0));
else writeBatches(workerData);
