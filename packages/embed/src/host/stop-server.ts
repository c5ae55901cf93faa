/**
 * Stops the server so that every client knows the result of its request, and no acknowledged write
 * is lost. `ARCHITECTURE.md` lists the steps.
 */

import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "@etcd-ts/base";
import type { GrpcServer } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { type MemberHandle, requestTimeoutMs } from "@etcd-ts/server";
import type { PasswordPool } from "../auth/password-pool.ts";
import type { Config } from "../config/config.ts";
import { type Feature, stopFeatures } from "../features/feature.ts";
import type { ClientHttp } from "../http/client-http.ts";
import type { HostedMember } from "./hosted-member.ts";
import type { ClientListeners } from "./listen.ts";
import type { PeerListeners } from "./peer-listener.ts";
import { StopLogger } from "./stop-logger.ts";

const POLL_INTERVAL_MS = 5;
/** Time for the work that ended calls leave behind, even if the calls have used all of theirs. */
const LAST_PROPOSALS_MS = 1000;

export interface ServerParts {
  readonly config: Config;
  readonly log: Logger;
  readonly server: GrpcServer;
  readonly listeners: ClientListeners;
  readonly http: ClientHttp;
  readonly host: HostedMember;
  readonly handle: MemberHandle;
  readonly peers: PeerListeners;
  readonly passwordPool: PasswordPool;
  readonly features: readonly Feature[];
}

export async function stopServer(parts: ServerParts): Promise<void> {
  const { config, log, server, listeners, http, host, peers, passwordPool, features } = parts;
  const stopLogger = new StopLogger(log, config);
  const endsAtMs = performance.now() + requestTimeoutMs(config.electionTimeout);
  const leftMs = () => endsAtMs - performance.now();
  stopLogger.closing();
  await stopFeatures(features, "before-drain");
  listeners.close();
  server.drain();
  http.drain();
  await until(() => !server.awaitsCalls && !http.awaitsResponses, leftMs());
  // Only watches and similar streams are left. They have received the last events by now.
  await Promise.all([http.stop(leftMs()), stopFeatures(features, "with-streams"), server.stop(leftMs())]);
  await lastProposals(parts, Math.max(leftMs(), LAST_PROPOSALS_MS));
  await transferLeadership(parts, stopLogger);
  stopLogger.listenersClosed();
  await stopFeatures(features, "before-storage");
  await passwordPool.stop();
  await host.stop();
  peers.close();
  stopLogger.peersClosed();
  await stopFeatures(features, "last");
  stopLogger.closed();
}

/**
 * If this member leads, transfers the leadership to another voter, so that clients need not wait
 * for an election.
 */
async function transferLeadership({ handle, config }: ServerParts, stopLogger: StopLogger): Promise<void> {
  const member = handle.view;
  const { leader } = member.status;
  const successor = leader === member.id ? member.successor() : undefined;
  const voters = member.membership.voters().length;
  if (successor === undefined) return stopLogger.transferSkipped(member.id, leader, voters);
  stopLogger.transferStarting(member.id, successor);
  const begunAtMs = performance.now();
  const error = await handle.request<Status | undefined>((leading, resolve) =>
    leading.moveLeader(successor, resolve),
  );
  if (error !== undefined) return stopLogger.transferFailed(member.id, error.message);
  stopLogger.transferFinished(member.id, successor, performance.now() - begunAtMs);
  // Followers that do not know the new leader yet still forward writes here.
  await wait(config.heartbeatInterval);
  // Without an acknowledgement from this member, its successor would later send it a snapshot.
  await until(() => member.hasAppliedInTerm, LAST_PROPOSALS_MS);
}

/**
 * Waits for the proposals of ended calls. For example, a cancelled lock call must still remove its
 * key from the line.
 */
function lastProposals({ server, handle }: ServerParts, leftMs: number): Promise<void> {
  return until(() => {
    server.expectTurnEnd();
    return handle.view.pendingProposals === 0;
  }, leftMs);
}

/** Checks the condition repeatedly, for at most `leftMs`. */
async function until(condition: () => boolean, leftMs: number): Promise<void> {
  const endsAtMs = performance.now() + leftMs;
  while (!condition() && performance.now() < endsAtMs) await wait(POLL_INTERVAL_MS);
}
