/** The rule for leaving a member, over real connections to one name. */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { GrpcServer, type UnaryCall } from "@etcd-ts/grpc";
import {
  AuthService,
  ClusterService,
  Code,
  createRangeResponse,
  createResponseHeader,
  createWatchResponse,
  ERRORS,
  KVService,
  WatchService,
} from "@etcd-ts/proto";
import { Client } from "../client.ts";
import { createClient } from "../connect.ts";
import { noop } from "../runtime/timers.ts";
import { ResumableWatch } from "../watch/resumable-watch.ts";
import type { Credentials } from "./credentials.ts";

const { authenticate } = AuthService.methods;
const { memberList } = ClusterService.methods;
const { range, put } = KVService.methods;
const { watch } = WatchService.methods;
const header = createResponseHeader({ revision: 10, raftTerm: 2 });
const key = Uint8Array.of(1);

type State = "healthy" | "stalled" | "leaderless";

/** Emits "probe" and "watch". */
class ScriptedMember extends EventEmitter {
  readonly server: GrpcServer;
  watches = 0;
  puts = 0;
  logins = 0;
  /** Calls with this token wait, as at an upstream member that has not reached its index. */
  futureToken = "none";

  constructor(state: State, maxConcurrentStreams = 100) {
    super();
    this.server = new GrpcServer({ maxConcurrentStreams });
    const respond = (call: UnaryCall, response: Uint8Array) => {
      if (call.metadata.get("token") === this.futureToken) return;
      if (state === "healthy") call.respond(response);
      if (state === "leaderless") call.fail(ERRORS.noLeader.code, ERRORS.noLeader.message);
    };
    this.server.addUnary(memberList.path, (call) => {
      this.emit("probe");
      respond(call, memberList.response.encode({ header, members: [] }));
    });
    this.server.addUnary(range.path, (call) =>
      respond(call, range.response.encode(createRangeResponse({ header }))),
    );
    this.server.addUnary(authenticate.path, (call) =>
      call.respond(authenticate.response.encode({ header, token: `token.${++this.logins}` })),
    );
    this.server.addUnary(put.path, () => void this.puts++);
    this.server.addStream(watch.path, (call) => ({
      onMessage: () => {
        this.watches++;
        call.send(watch.response.encode(createWatchResponse({ created: true, header })));
        this.emit("watch");
      },
      onHalfClose: noop,
      onCancel: noop,
      onDrain: noop,
    }));
  }
}

/** A load balancer that gives its connections to `members` in turn. */
async function balance(t: TestContext, members: readonly ScriptedMember[], credentials?: Credentials) {
  const counts = { connections: 0 };
  const listener = createServer((socket) =>
    members[counts.connections++ % members.length]!.server.accept(socket, Buffer.alloc(0)),
  );
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const endpoints = [`127.0.0.1:${(listener.address() as AddressInfo).port}`];
  const client = new Client({ endpoints, credentials, requireLeader: true, probeIntervalMs: 200 });
  t.after(() => {
    client.close();
    listener.close();
  });
  const startWatch = () => void new ResumableWatch(client, { key }).responses().next().catch(noop);
  return { client, counts, startWatch };
}

for (const state of ["stalled", "leaderless"] as const) {
  test(`a read leaves a ${state} member behind a balancer that first chooses it again`, async (t) => {
    const sick = new ScriptedMember(state);
    const { client } = await balance(t, [sick, sick, new ScriptedMember("healthy")]);
    assert.deepEqual((await client.unary(range, { key })).header, header);
  });

  test(`a watch stays, and new connections become rare, while all members are ${state}`, async (t) => {
    const [first, other] = [new ScriptedMember(state), new ScriptedMember(state)];
    const { counts, startWatch } = await balance(t, [first, ...Array(100).fill(other)]);
    startWatch();
    for (let i = 0; i < 10; i++) await once(first, "probe");
    assert.deepEqual([first.watches, other.watches], [1, 0]);
    assert.ok(counts.connections <= 11, `${counts.connections} connections`);
  });
}

