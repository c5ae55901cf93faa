/** Creates the tracer from the flags. */

import { HERE } from "@etcd-ts/base";
import { nowMicros } from "@etcd-ts/logging";
import type { Attach } from "../feature.ts";
import { OtlpExporter } from "./otlp-exporter.ts";
import { RequestTracer } from "./request-tracer.ts";

export const attachTracing: Attach = ({ config, log }) => {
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
  return { tracer, stop: { last: () => exporter.close() } };
};
