/**
 * The thread of an embedded member: the counterpart of the executable's `main.ts`, with messages
 * in place of arguments, signals and exit codes. A fatal error ends the thread as an exception.
 */

import { setTimeout as delay } from "node:timers/promises";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { closeNativeGate, selectDescriptorTable, selectNativeGate, splitHostPort } from "@etcd-ts/base";
import { drainOutputs } from "@etcd-ts/logging";
import { createCompactionRequest, createLeaseRevokeRequest, RaftRequestField } from "@etcd-ts/proto";
import type { Config } from "../config/config.ts";
import { type RunningServer, runServer } from "../host/run-server.ts";
import { addressesOf, configure, withAdvertisedUrls } from "./member-config.ts";
import { NetworkFaults } from "./network-faults.ts";
import type {
  CallRequest,
  MemberCommands,
  MemberMessage,
  MemberRequest,
  MemberWorkerData,
} from "./protocol.ts";
import { ServedCalls } from "./served-calls.ts";

const { flags, forwardsLog, descriptors, nativeGate } = workerData as MemberWorkerData; // From MemberThread.

// `bind` sets these, and is always the first command.
let running: Promise<RunningServer>;
let faults: NetworkFaults;
let resumeStart: (initialCluster: string | undefined) => void;
/** Set by `serve`. The application opens calls only afterwards. */
let calls: ServedCalls;
/** Resolves when the waits of all `progress` commands have ended. */
let polled: Promise<unknown> = Promise.resolve();

const commands: MemberCommands = {
  bind: () =>
    new Promise((resolve, reject) => {
      const { config, log } = configure(
        flags,
        forwardsLog ? (line) => send({ kind: "log", line }) : undefined,
      );
      running = runServer(config, log, {
        onBound(bound) {
          const advertised = withAdvertisedUrls(bound, flags);
          faults = new NetworkFaults(
            bound.listenPeerUrls.map(({ host }) => Number(splitHostPort(host)?.port)),
          );
          resolve(addressesOf(advertised));
          return waitForCluster(advertised);
        },
        onDirectoryLocked: () =>
          onFatal(new Error(`the data directory ${config.dataDir} is in use by another member`)),
        onOperatorNeeded: (reason) => onFatal(new Error(reason)),
        onRemoved: () => send({ kind: "removed" }),
        onFatal,
      });
      running.catch(reject);
    }),

  async serve(initialCluster) {
    resumeStart(initialCluster);
    const { handle, router } = await running;
    calls = new ServedCalls(router, (responses) => send({ kind: "calls", responses }));
    return handle.view.id;
  },

  async stop() {
    await calls.close();
    await (await running).stop();
    drainOutputs();
  },

  async progress(delayMs) {
    const wait = delay(delayMs);
    polled = polled.then(() => wait);
    await wait;
    const { status, membership } = (await running).handle.view;
    return { ...status, voters: membership.voters().length };
  },

  setIsolated: async (isIsolated) => faults.setIsolated(isIsolated),

  async pause() {
    // A caller that waits for a leader must not wait for this member's report.
    await polled;
    await delay(0);
  },

  dropConnections: async () => faults.dropClientConnections(),

  expireLease: async (id) =>
    (await running).handle.propose(RaftRequestField.leaseRevoke, createLeaseRevokeRequest({ id })),

  async compact(requested) {
    const { handle } = await running;
    const revision = requested ?? handle.view.store.currentRevision;
    await handle.propose(RaftRequestField.compaction, createCompactionRequest({ revision }));
    return revision;
  },
};

function waitForCluster(config: Config): Promise<Config> {
  return new Promise((resolve) => {
    resumeStart = (initialCluster = config.initialCluster) => resolve({ ...config, initialCluster });
  });
}

/** Throws where no caller can catch it, and before any further request is read. */
function onFatal(error: Error): void {
  process.nextTick(() => {
    throw error;
  });
}

function onMessage(message: MemberRequest | CallRequest[]): void {
  if (Array.isArray(message)) {
    for (const request of message) calls.onRequest(request);
    return;
  }
  const { id, command, args } = message;
  Reflect.apply(commands[command], undefined, args).then(
    (value: unknown) => {
      send({ kind: "reply", id, value });
      if (command === "pause") block(args[0] as Int32Array);
    },
    (error: Error) => send({ kind: "reply", id, error }),
  );
}

function block(gate: Int32Array): void {
  Atomics.wait(gate, 0, 0);
  // An isolation that began during the pause takes effect before any socket is read.
  for (let next = receiveMessageOnPort(parentPort!); next; next = receiveMessageOnPort(parentPort!))
    onMessage(next.message);
}

function send(message: MemberMessage): void {
  parentPort!.postMessage(message);
}

selectDescriptorTable(descriptors);
selectNativeGate(nativeGate);
// After an uncaught exception, Node terminates the storage threads.
process.on("exit", () => closeNativeGate(nativeGate));
parentPort!.on("message", onMessage);
