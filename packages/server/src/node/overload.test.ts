/** Heavy clients wait for their share, and others do not wait for them. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ByteBudget, utf8Bytes } from "@etcd-ts/base";
import { LocalStreamCall, LocalUnaryCall, type UnaryCall } from "@etcd-ts/grpc";
import {
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  ERRORS,
  KVService,
  type Method,
  RaftRequestField,
} from "@etcd-ts/proto";
import { internalRouter } from "../concurrency/local-client.ts";
import { READ_PAUSE_MS, WRITE_BYTES_IN_FLIGHT } from "../limits.ts";
import { callerWith } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";

const MIB = 1024 * 1024;
const { range, rangeStream, txn, put } = KVService.methods;
const ALL = createRangeRequest({ key: utf8Bytes("k"), rangeEnd: utf8Bytes("l") });
const ONE = createPutRequest({ key: utf8Bytes("one") });
const KEYS = 120;

function start(budgetBytes: number) {
  const budget = new ByteBudget(budgetBytes);
  return { budget, lone: new LoneMember({ clientMemory: budget }) };
}

/** A connection whose responses stay in memory until the test reads them. */
class Connection {
  isCutOff = false;
  /** "ok" or the error of each call, in the order of the responses. */
  readonly outcomes: string[] = [];
  readonly messages: Buffer[] = [];
  queuedBytes = 0;
  private stream: LocalStreamCall | undefined;
  private readonly account;
  private readonly origin;
  private readonly router;

  constructor({ lone, budget }: ReturnType<typeof start>) {
    this.account = budget.open(() => (this.isCutOff = true));
    const hold = (bytes: number) => (bytes < 0 ? this.account.release(-bytes) : this.account.hold(bytes));
    this.origin = { ...callerWith(), hold };
    this.router = internalRouter(lone.member);
  }

  call<Request>(method: Method<Request>, request: Request): LocalUnaryCall {
    const call = new LocalUnaryCall(this.router, method.path, this.origin, ({ error, message }) => {
      this.outcomes.push(error?.message ?? "ok");
      for (const part of message ?? []) this.queue(part.length);
    });
    call.start(Buffer.from(method.request.encode(request)));
    return call;
  }

  streamAll(): void {
    const queued = () => this.queuedBytes;
    this.stream = new LocalStreamCall(this.router, rangeStream.path, this.origin, {
      onMessage: (message) => {
        this.messages.push(message);
        this.queue(message.length);
      },
      onEndOfCall: ({ message }) => this.outcomes.push(message || "ok"),
      onReady() {},
      get queuedBytes() {
        return queued();
      },
    });
    this.stream.deliver(Buffer.from(rangeStream.request.encode(ALL)));
  }

  read(bytesMax = this.queuedBytes): void {
    const bytes = Math.min(bytesMax, this.queuedBytes);
    this.account.release(bytes);
    this.account.countRead(bytes);
    this.queuedBytes -= bytes;
    this.account.setUnread(this.queuedBytes);
    this.stream?.onDrain();
  }

  queue(bytes: number): void {
    this.queuedBytes += bytes;
    this.account.setUnread(this.queuedBytes);
    this.account.hold(bytes);
  }
}

