import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { checkExistingData, checkPorts, createMembers, startScript } from "./layout.ts";

test("a cluster does not start on ports that are in use", async (t) => {
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const message = await checkPorts((await createMembers(1, port, "x")).members);
  assert.ok(message?.startsWith(`127.0.0.1:${port} is in use`), message);
});

test("a cluster does not start on the data of a cluster with other addresses", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "cluster-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const first = async (count: number, port: number) =>
    (await createMembers(count, port, directory)).members[0]!;
  const member = await first(3, 2379);
  assert.equal(checkExistingData(member), undefined);
  writeFileSync(join(directory, "m1.sh"), startScript(member));
  assert.equal(checkExistingData(member), undefined);
  assert.match(checkExistingData(await first(3, 3379))!, /other ports/);
  assert.match(checkExistingData(await first(2, 2379))!, /another number of members/);
});
