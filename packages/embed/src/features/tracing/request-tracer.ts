/**
 * Creates spans for calls (`--enable-distributed-tracing`): for each call whose `traceparent` is
 * marked as sampled, and for a random part of the calls without a `traceparent`.
 */

import { randomBytes } from "node:crypto";
import { type CallSpan, type CallTracer, Code, type TracedCall } from "@etcd-ts/grpc";
import type { Span } from "./otlp-message.ts";
import { parseTraceParent, type TraceContext } from "./trace-context.ts";

const SERVER_ERRORS: ReadonlySet<Code> = new Set([
  Code.Unknown,
  Code.DeadlineExceeded,
  Code.Unimplemented,
  Code.Internal,
  Code.Unavailable,
  Code.DataLoss,
]);
const MILLION = 1_000_000;

export interface TracerOptions {
  readonly samplesPerMillion: number;
  readonly onSpan: (span: Span) => void;
  /** Nanoseconds since 1970. */
  readonly nowNs: () => bigint;
}

export class RequestTracer implements CallTracer {
  constructor(private readonly options: TracerOptions) {}

  begin(call: TracedCall): CallSpan | undefined {
    const parent = parseTraceParent(call.metadata.get("traceparent"));
    const isSampled = parent === undefined ? this.drawsLot() : parent.isSampled;
    return isSampled ? this.span(call, parent) : undefined;
  }

  /** Returns true at random, as often as configured. */
  private drawsLot(): boolean {
    const { samplesPerMillion } = this.options;
    return samplesPerMillion > 0 && randomBytes(4).readUInt32BE() % MILLION < samplesPerMillion;
  }

  private span({ path, peer }: TracedCall, parent: TraceContext | undefined): CallSpan {
    const { onSpan, nowNs } = this.options;
    const startNs = nowNs();
    const [service = "", method = ""] = path.slice(1).split("/");
    return {
      end: (code) =>
        onSpan({
          traceId: parent?.traceId ?? randomBytes(16).toString("hex"),
          spanId: randomBytes(8).toString("hex"),
          parentSpanId: parent?.spanId ?? "",
          name: path.slice(1),
          startNs,
          endNs: nowNs(),
          attributes: {
            "rpc.system": "grpc",
            "rpc.service": service,
            "rpc.method": method,
            "client.address": peer.address,
            "rpc.grpc.status_code": code,
          },
          isError: SERVER_ERRORS.has(code),
        }),
    };
  }
}
