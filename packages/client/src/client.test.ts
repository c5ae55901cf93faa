import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { afterEach, test } from "node:test";
import { GrpcServer, type Code as RpcCode, type UnaryCall } from "@etcd-ts/grpc";
import {
  AuthenticateResponseCodec,
  AuthService,
  ClusterService,
  Code,
  ERRORS,
  EtcdError,
  KVService,
  PutResponseCodec,
  RangeResponseCodec,
  WatchService,
} from "@etcd-ts/proto";
import { Client, type ClientOptions } from "./client.ts";

/** A member as a client sees it. It counts calls, and its responses can be replaced. */
class FakeMember {
  readonly calls: string[] = [];
  readonly grpc = new GrpcServer({});
  private readonly sockets = new Set<Socket>();
  private readonly listener: Server;
  token = "t1";
  respondToRange = (call: UnaryCall): void =>
    call.respond(RangeResponseCodec.encode(RangeResponseCodec.create()));

  constructor() {
    this.listener = createServer((socket) => {
      this.sockets.add(socket);
      this.grpc.accept(socket, undefined);
    });
    this.grpc.addUnary(KVService.methods.range.path, (call) => {
      this.note("range", call);
      this.respondToRange(call);
    });
    // Without this, probes would be reads, and appear among the calls.
    this.grpc.addUnary(ClusterService.methods.memberList.path, (call) => reject(call, ERRORS.noLeader));
    this.grpc.addUnary(KVService.methods.put.path, (call) => {
      this.note("put", call);
      if (tokenOf(call) === "stale") reject(call, ERRORS.invalidAuthToken);
      else if (this.isAway) reject(call, ERRORS.noLeader);
      else call.respond(PutResponseCodec.encode(PutResponseCodec.create()));
    });
    this.grpc.addUnary(AuthService.methods.authenticate.path, (call) => {
      this.note("login", call);
      const response = AuthenticateResponseCodec.create({ token: this.token });
      setImmediate(() => call.respond(AuthenticateResponseCodec.encode(response)));
    });
  }

  isAway = false;

