import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { test } from "node:test";
import { ByteBudget } from "@etcd-ts/base";
import { Http1Server } from "./http1-server.ts";
import type { ServedRequest } from "./served-request.ts";

test("the idle timeout ends a connection that waits for its client, not for its handler", async (t) => {
  const requests = new Map<string, ServedRequest>();
  const server = new Http1Server({ budget: new ByteBudget(2 ** 30), idleTimeoutMs: 20 }, (request) => {
    const { method } = request.head;
    requests.set(method, request);
    // After each long turn the connection yields, so the timeout is due before the POST is read.
    const stall = () => method === "POST" && Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
    stall();
    const onData = () => (method === "PUT" ? request.pauseBody() : stall());
    request.receiveBody({ onData, onEnd() {}, onBroken() {} });
  });
  const listener = createServer({ pauseOnConnect: true }).listen(0, "127.0.0.1");
  await once(listener, "listening");
  t.after(() => {
    server.closeAll();
    listener.close();
  });
  /** The server gets the bytes with the socket, so they cannot be late. */
  const open = async (method: string, length: number) => {
    const client = connect((listener.address() as AddressInfo).port, "127.0.0.1").resume();
    const closed = once(client, "close");
    const [socket] = await once(listener, "connection");
    server.accept(
      socket,
      Buffer.from(`${method} / HTTP/1.1\r\nHost: h\r\nContent-Length: ${length}\r\n\r\nx`),
    );
    return { closed };
  };
  const complete = await open("POST", 1);
  const paused = await open("PUT", 2);
  for (let i = 0; i < 3; i++) await (await open("PATCH", 2)).closed;
  assert.deepEqual([requests.get("POST")!.gone, requests.get("PUT")!.gone], [false, false]);

  requests.get("POST")!.respond(204, [], "");
  requests.get("PUT")!.resumeBody();
  await Promise.all([complete.closed, paused.closed]);
});
