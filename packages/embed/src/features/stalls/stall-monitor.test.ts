/** Real stalls of a server on this thread: a function of the member burns CPU time once. */

import assert from "node:assert/strict";
import { once } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { after, before, beforeEach, mock, test } from "node:test";
import { threadCpuMs, withActivity } from "@etcd-ts/base";
import { createClient } from "@etcd-ts/client";
import { eventually, metricAt, scratch } from "@etcd-ts/harness";
import { MaintenanceService } from "@etcd-ts/proto";
import type { MemberView } from "@etcd-ts/server";
import { WebSocket } from "ws";
import { type RunningServer, runServer } from "../../host/run-server.ts";
import { configure, withAdvertisedUrls } from "../../library/member-config.ts";

const BURN_MS = 150;
const KEY = Buffer.from("secret").toString("base64");

const lines: Record<string, string>[] = [];
let server: RunningServer;
let member: MemberView;
let url: string;
let etcd: ReturnType<typeof createClient>;

before(async () => {
  // The console's page exists only beside the bundles.
  const { readdirSync } = fs;
  mock.method(fs, "readdirSync", (...parameters: Parameters<typeof readdirSync>) =>
    String(parameters[0]).endsWith("/console/") ? [] : readdirSync(...parameters),
  );
  syncBuiltinESMExports();
  const flags = { "data-dir": scratch(), console: "true" };
  const { config, log } = configure(flags, (line) => lines.push(JSON.parse(line)));
  server = await runServer(config, log, {
    onBound: async (bound) => withAdvertisedUrls(bound, flags),
    onFatal: assert.ifError,
    onRemoved: assert.fail,
  });
  mock.restoreAll();
  syncBuiltinESMExports();
  member = server.handle.view;
  url = server.config.advertiseClientUrls[0]!.text;
  etcd = createClient({ endpoints: [url], timeoutMs: 60_000 });
});

beforeEach(() => void lines.splice(0));

after(async () => {
  await etcd.close();
  await server.stop();
});

async function post(path: string, body: object, headers = {}): Promise<void> {
  await (await fetch(url + path, { method: "POST", headers, body: JSON.stringify(body) })).text();
}

function stalls(cause: string): Record<string, string>[] {
  return lines.filter((line) => line.msg === "event loop stalled" && line.cause === cause);
}

function expectStall(method: string): Promise<void> {
  return eventually(async () => {
    const line = stalls("request").find((it) => it.method === `/etcdserverpb.${method}`);
    assert.match(line?.remote ?? "", /^127\.0\.0\.1:\d+$/, JSON.stringify(lines));
    assert.doesNotMatch(JSON.stringify(line), /secret/);
  });
}

function burn(): void {
  for (const untilMs = threadCpuMs() + BURN_MS; threadCpuMs() < untilMs; ) for (let i = 0; i < 1e5; i++);
}

function burnInNextCall(object: object, name: string): void {
  const original = Reflect.get(object, name);
  Reflect.set(object, name, (...parameters: unknown[]) => {
    Reflect.set(object, name, original);
    burn();
    return Reflect.apply(original, object, parameters);
  });
}

test("a stall in a gRPC handler names its call", async () => {
  burnInNextCall(member, "hasQuotaFor");
  await etcd.put("secret", "secret");
  await expectStall("KV/Put");
});

test("a stall in applying an entry names the JSON request that proposed it", async () => {
  burnInNextCall(member.store, "putOne");
  await post("/v3/kv/put?secret", { key: KEY, value: KEY });
  await expectStall("KV/Put");
});

test("a stall in a later slice of a read names its call", async () => {
  const range = member.store.range.bind(member.store);
  member.store.range = (request) => {
    member.store.range = range;
    const task = range(request);
    const { run } = task;
    task.run = () => {
      task.run = run;
      burnInNextCall(task, "run");
      return "more";
    };
    return task;
  };
  await etcd.count();
  await expectStall("KV/Range");
});

test("a stall in a message of a gRPC stream names the stream", async () => {
  burnInNextCall(member.watches, "requestProgress");
  etcd.raw.watch.watch().send({ case: "progressRequest", value: {} });
  await expectStall("Watch/Watch");
});

for (const step of ["message", "event"])
  test(`a stall in a WebSocket's ${step} names the watch`, async () => {
    const socket = new WebSocket(`${url}/v3/watch`);
    await once(socket, "open");
    if (step === "message") burnInNextCall(member.watches, "create");
    socket.send(JSON.stringify({ create_request: { key: KEY } }));
    await once(socket, "message");
    if (step === "event") for (const { sink } of member.watches.openStreams) burnInNextCall(sink, "sendInto");
    await etcd.put("secret", "secret".repeat(1000));
    await expectStall("Watch/Watch");
    socket.terminate();
  });

test("a stall in the console's relay names the relayed call", async () => {
  burnInNextCall(MaintenanceService.methods.status.request, "decode");
  await post("/console/api/v3/maintenance/status", {}, { "grpc-metadata-member": url });
  await expectStall("Maintenance/Status");
});

test("a stall outside of any call has an unknown cause", async () => {
  await etcd.put("secret", "secret");
  burn();
  await eventually(async () => assert.ok(stalls("unknown").length > 0));
  assert.deepEqual(stalls("request"), []);
});

test("every stall is counted, but only ten a minute are logged", async () => {
  const count = () => metricAt(url, 'etcd_server_stalls_total{cause="background"}');
  const earlier = await count();
  for (let i = 0; i < 11; i++) {
    withActivity({ path: "test" }, burn);
    await eventually(async () => assert.ok((await count()) > earlier + i));
  }
  assert.equal(stalls("background").length, 10 - earlier);
});