  async listen(): Promise<string> {
    this.listener.listen(0, "127.0.0.1");
    await once(this.listener, "listening");
    return `127.0.0.1:${(this.listener.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.listener.close();
    for (const socket of this.sockets) socket.destroy();
    await this.grpc.stop(0);
  }

  private note(name: string, call: UnaryCall): void {
    this.calls.push(`${name} ${tokenOf(call) ?? "-"}`);
  }
}

function tokenOf(call: UnaryCall): string | undefined {
  return call.metadata.get("token");
}

function reject(
  call: UnaryCall,
  { code, message }: { readonly code: number; readonly message: string },
): void {
  call.fail(code as RpcCode, message); // the table's codes are gRPC's
}

const members: FakeMember[] = [];
const clients: Client[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  for (const member of members.splice(0)) await member.stop();
});

async function membersOf(count: number): Promise<readonly [readonly FakeMember[], readonly string[]]> {
  const made = Array.from({ length: count }, () => new FakeMember());
  members.push(...made);
  return [made, await Promise.all(made.map((member) => member.listen()))];
}

function clientOf(endpoints: readonly string[], options: Partial<ClientOptions> = {}): Client {
  const client = new Client({ endpoints, ...options });
  clients.push(client);
  return client;
}

const put = (client: Client) => client.unary(KVService.methods.put, {}, { timeoutMs: 10_000 });
const get = (client: Client) => client.unary(KVService.methods.range, {}, { timeoutMs: 10_000 });

test("calls fail over to the next member when one is unreachable, and stay there", async () => {
  const [[gone, here], endpoints] = await membersOf(2);
  await gone!.stop();
  const client = clientOf(endpoints);
  // Both calls find the first member gone, and neither sends the other back to it.
  await Promise.all([put(client), put(client)]);
  await put(client);
  assert.deepEqual(here!.calls, ["put -", "put -", "put -"]);
});

test("a call that no member accepts in time fails with deadline exceeded", async () => {
  const [gone, endpoints] = await membersOf(2);
  for (const member of gone) await member.stop();
  const client = clientOf(endpoints);
  for (const timeoutMs of [1, 50, 120, 400])
    await assert.rejects(
      client.unary(KVService.methods.put, {}, { timeoutMs }),
      (error) => error instanceof EtcdError && error.code === Code.DeadlineExceeded,
    );
});

test("a read fails over to a member that has a leader; a write is not retried", async () => {
  const [[away, here], endpoints] = await membersOf(2);
  away!.respondToRange = (call) => reject(call, ERRORS.noLeader);
  away!.isAway = true;
  await get(clientOf(endpoints));
  assert.deepEqual([away!.calls, here!.calls], [["range -"], ["range -"]]);
  await assert.rejects(
    put(clientOf(endpoints)),
    (error) => error instanceof EtcdError && error.row === ERRORS.noLeader,
  );
  assert.deepEqual([away!.calls, here!.calls], [["range -", "put -"], ["range -"]]);
});

test("a write fails if its member disconnects mid-call, since it may have been applied", async () => {
  const [[dying, here], endpoints] = await membersOf(2);
  dying!.respondToRange = () => void dying!.stop();
  await get(clientOf(endpoints));
  assert.deepEqual(here!.calls, ["range -"]);

  const [[other, idle], others] = await membersOf(2);
  other!.grpc.addUnary(KVService.methods.deleteRange.path, () => void other!.stop());
  await assert.rejects(clientOf(others).unary(KVService.methods.deleteRange, {}), EtcdError);
  assert.deepEqual(idle!.calls, []);
});

test("a stream opens at the first member that accepts it, and later calls go there too", async () => {
  const [[gone, here], endpoints] = await membersOf(2);
  await gone!.stop();
  here!.grpc.addStream(WatchService.methods.watch.path, (call) => ({
    onMessage: () => void call.send(Buffer.alloc(0)),
    onHalfClose: () => call.end(),
    onCancel: () => {},
    onDrain: () => {},
  }));
  const client = clientOf(endpoints);
  const stream = client.stream(WatchService.methods.watch, { timeoutMs: 10_000 });
  stream.send({ case: "progressRequest", value: {} });
  stream.end();
  let count = 0;
  for await (const _ of stream) count++;
  assert.equal(count, 1);
  await put(client);
  assert.deepEqual(here!.calls, ["put -"]);
});

test("a hanging endpoint blocks no call", async () => {
  const silent = createServer((socket) => void socket.on("error", () => {}));
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const hanging = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const [[here], endpoints] = await membersOf(1);
  const transport = { channel: { connectTimeoutMs: 3_600_000 } };
  await put(clientOf([hanging, ...endpoints], { transport }));
  assert.deepEqual(here!.calls, ["put -"]);
  silent.close();
});

test("with a single endpoint, a read is retried until there is a leader; a write is not", async () => {
  const [[member], endpoints] = await membersOf(1);
  const { respondToRange } = member!;
  member!.respondToRange = (call) =>
    member!.calls.length < 5 ? reject(call, ERRORS.noLeader) : respondToRange(call);
  await get(clientOf(endpoints));
  assert.equal(member!.calls.length, 5);
  member!.isAway = true;
  await assert.rejects(put(clientOf(endpoints)), /etcdserver: no leader/);
  assert.equal(member!.calls.length, 6);
});

test("a read tries all members round-robin, and fails after 100 attempts", async () => {
  const [all, endpoints] = await membersOf(3);
  for (const member of all) member.respondToRange = (call) => reject(call, ERRORS.noLeader);
  await assert.rejects(get(clientOf(endpoints)), /etcdserver: no leader/);
  assert.deepEqual(
    all.map(({ calls }) => calls.length),
    [34, 33, 33],
  );
});

test("a write that a learner rejects is retried at another member", async () => {
  const [[learner, voter], endpoints] = await membersOf(2);
  learner!.grpc.addUnary(KVService.methods.deleteRange.path, (call) =>
    reject(call, ERRORS.notSupportedForLearner),
  );
  voter!.grpc.addUnary(KVService.methods.deleteRange.path, (call) => call.respond(Buffer.alloc(0)));
  await clientOf(endpoints).unary(KVService.methods.deleteRange, {});
  await assert.rejects(clientOf(endpoints.slice(0, 1)).unary(KVService.methods.deleteRange, {}), /learner/);
});

test("a write is retried after REFUSED_STREAM from the only member", async () => {
  let rejected = 0;
  const server = createHttp2Server().on("stream", (stream) => {
    stream.on("error", () => {});
    if (rejected++ < 2) return stream.close(constants.NGHTTP2_REFUSED_STREAM);
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(Buffer.alloc(5));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = clientOf([`127.0.0.1:${(server.address() as AddressInfo).port}`]);
  await put(client);
  assert.equal(rejected, 3);
  client.close();
  server.close();
});

test("calls with a stale token share one login, which sends no token", async () => {
  const [[member], endpoints] = await membersOf(1);
  const client = clientOf(endpoints, { credentials: { user: "ann", password: "secret" } });
  member!.token = "stale";
  await client.logIn();
  member!.token = "fresh";
  await Promise.all([put(client), put(client)]);
  assert.deepEqual(member!.calls, ["login -", "put stale", "put stale", "login -", "put fresh", "put fresh"]);
});

test("a caller that cancels does not abort the shared login", async () => {
  const [[member], endpoints] = await membersOf(1);
  const client = clientOf(endpoints, { credentials: { user: "ann", password: "secret" } });
  const given = client.logIn({ signal: AbortSignal.abort() });
  const short = client.logIn({ timeoutMs: 0 });
  const patient = client.logIn();
  await assert.rejects(given, /context canceled/);
  await assert.rejects(short, /context deadline exceeded/);
  await patient;
  assert.deepEqual(member!.calls, ["login -"]);
});

test("a login that yields an invalid token is not retried forever", async () => {
  const [[member], endpoints] = await membersOf(1);
  const client = clientOf(endpoints, { credentials: { user: "ann", password: "secret" } });
  member!.token = "stale";
  await client.logIn();
  await assert.rejects(put(client), /invalid auth token/);
  assert.deepEqual(member!.calls, ["login -", "put stale", "login -", "put stale"]);
});

test("even writes fail over from an endpoint that accepts connections but does not speak HTTP/2", async () => {
  const responses = ["", "HTTP/1.1 400 Bad Request\r\n\r\n", "\xff".repeat(1000)];
  for (const response of responses) {
    const stranger = createServer((socket) => void socket.on("error", () => {}).write(response, "latin1"));
    await once(stranger.listen(0, "127.0.0.1"), "listening");
    const strange = `127.0.0.1:${(stranger.address() as AddressInfo).port}`;
    const [[here], endpoints] = await membersOf(1);
    const transport = { channel: { connectTimeoutMs: 200 } };
    await put(clientOf([strange, ...endpoints], { transport }));
    assert.deepEqual(here!.calls, ["put -"]);
    const alone = clientOf([strange], { transport });
    await assert.rejects(alone.unary(KVService.methods.put, {}, { timeoutMs: 50 }), EtcdError);
    stranger.close();
  }
});

async function endOf(stream: AsyncIterable<unknown>): Promise<unknown> {
  try {
    for await (const _ of stream);
    return undefined;
  } catch (error) {
    return error instanceof EtcdError ? error.code : error;
  }
}

test("an aborted stream ends at once, even if it is opened after the abort", async () => {
  const [, endpoints] = await membersOf(1);
  const stream = clientOf(endpoints).stream(WatchService.methods.watch, { signal: AbortSignal.abort() });
  assert.equal(await endOf(stream), 1);
});

test("a stream that is failing over ends when the client is closed", async () => {
  const [gone, endpoints] = await membersOf(2);
  for (const member of gone) await member.stop();
  const client = clientOf(endpoints);
  const end = endOf(client.stream(WatchService.methods.watch));
  setTimeout(() => client.close(), 50);
  assert.equal(await end, 1);
});
