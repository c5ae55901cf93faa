/**
 * docs/reference/compatibility.md says that a part works only if a test sees it do its work. Here
 * is most of it.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster, etcdctl, type Member, ours, ROOT } from "@etcd-ts/harness";
import { GatewayCaller, GrpcCaller } from "../../fixtures/callers.ts";
import { METHODS } from "../../fixtures/methods.ts";
import { OWN_METRIC_FAMILIES, SERVER_METRIC_FAMILIES } from "../../fixtures/metric-families.ts";
import { ENDPOINTS, withSurface } from "./surface.ts";
import { Tour } from "./tour.ts";

test("docs/reference/compatibility.md has the tables of the code", () => {
  const document = readFileSync(join(ROOT, "docs/reference/compatibility.md"), "utf8");
  assert.equal(document, withSurface(document), "run scripts/run tests/e2e/compat/write-coverage.ts");
});

test("every RPC, gateway path, endpoint and metric works", async () => {
  const flags = [
    "--metrics=extensive",
    "--enable-pprof",
    "--log-level=debug",
    "--strict-reconfig-check=false",
  ];
  const cluster = await Cluster.create(1, { program: ours("etcd"), flags });
  const grpc = new GrpcCaller();
  try {
    await cluster.start();
    const first = cluster.members[0]!;
    const overGrpc = new Tour(grpc, first);
    const gateway = new Tour(new GatewayCaller(0), first);
    await overGrpc.run();
    await gateway.run();
    await new Tour(new GatewayCaller(1), first).leases(); // they have two paths each
    await checkEndpoints(first);
    const second = await overGrpc.join(cluster);
    const third = await gateway.join(cluster);
    await checkMetrics(cluster.members);
    const moved = await etcdctl(first, "move-leader", second.toString(16));
    assert.match(moved, /^Leadership transferred/);
    await overGrpc.remove(third);
    await gateway.remove(second);
    const pathsOf = (methods: typeof METHODS) => methods.map(({ path }) => path).sort();
    assert.deepEqual([...overGrpc.seen].sort(), pathsOf(METHODS));
    const offered = METHODS.filter(({ gatewayPaths }) => gatewayPaths.length > 0);
    assert.deepEqual([...gateway.seen].sort(), pathsOf(offered));
  } finally {
    grpc.close();
    await cluster.dispose();
  }
});

async function checkEndpoints({ clientUrl }: Member): Promise<void> {
  for (const [path, response] of Object.entries(ENDPOINTS))
    assert.match(await (await fetch(clientUrl + path)).text(), response, path);
}

/**
 * Some member must have another value than 0. Histograms have a test of their own: metrics.test.ts.
 */
async function checkMetrics(members: readonly Member[]): Promise<void> {
  const post = (path: string, body: object) =>
    fetch(members[0]!.clientUrl + path, { method: "POST", body: JSON.stringify(body) });
  const watch = await post("/v3/watch", { create_request: { key: "YQ==" } });
  await post("/v3/kv/put", { key: "YQ==" });
  let text = "";
  for (const member of members) text += await member.metrics();
  await watch.body?.cancel();
  const known = [...SERVER_METRIC_FAMILIES.map(({ family }) => family), ...OWN_METRIC_FAMILIES];
  const shown = new Set([...text.matchAll(/^# TYPE (\S+ \S+)$/gm)].map(([, family = ""]) => family));
  assert.deepEqual(
    [...shown].filter((family) => !known.includes(family)),
    [],
    "add to metric-families.ts",
  );
  const idle = SERVER_METRIC_FAMILIES.filter(({ family, untested, needsFault }) => {
    const [name, type] = family.split(" ");
    const moved = new RegExp(`^${name}(?:\\{.*\\})? [^0]`, "m");
    return type !== "histogram" && untested === undefined && !needsFault && !moved.test(text);
  });
  assert.deepEqual(idle, []);
}
