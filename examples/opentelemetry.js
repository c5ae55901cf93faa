/**
 * An OpenTelemetry span for each call. With `--enable-distributed-tracing`, the server exports a
 * child of each. It needs `npm install @opentelemetry/api @opentelemetry/sdk-trace-node`.
 */
import { tracingChannel } from "node:diagnostics_channel";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import { connect } from "etcd-ts";

// An application has its own provider, which exports to a collector.
const exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();

const tracer = trace.getTracer("etcd");
const spans = new WeakMap();
tracingChannel("etcd-ts:call").subscribe({
  start(call) {
    // Watches and renewals outlive the request that started them, and would clutter its trace.
    if (call.isStream || !trace.getActiveSpan()?.isRecording()) return;
    const span = tracer.startSpan(call.method, { kind: SpanKind.CLIENT });
    spans.set(call, span);
    propagation.inject(trace.setSpan(context.active(), span), call.traceContext);
  },
  asyncEnd(call) {
    const span = spans.get(call);
    if (span === undefined) return;
    const { endpoint, attempts, outcome, error } = call;
    span.setAttributes({ "etcd.endpoint": endpoint, "etcd.attempts": attempts, "etcd.outcome": outcome });
    if (error) span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
    span.end();
  },
});

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const request = await tracer.startActiveSpan("request", async (span) => {
  await etcd.get("examples/traced");
  await etcd.put("examples/traced", "", { lease: "1" }).catch((error) => console.log(error.message));
  span.end();
  return span.spanContext();
});
await etcd.close();

for (const { name, attributes, parentSpanContext } of exporter.getFinishedSpans())
  if (parentSpanContext?.spanId === request.spanId) console.log(`${name}: ${attributes["etcd.outcome"]}`);

// Output:
// etcdserver: requested lease not found
// etcdserverpb.KV/Range: ok
// etcdserverpb.KV/Put: not-applied
