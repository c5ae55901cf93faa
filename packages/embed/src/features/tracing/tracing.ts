/** Creates the tracer from the flags. */

import { HERE, type Logger } from "@etcd-ts/base";
import type { CallSpan, CallTracer } from "@etcd-ts/grpc";
import { nowMicros } from "@etcd-ts/logging";
import type { Config } from "../../config/config.ts";
import { OtlpExporter } from "./otlp-exporter.ts";
import { RequestTracer } from "./request-tracer.ts";

export interface Tracing {
  readonly tracer: RequestTracer;
  readonly exporter: OtlpExporter;
}

/** Returns undefined if tracing is off. */
export function tracingOf(config: Config, log: Logger): Tracing | undefined {
  if (!config.enableDistributedTracing) return undefined;
  const { distributedTracingAddress: address, distributedTracingInstanceId: instance } = config;
  const exporter = new OtlpExporter({
    address,
    log,
    resource: {
      "service.name": config.distributedTracingServiceName,
      ...(instance === "" ? {} : { "service.instance.id": instance }),
    },
  });
  const tracer = new RequestTracer({
    samplesPerMillion: config.distributedTracingSamplingRate,
    onSpan: (span) => exporter.add(span),
    nowNs: () => BigInt(nowMicros()) * 1000n,
  });
  log.info(HERE, "distributed tracing enabled", {
    address,
    "service-name": config.distributedTracingServiceName,
    "service-instance-id": instance,
    "sampling-rate": config.distributedTracingSamplingRate,
  });
  return { tracer, exporter };
}

// Combines several tracers into one.

/** Returns undefined if there are none. */
export function allOf(tracers: readonly (CallTracer | undefined)[]): CallTracer | undefined {
  const present = tracers.filter((tracer) => tracer !== undefined);
  if (present.length < 2) return present[0];
  return {
    begin(call, request) {
      const spans = present.map((tracer) => tracer.begin(call, request)).filter((span) => span !== undefined);
      return spans.length === 0 ? undefined : endOf(spans);
    },
  };
}

function endOf(spans: readonly CallSpan[]): CallSpan {
  return {
    end(code) {
      for (const span of spans) span.end(code);
    },
  };
}
