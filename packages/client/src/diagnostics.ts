/** Publishes calls through `node:diagnostics_channel`, on Node, Bun and Deno. */

import { tracingChannel } from "node:diagnostics_channel";
import type { AttemptObserver, CallTrace, CallTracer } from "./rpc/call-trace.ts";
import { RequestError } from "./rpc/request-error.ts";
import { nowMs } from "./runtime/timers.ts";

const channel = tracingChannel<unknown, CallTrace>("etcd-ts:call");
const EVENTS = [channel.start, channel.end, channel.asyncStart, channel.asyncEnd, channel.error];
/** The valid values of a trace header. Any other would make the transport fail the call. */
const HEADER_VALUE = /^[!-~][ -~]{0,511}$/;

export const CALL_TRACER: CallTracer = {
  // Not every runtime has this property on the tracing channel itself.
  get hasSubscribers() {
    return EVENTS.some((event) => event.hasSubscribers);
  },

  async trace({ path }, isStream, run) {
    const trace: CallTrace = {
      method: path.slice(1),
      isStream,
      traceContext: {},
      endpoint: "",
      attempts: 0,
      durationMs: undefined,
      outcome: undefined,
    };
    const onAttempt: AttemptObserver = (endpoint, metadata) => {
      trace.endpoint = endpoint.replace(/^(https?:\/\/)?[^/]*@/i, "$1");
      trace.attempts++;
      if (metadata.includes("traceparent")) return; // the caller's own
      for (const header of ["traceparent", "tracestate"] as const) {
        const value = trace.traceContext[header];
        if (typeof value === "string" && HEADER_VALUE.test(value)) metadata.push(header, value);
      }
    };
    const measure = async () => {
      const startMs = nowMs();
      try {
        await run(onAttempt);
        trace.outcome = "ok";
      } catch (error) {
        trace.outcome = error instanceof RequestError ? error.outcome : "unknown";
        throw error;
      } finally {
        trace.durationMs = nowMs() - startMs;
      }
    };
    await channel.tracePromise(measure, trace);
  },
};
