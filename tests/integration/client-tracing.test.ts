/** The client's tracing channel, and the trace context that reaches the server. */
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import type { CallTrace } from "@etcd-ts/embed/library";
import { mustRun, ROOT } from "@etcd-ts/harness";
import { library, startEmbedded } from "../fixtures/embedded.ts";

function on(t: TestContext, event: string, listener: (call: CallTrace) => void): void {
  const onMessage = (message: unknown) => listener(message as CallTrace);
  subscribe(`tracing:etcd-ts:call:${event}`, onMessage);
  t.after(() => unsubscribe(`tracing:etcd-ts:call:${event}`, onMessage));
}

test("each call is published once, with its attempts and outcome and without its data", async (t) => {
  const { server, clientUrl } = await startEmbedded(t);
  const calls: CallTrace[] = [];
  on(t, "asyncEnd", (call) => calls.push(call));
  const etcd = server.client({ endpoints: ["127.0.0.1:1", clientUrl] });
  await etcd.put("secret", "secret");
  await assert.rejects(etcd.put("secret", "secret", { lease: "1" }));
  await server.loseResponse(etcd);
  await assert.rejects(etcd.delete("secret"));
  assert.deepEqual(
    calls.map(({ method, endpoint, outcome, error }) => [
      method,
      endpoint,
      outcome,
      error instanceof library.RequestError ? error.reason : error,
    ]),
    [
      ["etcdserverpb.KV/Put", clientUrl, "ok", undefined],
      ["etcdserverpb.KV/Put", clientUrl, "not-applied", "leaseNotFound"],
      ["etcdserverpb.KV/DeleteRange", clientUrl, "unknown", "timeout"],
    ],
  );
  assert.deepEqual([calls[0]!.attempts > 1, calls[1]!.attempts], [true, 1]);
  assert.ok(calls.every(({ durationMs }) => typeof durationMs === "number"));
  assert.doesNotMatch(inspect(calls, { depth: null }), /secret/);
});

test("the server's span is a child of the client's, over every transport and in the example", async (t) => {
  const received: Buffer[] = [];
  const collector = createServer().on("stream", (stream) => {
    stream.on("data", (chunk: Buffer) => received.push(chunk));
    stream.on("end", () => stream.respond({ ":status": 200, "grpc-status": "0" }, { endStream: true }));
  });
  await once(collector.listen(0, "127.0.0.1"), "listening");
  t.after(() => collector.close());
  const address = `127.0.0.1:${(collector.address() as AddressInfo).port}`;
  const flags = { "enable-distributed-tracing": true, "distributed-tracing-address": address };
  const { server, clientUrl } = await startEmbedded(t, { flags });
  const traceId = "ab".repeat(16);
  let traceparent = "not\na header";
  on(t, "start", ({ traceContext }) => Object.assign(traceContext, { traceparent }));
  await server.client().put("k", "v");
  const transports = [{}, { channel: library.gateway() }, { inProcess: true }];
  const spanIdOf = (index: number) => `c${index}`.repeat(8);
  for (const [index, options] of transports.entries()) {
    traceparent = `00-${traceId}-${spanIdOf(index)}-01`;
    await server.client(options).put("k", "v");
  }
  const example = join(ROOT, "examples/opentelemetry.js");
  await mustRun(process.execPath, [...process.execArgv, example], { env: { ETCD_ENDPOINTS: clientUrl } });
  await server.stop();
  const exported = Buffer.concat(received);
  // The fields trace_id, span_id and parent_span_id of an OTLP span.
  for (const index of transports.keys())
    assert.match(exported.toString("hex"), new RegExp(`0a10${traceId}1208.{16}2208${spanIdOf(index)}`));
  assert.ok(exported.includes("etcdserverpb.KV/Range"), "the server samples only calls with a parent");
});
