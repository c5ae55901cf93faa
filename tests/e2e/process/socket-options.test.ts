/**
 * Shared ports: if this version of Node supports them, another process can open the same port. If
 * not, the server starts with a warning.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ListenOptions } from "node:net";
import { test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
const isAble = major > 23 || (major === 23 && minor >= 1) || (major === 22 && minor >= 12);

test("--socket-reuse-port shares the port, or warns on an older Node", async () => {
  const member = await Member.create({ program: ours("etcd"), flags: ["--socket-reuse-port"] });
  try {
    member.launch();
    if (!isAble) {
      await member.logged("ready to serve client requests");
      const reason = `--socket-reuse-port needs Node 22.12 or newer: this is ${process.versions.node}`;
      assert.ok(member.log.includes(reason), member.log);
      return;
    }
    await member.logged("ready to serve client requests");
    const other = createServer();
    const options = { port: Number(new URL(member.clientUrl).port), host: "127.0.0.1", reusePort: true };
    other.listen(options as ListenOptions); // The types do not have `reusePort` yet.
    await once(other, "listening");
    other.close();
  } finally {
    await member.dispose();
  }
});
