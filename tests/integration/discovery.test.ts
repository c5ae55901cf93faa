/** Members that find each other through a discovery service. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startEmbedded } from "../fixtures/embedded.ts";

test("discovery forms a cluster of the registered size, and a restart does not need it", async (t) => {
  const service = await startEmbedded(t);
  const flags = { "discovery-token": "t", "discovery-endpoints": service.clientUrl };
  const join = (name: string) => startEmbedded(t, { name, flags });
  await assert.rejects(join("early"), /discovery: size key not found/);
  await service.server.client().put("/_etcd/registry/t/_config/size", "2");
  const [one, two] = await Promise.all([join("m1"), join("m2")]);
  await one.server.client().put("k", "v");
  assert.equal((await two.server.client().get("k"))?.value, "v");
  await assert.rejects(join("late"), /discovery: cluster is full/);
  await service.server.close();
  await one.server.restart();
});
