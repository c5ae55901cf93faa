/**
 * What scripts, browsers and developers use over HTTP on a running member: profiles, origins,
 * WebSockets and text output. Also a stop under load.
 */
import assert from "node:assert/strict";
import { on, once } from "node:events";
import { test } from "node:test";
import { type Member, withStartedMember } from "@etcd-ts/harness";
import { services } from "@etcd-ts/proto";
import { WebSocket } from "ws";

test("profiles use V8's formats, omit memory contents, and need --enable-pprof", async () => {
  await withStartedMember({ flags: ["--enable-pprof"] }, async ({ clientUrl }) => {
    const get = (path: string) => fetch(`${clientUrl}/debug/pprof/${path}`);
    const index = await (await get("")).text();
    for (const name of ["profile", "heap", "allocs", "trace", "cmdline"])
      assert.ok(index.includes(name), name);
    const profile = (await (await get("profile?seconds=1")).json()) as {
      nodes: unknown[];
      samples: unknown[];
    };
    assert.ok(profile.nodes.length > 0 && profile.samples.length > 0);
    for (const name of ["heap", "allocs"]) {
      const heap = (await (await get(name)).json()) as { head: object };
      assert.deepEqual(Object.keys(heap).sort(), ["head", "samples"]);
      assert.deepEqual(Object.keys(heap.head).sort(), ["callFrame", "children", "id", "selfSize"]);
    }
    assert.match(await (await get("cmdline")).text(), /etcd/);
    assert.equal((await get("nothing")).status, 404);
  });
  await withStartedMember({}, async ({ clientUrl }) => {
    assert.equal((await fetch(`${clientUrl}/debug/pprof/`)).status, 404);
  });
});

test("CORS allows any origin by default, and otherwise only the listed ones", async () => {
  const send = async ({ clientUrl }: Member, origin: string) => {
    const response = await fetch(`${clientUrl}/version`, { headers: { Origin: origin } });
    return response.headers.get("access-control-allow-origin");
  };
  await withStartedMember({}, async (member) => {
    assert.equal(await send(member, "http://a.example:1"), "*");
    const preflight = await fetch(`${member.clientUrl}/v3/kv/put`, { method: "OPTIONS" });
    assert.deepEqual([preflight.status, await preflight.text()], [200, ""]);
    assert.equal(preflight.headers.get("access-control-allow-methods"), "POST, GET, OPTIONS, PUT, DELETE");
  });
  await withStartedMember({ flags: ["--cors=http://a.example:1"] }, async (member) => {
    assert.equal(await send(member, "http://a.example:1"), "http://a.example:1");
    assert.equal(await send(member, "http://b.example:1"), null);
  });
});

test("the gateway's text mode works from put to watch", async () => {
  await withStartedMember({}, async ({ clientUrl }) => {
    const post = async (path: string, body: object, init: RequestInit = {}) =>
      (await fetch(clientUrl + path, { method: "POST", body: JSON.stringify(body), ...init })).json();
    await post("/v3/kv/put?encoding=utf8", { key: "grüße", value: "世界" });
    const headers = { "etcd-encoding": "utf8" };
    const text = (await post("/v3/kv/range", { key: "grüße" }, { headers })) as { kvs: { value: string }[] };
    assert.equal(text.kvs[0]?.value, "世界");
    const key = Buffer.from("grüße").toString("base64");
    const plain = (await post("/v3/kv/range", { key })) as { kvs: { value: string }[] };
    assert.equal(plain.kvs[0]?.value, Buffer.from("世界").toString("base64"));
    const socket = new WebSocket(`${clientUrl.replace("http", "ws")}/v3/watch?encoding=utf8`);
    await once(socket, "open");
    // Both messages can come in one chunk, so one listener has to take both.
    const messages = on(socket, "message");
    const nextMessage = async () => String(((await messages.next()).value as [Buffer])[0]);
    socket.send('{"create_request":{"key":"grüße","start_revision":"1"}}');
    assert.match(await nextMessage(), /"created":true/);
    assert.match(await nextMessage(), /"key":"grüße".*"value":"世界"/);
    socket.close();
    await once(socket, "close");
  });
});

test("every gateway path accepts a WebSocket", async () => {
  await withStartedMember({}, async ({ clientUrl }) => {
    const paths = services.flatMap(({ methods }) =>
      Object.values(methods).flatMap(({ gatewayPaths }) => [...gatewayPaths]),
    );
    assert.equal(paths.length, 51);
    for (const path of paths) {
      const socket = new WebSocket(clientUrl.replace("http", "ws") + path);
      await once(socket, "open");
      socket.terminate();
    }
  });
});

for (const signal of ["SIGTERM", "SIGINT"] as const)
  test(`${signal} under load keeps acknowledged writes, and open streams do not delay the stop`, async () => {
    await withStartedMember({}, async (member) => {
      const { clientUrl } = member;
      const watch = new WebSocket(`${clientUrl.replace("http", "ws")}/v3/watch`);
      watch.on("error", () => undefined);
      await once(watch, "open");
      watch.send('{"create_request":{"key":"AA==","range_end":"AA=="}}');
      await once(watch, "message");
      let acknowledged = 0;
      const writer = async (): Promise<void> => {
        for (let i = 0; ; i++) {
          const body = JSON.stringify({ key: `k${i}`, value: "v" });
          const response = await fetch(`${clientUrl}/v3/kv/put?encoding=utf8`, {
            method: "POST",
            body,
          }).catch(() => undefined);
          if (response?.status !== 200) return;
          await response.text();
          acknowledged = i + 1;
          if (i === 20) process.kill(member.pid, signal);
        }
      };
      const writing = writer();
      assert.deepEqual(await member.ended(), { code: null, signal });
      await writing;
      assert.ok(acknowledged > 20);
      const last = JSON.parse(member.log.trimEnd().split("\n").at(-1)!) as { msg: string };
      assert.equal(last.msg, "closed etcd server");
      await member.start();
      const body = JSON.stringify({ key: `k${acknowledged - 1}` });
      const found = await fetch(`${clientUrl}/v3/kv/range?encoding=utf8`, { method: "POST", body });
      assert.match(await found.text(), /"count":"1"/);
    });
  });
