import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { GrpcServer } from "@etcd-ts/grpc";
import { until } from "@etcd-ts/harness";
import { Channel } from "./channel.ts";

/** Each connection of the channel has one stream ID left. */
async function connect(t: TestContext) {
  const server = new GrpcServer({});
  server.addUnary("/etcdserverpb.KV/Range", (call) => call.respond(new Uint8Array()));
  const listener = createServer((socket) => server.accept(socket, Buffer.alloc(0)));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const channel = new Channel(
    [`http://127.0.0.1:${(listener.address() as AddressInfo).port}`],
    0,
    2 ** 31 - 1,
  );
  t.after(() => {
    channel.close();
    listener.close();
  });
  await until(() => channel.isReady);
  return { channel, listener, range: () => channel.stream("KV/Range") };
}

test("calls wait for the successor of a connection that has used its last stream ID", async (t) => {
  const { channel, range } = await connect(t);
  await Promise.all([range(), range(), range()]);
  assert.equal(channel.exhaustedConnections, 3);
});

test("a call fails if the successor of an exhausted connection cannot connect", async (t) => {
  const { listener, range } = await connect(t);
  listener.close();
  await range();
  await assert.rejects(range(), /no connection/);
});