describe("large reads", () => {
  /** Two responses do not fit into the budget. */
  function filled(connections: number, budgetBytes = 22 * MIB) {
    const world = start(budgetBytes);
    const value = new Uint8Array(100_000);
    for (let i = 0; i < KEYS; i++)
      world.lone.propose(RaftRequestField.put, createPutRequest({ key: utf8Bytes(`k${i}`), value }));
    world.lone.settle();
    return { ...world, clients: Array.from({ length: connections }, () => new Connection(world)) };
  }

  const kinds: Record<string, (client: Connection) => void> = {
    ranges: (client) => client.call(range, ALL),
    "read-only txns": (client) =>
      client.call(txn, createTxnRequest({ success: [{ case: "requestRange", value: ALL }] })),
    "range streams": (client) => client.streamAll(),
  };
  for (const [kind, begin] of Object.entries(kinds)) {
    it(`${kind} that do not fit into memory together all complete`, () => {
      const { lone, budget, clients } = filled(12);
      for (const client of clients) begin(client);
      for (let round = 0; round < 200; round++) {
        lone.settle();
        clients[round % clients.length]!.read();
      }
      assert.equal(budget.cutOffs, 0);
      for (const { outcomes, messages } of clients) {
        assert.deepEqual(outcomes, ["ok"]);
        const keys = messages.flatMap((bytes) => rangeStream.response.decode(bytes).rangeResponse!.kvs);
        if (messages.length > 0) assert.equal(keys.length, KEYS);
      }
    });
  }

  it("a short range is served while large ones wait", () => {
    const { lone, clients } = filled(4);
    for (const client of clients.slice(1)) client.call(range, ALL);
    lone.settle();
    clients[0]!.call(range, { ...ALL, limit: 5 });
    assert.deepEqual(clients[0]!.outcomes, ["ok"]);
    assert.equal(clients.flatMap(({ outcomes }) => outcomes).length, 2);
  });

  it("an anonymous read that has waited is denied if auth was enabled meanwhile", () => {
    const { lone, clients } = filled(2);
    for (const client of clients) {
      client.call(range, ALL);
      lone.settle();
    }
    const { auth } = lone.member;
    auth.addUser("root", new Uint8Array(0), true);
    auth.grantRole("root", "root");
    auth.enable();
    clients[0]!.read();
    lone.settle();
    assert.deepEqual(clients[1]!.outcomes, [ERRORS.userEmpty.message]);
  });

  it("clients that never read delay a read by one pause each", () => {
    const { lone, clients } = filled(3);
    for (const client of clients) {
      client.call(range, ALL);
      lone.settle();
    }
    lone.pass(READ_PAUSE_MS - 200);
    assert.deepEqual(clients[1]!.outcomes, []);
    lone.pass(READ_PAUSE_MS + 500);
    assert.deepEqual(clients[2]!.outcomes, ["ok"]);
    assert.deepEqual(
      clients.map(({ isCutOff }) => isCutOff),
      [true, true, false],
    );
  });

  it("a read waits for a slow client that keeps reading", () => {
    const { lone, budget, clients } = filled(2);
    for (const client of clients) {
      client.call(range, ALL);
      lone.settle();
    }
    for (let second = 0; second < 24; second++) {
      clients[0]!.read(500_000);
      lone.pass(1000);
    }
    assert.equal(budget.cutOffs, 0);
    assert.deepEqual(clients[1]!.outcomes, ["ok"]);
  });

  it("a client that reads a little before each pause ends loses its response", () => {
    const { lone, clients } = filled(2, 128 * MIB);
    clients[0]!.queue(109 * MIB);
    clients[1]!.call(range, ALL);
    lone.settle();
    for (let i = 0; i < 2; i++) {
      lone.pass(READ_PAUSE_MS - 200);
      clients[0]!.read(3_000_000);
    }
    assert.deepEqual(clients[1]!.outcomes, ["ok"]);
    assert.equal(clients[0]!.isCutOff, true);
  });

  it("a read that alone exceeds its share of the memory drops no responses", () => {
    const { lone, budget, clients } = filled(2, 14 * MIB);
    clients[0]!.queue(300_000);
    clients[1]!.call(range, ALL);
    lone.pass(4 * READ_PAUSE_MS);
    assert.deepEqual(clients[1]!.outcomes, ["ok"]);
    assert.equal(budget.cutOffs, 0);
  });

  it("a read completes beside a stream whose queue is read and refilled", () => {
    const { lone, budget, clients } = filled(2);
    clients[0]!.queue(8 * MIB);
    clients[1]!.call(range, ALL);
    for (let second = 0; second < 15; second++) {
      clients[0]!.read(MIB);
      clients[0]!.queue(MIB);
      lone.pass(1000);
    }
    assert.deepEqual(clients[1]!.outcomes, ["ok"]);
    assert.equal(budget.cutOffs, 0);
  });

  it("only reads are marked as repeatable", () => {
    const client = filled(1).clients[0]!;
    const calls: UnaryCall[] = [
      client.call(range, ALL),
      client.call(txn, createTxnRequest({ success: [{ case: "requestRange", value: ALL }] })),
      client.call(txn, createTxnRequest({ success: [{ case: "requestPut", value: ONE }] })),
    ];
    assert.deepEqual(
      calls.map(({ isRepeatable }) => isRepeatable === true),
      [true, true, false],
    );
  });

  it("canceled reads give up their place and their memory", () => {
    const { lone, budget, clients } = filled(4);
    const calls = clients.map((client) => {
      const call = client.call(range, ALL);
      lone.settle();
      return call;
    });
    calls[1]!.cancel();
    calls[2]!.cancel();
    clients[0]!.read();
    lone.settle();
    assert.deepEqual(clients[3]!.outcomes, ["ok"]);
    assert.equal(budget.heldBytes, clients[3]!.queuedBytes);
  });
});

describe("a flood of writes", () => {
  const putOf = (bytes: number) => createPutRequest({ key: utf8Bytes("k"), value: new Uint8Array(bytes) });

  for (const [bytes, count] of [
    [65_536, 200],
    [1, 10_000],
  ] as const) {
    it(`of ${bytes} bytes each is overtaken by another connection and by the member`, () => {
      const world = start(64 * MIB);
      const { lone } = world;
      const [heavy, quiet] = [new Connection(world), new Connection(world)];
      for (let i = 0; i < count; i++) heavy.call(put, putOf(bytes));
      lone.turn();
      quiet.call(put, ONE);
      const own = lone.propose(RaftRequestField.put, ONE);
      while (quiet.outcomes.length === 0 || !own.ended) lone.turn();
      assert.ok(heavy.outcomes.length * (bytes + 1024) < 1.1 * WRITE_BYTES_IN_FLIGHT);
      lone.settle();
      assert.deepEqual(heavy.outcomes, Array(count).fill("ok"));
    });
  }

  it("loses its newest writes to another connection when the queue is full", () => {
    const world = start(MIB);
    const [heavy, quiet] = [new Connection(world), new Connection(world)];
    const calls = Array.from({ length: 8 }, () => heavy.call(put, putOf(100_000)));
    heavy.call(put, ONE);
    quiet.call(put, ONE);
    assert.deepEqual(heavy.outcomes, Array(2).fill(ERRORS.tooManyRequests.message));
    assert.equal(
      calls.findIndex(({ finished }) => finished),
      7,
    );
    world.lone.settle();
    assert.deepEqual(quiet.outcomes, ["ok"]);
    assert.equal(world.lone.member.store.currentRevision, 1 + 7 + 1);
  });
});
