/**
 * The life cycle of an optional feature:
 *
 * 1. It is loaded before the data directory is opened, so invalid settings change nothing there.
 * 2. It is attached when the member is open, but before raft runs. A rejection in either step
 *    fails the start. No feature is stopped then, because the thread ends.
 * 3. It is started when clients are served.
 * 4. It is stopped at its stage of a graceful shutdown.
 */

import type { Family, Logger } from "@etcd-ts/base";
import type { CallTracer, GrpcServer } from "@etcd-ts/grpc";
import type { Handler, Routes } from "@etcd-ts/http";
import type { Gateway } from "@etcd-ts/json-gateway";
import type { CompareHashes } from "@etcd-ts/recovery";
import type { AuditTrail, MemberHandle, MethodRow } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import type { DatabaseThreads } from "../host/database.ts";

export interface LoadContext {
  readonly config: Config;
  readonly log: Logger;
  /** Called when the member cannot continue. */
  readonly onFatal: (error: Error) => void;
  /** The start waits for another process to release the data directory. */
  readonly onDirectoryLocked?: (() => void) | undefined;
  /** The start waits until an operator has prepared or restored the backup. */
  readonly onOperatorNeeded?: ((reason: string) => void) | undefined;
}

export interface AttachContext extends LoadContext {
  /** Accepts requests from `start` on. */
  readonly handle: MemberHandle;
  readonly clusterId: bigint;
  readonly database: Pick<DatabaseThreads, "opened" | "reader" | "scan">;
  /** Whether this is the first start of the member. */
  readonly isNew: boolean;
  /** The features that precede this one in the list. */
  readonly attached: readonly Feature[];
}

export type Attach = (context: AttachContext) => Feature | Promise<Feature>;

/**
 * In order: clients are still served; only streams are left; the member still runs; it is closed.
 */
export type StopStage = "before-drain" | "with-streams" | "before-storage" | "last";

export interface Feature {
  start?(): void;
  readonly stop?: { readonly [Stage in StopStage]?: () => void | Promise<void> };
  methods?(server: GrpcServer): MethodRow[];
  /** Handlers by path. `monitoring` serves metrics and health. */
  clientRoutes?(server: GrpcServer, openGateway: () => Gateway, monitoring: Routes): Record<string, Handler>;
  readonly peerRoutes?: Readonly<Record<string, Handler>>;
  metrics?(): Family[];
  /** The tracer sees every call. */
  readonly tracer?: CallTracer;
  /** The audit trail sees every decoded request. */
  readonly auditTrail?: AuditTrail;
  /** Compares the data of the members, for other features. */
  readonly compareHashes?: CompareHashes;
}

export async function stopFeatures(features: readonly Feature[], stage: StopStage): Promise<void> {
  for (const stop of features.flatMap(({ stop }) => stop?.[stage] ?? [])) await stop();
}

/** Combines the tracers. Undefined if there are none, so that calls pay nothing. */
export function tracerOf(features: readonly Feature[]): CallTracer | undefined {
  const tracers = features.flatMap(({ tracer }) => tracer ?? []);
  if (tracers.length < 2) return tracers[0];
  return {
    begin(call, request) {
      const spans = tracers.map((tracer) => tracer.begin(call, request)).filter((span) => span !== undefined);
      if (spans.length === 0) return undefined;
      return {
        end(code) {
          for (const span of spans) span.end(code);
        },
      };
    },
  };
}
