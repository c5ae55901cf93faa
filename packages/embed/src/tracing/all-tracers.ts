/** Combines several tracers into one. */

import type { CallSpan, CallTracer } from "@etcd-ts/grpc";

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
