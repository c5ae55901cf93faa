/**
 * The service `grpc.health.v1.Health`. It reports whether the whole server (service "") accepts
 * requests. It always does, except during a defragmentation with the feature gate
 * StopGRPCServiceOnDefrag. The caller's permissions are not checked. A learner rejects all calls
 * but Watch.
 */

import { Code } from "@etcd-ts/grpc";
import { encodeHealthCheckResponse, HealthService, ServingStatus } from "@etcd-ts/proto";
import { type MethodRow, serverStream, unary } from "./admission.ts";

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

export function healthMethods(health: HealthStatus): MethodRow[] {
  const { check, list, watch } = HealthService.methods;
  const open = { access: "anyone" } as const;
  return [
    unary(check, {
      ...open,
      validate: ({ service }) =>
        service === WHOLE_SERVER ? undefined : { code: Code.NotFound, message: "unknown service" },
      handle: (_, call) => call.respond(encodeHealthCheckResponse({ status: health.current })),
    }),
    unary(list, { ...open, handle: (_, call) => call.respond(listOf(health.current)) }),
    serverStream(watch, {
      ...open,
      openEnded: true,
      onLearner: () => true,
      handle(_, call, { service }) {
        const send = (status: ServingStatus) => void call.send(encodeHealthCheckResponse({ status }));
        if (service !== WHOLE_SERVER) return send(ServingStatus.SERVICE_UNKNOWN);
        send(health.current);
        return { onCancel: health.watch(send), onDrain() {} };
      },
    }),
  ];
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
