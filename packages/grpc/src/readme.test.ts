/**
 * Runs the server and the client of the README against each other. They use a socket file, because
 * another process could take a port.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const LINES_MAX = 20;

test("the README's server responds to the README's client, in twenty lines each", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const blocks = [...readme.matchAll(/^```js\n([\s\S]*?)^```$/gm)].map(([, text]) => text!);
  assert.equal(blocks.length, 2);
  // Inside this package, so that its name resolves.
  const directory = mkdtempSync(join(fileURLToPath(new URL(".", import.meta.url)), "readme-"));
  const processes: ChildProcess[] = [];
  const run = (name: string, text: string) => {
    assert.ok(text.trimEnd().split("\n").length <= LINES_MAX, name);
    const path = join(directory, `${name}.mjs`);
    const onSocket = text
      .replace('host: "127.0.0.1", port: 8080', 'path: "socket"')
      .replace("8080", '"socket"');
    // On a busy machine, the server needs longer than a second to start.
    writeFileSync(path, onSocket.replace("timeoutMs: 1000", "timeoutMs: 300_000"));
    const started = spawn(process.execPath, [...process.execArgv, path], {
      cwd: directory,
      stdio: ["ignore", "pipe", "inherit"],
    });
    processes.push(started);
    return started;
  };
  try {
    const [server, client] = [run("server", blocks[0]!), run("client", blocks[1]!)];
    const received = (await client.stdout.setEncoding("utf8").toArray()).join("");
    assert.equal(received, "it says hello\nit repeats one\nit repeats two\nthat was all\n");
    const ended = once(server, "exit");
    server.kill("SIGTERM");
    assert.deepEqual(await ended, [0, null]);
  } finally {
    for (const started of processes) started.kill("SIGKILL");
    rmSync(directory, { recursive: true });
  }
});
