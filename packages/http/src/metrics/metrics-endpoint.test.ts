import assert from "node:assert/strict";
import { test } from "node:test";
import { counter } from "@etcd-ts/base";
import { FakeExchange } from "../testing/fake-exchange.ts";
import { MetricsEndpoint } from "./metrics-endpoint.ts";

test("scrapes that arrive together share one collection, each in its format", async () => {
  let collections = 0;
  const endpoint = new MetricsEndpoint(() => [counter("collections_total", "", ++collections)]);
  const protobuf =
    "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited";
  const scrapes = ["", "", protobuf].map((accept) => new FakeExchange({ headers: { accept } }));
  for (const scrape of scrapes) endpoint.serve(scrape);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(collections, 1);
  assert.match(scrapes[0]!.body, /^collections_total 1$/m);
  assert.equal(scrapes[1]!.body, scrapes[0]!.body);
  assert.match(scrapes[2]!.headers["Content-Type"]!, /protobuf/);
});

test("each response to a scrape is a step of its connection's gate", async () => {
  const steps: (() => void)[] = [];
  const endpoint = new MetricsEndpoint(() => []);
  const scrapes = [new FakeExchange({}), new FakeExchange({})];
  for (const scrape of scrapes) {
    Object.assign(scrape.peer, { gate: { later: (step: () => void) => steps.push(step) } });
    endpoint.serve(scrape);
  }
  await new Promise((resolve) => setImmediate(resolve));
  steps[0]!();
  assert.deepEqual([steps.length, scrapes[0]!.body !== "", scrapes[1]!.body], [2, true, ""]);
});
