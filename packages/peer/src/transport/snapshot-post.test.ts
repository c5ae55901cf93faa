import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { Readable } from "node:stream";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import { PeerClient } from "./peer-client.ts";
import type { PostOutcome } from "./pipeline.ts";
import { postSnapshot } from "./snapshot-post.ts";

const IDLE_MS = 50;

/** Sends a database to a member that treats the request like this. */
async function postTo(onRequest: RequestListener, database: Readable): Promise<PostOutcome> {
  const server = createServer(onRequest).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new PeerClient({ tlsOptions: () => ({}), localAddress: undefined, dialTimeoutMs: 2000 });
  try {
    return await new Promise((resolve) =>
      postSnapshot(client, url, new Message(MessageType.Snap), database, resolve, IDLE_MS),
    );
  } finally {
    client.close();
    server.closeAllConnections();
    server.close();
  }
}

test("a snapshot fails if the member never responds, or stops reading the database", async () => {
  const timeout = { kind: "failed", reason: "i/o timeout" };
  const small = Readable.from([Buffer.alloc(1000)]);
  assert.deepEqual(await postTo((request) => request.resume(), small), timeout);
  const endless = new Readable({
    read() {
      this.push(Buffer.alloc(1_000_000));
    },
  });
  assert.deepEqual(await postTo(() => {}, endless), timeout);
  assert.ok(endless.destroyed);
});

test("the connection of a snapshot uses TCP keep-alive, so that a lost reset is noticed", async (t) => {
  const setKeepAlive = t.mock.method(Socket.prototype, "setKeepAlive");
  await postTo((request) => request.resume(), Readable.from([Buffer.alloc(1000)]));
  assert.deepEqual(setKeepAlive.mock.calls.at(-1)?.arguments, [true, 5000]);
});