test("a client replaces a token that members wait for, but not because they are stalled", async (t) => {
  const [restored, stalled] = [new ScriptedMember("healthy"), new ScriptedMember("stalled")];
  restored.futureToken = "token.1";
  const credentials = { user: "ann", password: "secret" };
  const { client } = await balance(t, [restored], credentials);
  const read = () => client.unary(range, { key }, { timeoutMs: 200 }).catch(noop);
  while (!t.signal.aborted && !(await read()));
  (await balance(t, [stalled], credentials)).startWatch();
  for (let i = 0; i < 15; i++) await once(stalled, "probe");
  assert.equal(stalled.logins, 1);
});

test("an error keeps its code behind a proxy that reports it as Unknown", async (t) => {
  const member = new ScriptedMember("healthy");
  const { deleteRange } = KVService.methods;
  member.server.addUnary(deleteRange.path, (call) => call.fail(Code.Unknown, ERRORS.leaderChanged.message));
  const { client } = await balance(t, [member]);
  await assert.rejects(client.unary(deleteRange, { key }), { code: Code.Unavailable, outcome: "unknown" });
});

test("a watch leaves a stalled member behind a balancer, and a write is not sent again", async (t) => {
  const [sick, healthy] = [new ScriptedMember("stalled"), new ScriptedMember("healthy")];
  const { client, startWatch } = await balance(t, [sick, healthy]);
  client.unary(put, { key }).catch(noop);
  startWatch();
  await once(healthy, "watch");
  await client.unary(range, { key });
  assert.deepEqual([sick.puts, healthy.puts], [1, 0]);
});

test("watches beyond a member's stream limit start, and leave room for calls", async (t) => {
  const member = new ScriptedMember("healthy", 10);
  const { client } = await balance(t, [member]);
  const created = async () => {
    for (;;) {
      const stream = client.stream(watch);
      stream.send({ case: "createRequest", value: { key } });
      if (await stream[Symbol.asyncIterator]().next().catch(noop)) return;
    }
  };
  await Promise.all(Array.from({ length: 25 }, created));
  await client.unary(range, { key });
});

test("a connection error names every endpoint and its cause", async (t) => {
  const closing = createServer((socket) => socket.resume().end());
  await once(closing.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(closing.address() as AddressInfo).port}`;
  const etcd = createClient({
    endpoints: ["127.0.0.1:1", endpoint],
    keepEndpointOrder: true,
    timeoutMs: 1000,
  });
  t.after(() => etcd.close().then(() => closing.close()));
  await assert.rejects(etcd.get("k"), {
    reason: "unreachable",
    outcome: "not-applied",
    message:
      "cannot connect to http://127.0.0.1:1 (dial tcp 127.0.0.1:1: connect: connection refused), " +
      `${endpoint} (the server closed the connection: EOF; if it expects TLS, use https:// or the option tls)`,
  });
});

test("a port that speaks only HTTP/1.1 is not taken for one that expects TLS", async (t) => {
  const peer = createServer((socket) => socket.resume().end("HTTP/1.1 404 Not Found\r\n\r\n"));
  await once(peer.listen(0, "127.0.0.1"), "listening");
  const etcd = createClient({
    endpoints: `127.0.0.1:${(peer.address() as AddressInfo).port}`,
    timeoutMs: 1000,
  });
  t.after(() => etcd.close().then(() => peer.close()));
  await assert.rejects(etcd.get("k"), /\(it responds with HTTP\/1\.1, not gRPC; is it the peer port\?\)$/);
});

test("an endpoint with a password is rejected without showing it", () => {
  for (const endpoints of ["https://ann:secret@host:2379", "ann:secret@host:2379"])
    assert.throws(() => createClient({ endpoints }), /^(?!.*secret).*use the option credentials/);
});
