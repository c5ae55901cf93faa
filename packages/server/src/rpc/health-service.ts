/**
 * The service `grpc.health.v1.Health`. It reports whether the whole server (service "") accepts
 * requests. It always does, except during a defragmentation with the feature gate
 * StopGRPCServiceOnDefrag. The caller's rights are not checked. A learner refuses all calls but
 * Watch.
 */

import { Code, type GrpcServer, type StreamCall } from "@etcd-ts/grpc";
import {
  decodeHealthCheckRequest,
  ERRORS,
  encodeHealthCheckResponse,
  HealthService,
  ServingStatus,
} from "@etcd-ts/proto";
import type { GuardedMember } from "../node/served-member.ts";
import { decodeMessage, decodeRequest } from "./decode.ts";
import { refuse } from "./unary.ts";

const WHOLE_SERVER = "";

export class HealthStatus {
  private status: ServingStatus = ServingStatus.SERVING;
  private readonly watchers = new Set<(status: ServingStatus) => void>();

  get current(): ServingStatus {
    return this.status;
  }

  setServing(isServing: boolean): void {
    this.status = isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    for (const watcher of this.watchers) watcher(this.status);
  }

  /** Returns a function that ends the watch. */
  watch(watcher: (status: ServingStatus) => void): () => void {
    this.watchers.add(watcher);
    return () => {
      this.watchers.delete(watcher);
    };
  }
}

export function serveHealth(
  server: GrpcServer,
  member: Pick<GuardedMember, "isLearner">,
  health: HealthStatus,
): void {
  const { check, list, watch } = HealthService.methods;
  server.addUnary(check.path, (call, bytes) => {
    const request = decodeRequest(call, decodeHealthCheckRequest, bytes);
    if (request === undefined) return;
    if (member.isLearner) return refuse(call, ERRORS.notSupportedForLearner);
    if (request.service !== WHOLE_SERVER) return call.fail(Code.NotFound, "unknown service");
    call.respond(encodeHealthCheckResponse({ status: health.current }));
  });
  server.addUnary(list.path, (call) => {
    if (member.isLearner) return refuse(call, ERRORS.notSupportedForLearner);
    call.respond(listOf(health.current));
  });
  server.markOpenEnded(watch.path);
  server.addServerStream(watch.path, (call, bytes) => {
    const request = decodeMessage(call, decodeHealthCheckRequest, bytes);
    if (request === undefined) return undefined;
    const send = (status: ServingStatus) => sendStatus(call, status);
    if (request.service !== WHOLE_SERVER) {
      send(ServingStatus.SERVICE_UNKNOWN);
      return undefined;
    }
    send(health.current);
    const stop = health.watch(send);
    return { onCancel: stop, onDrain() {} };
  });
}

/**
 * Encodes a HealthListResponse, which is a map with one entry. Like canonical encoders, it writes
 * the entry's key although it is empty.
 */
function listOf(status: ServingStatus): Uint8Array {
  const value = encodeHealthCheckResponse({ status });
  const entry = [0x0a, 0, 0x12, value.length, ...value];
  return Uint8Array.from([0x0a, entry.length, ...entry]);
}

function sendStatus(call: StreamCall, status: ServingStatus): void {
  call.send(encodeHealthCheckResponse({ status }));
}
