/** Real stalls of a server on this thread: a function of the member burns CPU time once. */

import assert from "node:assert/strict";
import { once } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { after, before, beforeEach, mock, test } from "node:test";
import { threadCpuMs, withActivity } from "@etcd-ts/base";
import { createClient } from "@etcd-ts/client";
import { metricAt, scratch, until } from "@etcd-ts/harness";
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

function count(cause?: string): Promise<number> {
  return metricAt(url, `etcd_server_stalls_total${cause === undefined ? "" : `{cause="${cause}"}`}`);
}

/** A stall has no certain cause if other processes take the CPU meanwhile, so it is repeated. */
function stallUntil(isDone: () => boolean | Promise<boolean>, stall: () => unknown): Promise<void> {
  return until(async () => {
    const earlier = await count();
    await stall();
    await until(async () => (await count()) > earlier);
    return isDone();
  });
}

async function expectStall(method: string, stall: () => unknown): Promise<void> {
  const line = () => stalls("request").find((it) => it.method === `/etcdserverpb.${method}`);
  await stallUntil(() => line() !== undefined, stall);
  assert.match(line()!.remote!, /^127\.0\.0\.1:\d+$/);
  assert.doesNotMatch(JSON.stringify(line()), /secret/);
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

test("a stall in a gRPC handler names its call", () =>
  expectStall("KV/Put", async () => {
    burnInNextCall(member, "hasQuotaFor");
    await etcd.put("secret", "secret");
  }));

test("a stall in applying an entry names the JSON request that proposed it", () =>
  expectStall("KV/Put", async () => {
    burnInNextCall(member.store, "putOne");
    await post("/v3/kv/put?secret", { key: KEY, value: KEY });
  }));

test("a stall in a later slice of a read names its call", () =>
  expectStall("KV/Range", async () => {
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
  }));

test("a stall in a message of a gRPC stream names the stream", () =>
  expectStall("Watch/Watch", async () => {
    burnInNextCall(member.watches, "requestProgress");
    etcd.raw.watch.watch().send({ case: "progressRequest", value: {} });
  }));

for (const step of ["message", "event"])
  test(`a stall in a WebSocket's ${step} names the watch`, (t) =>
    expectStall("Watch/Watch", async () => {
      const socket = new WebSocket(`${url}/v3/watch`);
      await once(socket, "open");
      if (step === "message") burnInNextCall(member.watches, "create");
      socket.send(JSON.stringify({ create_request: { key: KEY } }));
      await once(socket, "message");
      if (step === "event")
        for (const { sink } of member.watches.openStreams) burnInNextCall(sink, "sendInto");
      await etcd.put("secret", "secret".repeat(1000));
      t.after(() => socket.terminate());
    }));

test("a stall in the console's relay names the relayed call", () =>
  expectStall("Maintenance/Status", async () => {
    burnInNextCall(MaintenanceService.methods.status.request, "decode");
    await post("/console/api/v3/maintenance/status", {}, { "grpc-metadata-member": url });
  }));

test("a stall outside of any call has an unknown cause", async () => {
  await etcd.put("secret", "secret");
  const [unknown, request] = [await count("unknown"), await count("request")];
  await stallUntil(async () => (await count("unknown")) > unknown, burn);
  assert.equal(await count("request"), request);
});

test("every stall is counted, but only ten a minute are logged, and much longer ones", async () => {
  const earlier = await count("background");
  await stallUntil(
    async () => (await count("background")) > earlier + 10,
    () => withActivity({ path: "test" }, burn),
  );
  assert.equal(stalls("background").length, 10 - earlier);
  await stallUntil(
    () => stalls("background").some(({ method }) => method === "longer"),
    () => withActivity({ path: "longer" }, () => Array.from({ length: 4 }, burn)),
  );
});
