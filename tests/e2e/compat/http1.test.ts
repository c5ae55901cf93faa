/**
 * HTTP/1.x as clients, shell scripts and attackers use it. This server must respond to each
 * sequence of bytes like upstream.
 */

import assert from "node:assert/strict";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { CASES, DIFFERENCES, type Step } from "./http1-cases.ts";
import { normalizeHttp } from "./protojson.ts";

const AT_A_TIME = 20;
/**
 * A response counts as complete when nothing has arrived for this time. If two responses differ,
 * both requests are repeated with the next longer time, and with pauses that are longer by as much.
 */
const QUIET_MS = [500, 2000, 8000];

test("requests over HTTP/1.x get the same responses as from upstream", {
  skip: withoutUpstream("etcd"),
}, async () => {
  const members = await Promise.all(
    [ours("etcd"), upstream("etcd")].map((program) => Member.create({ program })),
  );
  try {
    await Promise.all(members.map((member) => member.start()));
    const [own, theirs] = members.map(({ clientUrl }) => Number(new URL(clientUrl).port));
    let names = Object.keys(CASES);
    for (const quietMs of QUIET_MS) names = await differing(names, own!, theirs!, quietMs);
    const differences = await Promise.all(
      names.map(async (name) => [name, await send(own!, CASES[name]!, QUIET_MS[0]!)]),
    );
    assert.deepEqual(differences, []);
  } finally {
    for (const member of members) await member.dispose();
  }
});

test("a watch over HTTP/1 delivers every event, of any size, in its own chunk", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const watch = connect(Number(new URL(member.clientUrl).port), "127.0.0.1");
    const body = '{"create_request":{"key":"YQ=="}}';
    watch.write(`POST /v3/watch HTTP/1.1\r\nHost: h\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    const chunks = chunksOf(watch);
    assert.match((await chunks.next()).value!, /"created":true.*\n$/);
    for (const size of [10, 2000, 3000, 6000, 12_000, 16_000, 50_000, 500_000, 1]) {
      const value = Buffer.alloc(size).toString("base64");
      const put = JSON.stringify({ key: "YQ==", value });
      assert.equal((await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body: put })).status, 200);
      const { result } = JSON.parse((await chunks.next()).value!);
      assert.equal(result.events[0].kv.value, value);
    }
    watch.destroy();
  } finally {
    await member.dispose();
  }
});

/** Returns the chunks of a response one by one. */
async function* chunksOf(socket: Socket): AsyncGenerator<string, undefined> {
  let text = "";
  let isBody = false;
  for await (const bytes of socket) {
    text += bytes;
    if (!isBody && text.includes("\r\n\r\n")) {
      isBody = true;
      text = text.slice(text.indexOf("\r\n\r\n") + 4);
    }
    for (
      let chunk = /^([\da-f]+)\r\n/.exec(text);
      isBody && chunk !== null;
      chunk = /^([\da-f]+)\r\n/.exec(text)
    ) {
      const end = chunk[0].length + Number.parseInt(chunk[1]!, 16);
      if (text.length < end + 2) break;
      yield text.slice(chunk[0].length, end);
      text = text.slice(end + 2);
    }
  }
  return undefined;
}

/** Returns the cases with wrong responses. */
async function differing(names: string[], own: number, theirs: number, quietMs: number): Promise<string[]> {
  const found: string[] = [];
  for (let i = 0; i < names.length; i += AT_A_TIME) {
    const verify = async (name: string) => {
      const steps = CASES[name]!;
      const [response, expected] = await Promise.all([own, theirs].map((port) => send(port, steps, quietMs)));
      const known = DIFFERENCES[name];
      const isRight =
        known === undefined
          ? masked(response!) === masked(normalizeHttp(expected!))
          : known.response.test(response!);
      if (!isRight) found.push(name);
    };
    await Promise.all(names.slice(i, i + AT_A_TIME).map(verify));
  }
  return found;
}

/**
 * Returns the received bytes, one character for each. `closed` follows if the server has closed the
 * connection.
 */
async function send(port: number, steps: readonly Step[], quietMs: number): Promise<string> {
  const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  let response = "";
  let changedAtMs = performance.now();
  let ended = "";
  socket.on("data", (bytes: Buffer) => {
    response += bytes.toString("latin1");
    changedAtMs = performance.now();
  });
  for (const event of ["end", "error"])
    socket.on(event, () => {
      ended = "closed";
    });
  for (const step of steps) {
    if (step === "end") socket.end();
    else if (typeof step === "number") await setTimeout((step * quietMs) / QUIET_MS[0]!);
    else socket.write(Buffer.from(step, "latin1"));
  }
  changedAtMs = performance.now();
  while (ended === "" && performance.now() - changedAtMs < quietMs) await setTimeout(20);
  socket.destroy();
  return response + ended;
}

/** Removes the parts that differ between responses. The order of header fields has no meaning. */
function masked(response: string): string {
  return (
    response
      .replace(/^Date: .*\r\n/gm, "")
      .replace(
        /"(cluster_id|member_id|revision|raft_term|version|mod_revision|create_revision)":"\d+"/g,
        "$1",
      )
      // Bodies that contain ids.
      .replace(/^Content-Length: \d{3}\r\n/gm, "Content-Length: three digits\r\n")
      .replace(/\r\n[\da-f]{2}\r\n/g, "\r\nchunk: two digits\r\n")
      .replace(/(?:^[\w-]+: .*\r\n)+/gm, (fields) =>
        fields
          .split(/(?<=\n)/)
          .sort()
          .join(""),
      )
  );
}
