import assert from "node:assert/strict";
import { beforeEach, type TestContext, test } from "node:test";
import { SlicedSort, utf8Bytes } from "@etcd-ts/base";
import type { StreamCall, UnaryCall } from "@etcd-ts/grpc";
import {
  createAuthUserAddRequest,
  createCompactionRequest,
  createDeleteRangeRequest,
  createPermission,
  createPutRequest,
  createRangeRequest,
  decodeLeaseKeepAliveResponse,
  ERRORS,
  encodeLeaseKeepAliveRequest,
  PermissionType,
  type RaftBodies,
  type RaftCommand,
  type RaftField,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import type { LocalClient } from "../concurrency/local-client.ts";
import type { Operation } from "../concurrency/procedure.ts";
import { identify, proposeFor } from "../rpc/authorization.ts";
import { KeepAliveCall } from "../rpc/keep-alive-call.ts";
import { RangeStreamRead } from "../rpc/range-stream.ts";
import { UnaryProposal } from "../rpc/unary.ts";
import { callerWith, clientOf } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { type Identity, NOBODY } from "./permission-check.ts";
import { simpleTokenAt } from "./simple-tokens.ts";

const KEY = utf8Bytes("fruit/apple");
const OTHER = utf8Bytes("secret");
const LEASE = 7n;
const COMPACTION = createCompactionRequest({ revision: 1 });

let lone: LoneMember;

beforeEach(() => {
  lone = new LoneMember();
  lone.grant(LEASE, 5);
  done(RaftRequestField.put, createPutRequest({ key: OTHER, lease: LEASE }));
  addUser("root", "root");
  done(RaftRequestField.authRoleAdd, { name: "eater" });
  const perm = createPermission({ permType: PermissionType.READWRITE, key: KEY });
  done(RaftRequestField.authRoleGrantPermission, {
    name: "eater",
    perm,
  });
  addUser("ann", "eater");
  done(RaftRequestField.authEnable, {});
});

function done<F extends RaftField>(field: F, request: RaftBodies[F]): void {
  const proposed = lone.propose(field, request);
  lone.settle();
  assert.deepEqual(proposed, { ended: true, error: undefined });
}

function addUser(name: string, role: string): void {
  done(RaftRequestField.authUserAdd, createAuthUserAddRequest({ name }));
  done(RaftRequestField.authUserGrantRole, { user: name, role });
}

const LETTERS = "abcdefghijklmnop";

/** Returns the token. */
function logIn(name: string): string {
  const request = { name, password: "", simpleToken: LETTERS };
  done(RaftRequestField.authenticate, request);
  return simpleTokenAt(lone.member.status.appliedIndex, LETTERS);
}

/** Returns the outcome of a call: "done", or the text of the error. */
function invoke(token: string | undefined, operation: (client: LocalClient) => Operation<unknown>): string {
  const client = clientOf(lone.member, token === undefined ? {} : { token });
  let response = "none";
  operation(client)((outcome) => {
    response = outcome.ok ? "done" : outcome.error.message;
  });
  lone.settle();
  return response;
}

/** Returns the outcome of an entry in the log, whoever has checked it before. */
function proposeAs<F extends RaftField>(proposer: Identity, field: F, request: RaftBodies[F]): string {
  let response = "none";
  const end = (text: string) => {
    response = text;
  };
  const call = {
    responseBytesMax: 1e9,
    respondInto: () => end("done"),
    fail: (_: number, text: string) => end(text),
  };
  lone.member.propose(
    new UnaryProposal(call as unknown as UnaryCall, { field, request } as RaftCommand, proposer),
  );
  lone.settle();
  return response;
}

function read(token: string | undefined, key: Uint8Array): string {
  return invoke(token, (client) => client.range(createRangeRequest({ key })));
}

function remove(token: string | undefined, key: Uint8Array): string {
  return invoke(token, (client) => client.deleteRange(createDeleteRangeRequest({ key })));
}

test("a user reads and writes what a role allows, and nothing else", () => {
  const token = logIn("ann");
  assert.equal(read(token, KEY), "done");
  assert.equal(remove(token, KEY), "done");
  assert.equal(read(token, OTHER), ERRORS.permissionDenied.message);
  assert.equal(remove(token, OTHER), ERRORS.permissionDenied.message);
});

/** Gives `ann` 6000 more permissions. Returns the most that one turn of `act` has merged. */
function mostMergedInTurn(t: TestContext, act: () => void): number {
  const { auth } = lone.member;
  for (let i = 0; i < 6000; i++) {
    const role = `role${i % 60}`;
    auth.addRole(role);
    auth.grantRole("ann", role);
    auth.grantPermission(role, createPermission({ permType: PermissionType.READ, key: utf8Bytes(`k${i}`) }));
  }
  const { take } = SlicedSort.prototype;
  const { turn } = lone;
  let [merged, most] = [0, 0];
  t.mock.method(lone, "turn", () => {
    merged = 0;
    turn.call(lone);
  });
  SlicedSort.prototype.take = function () {
    most = Math.max(most, ++merged);
    return take.call(this);
  };
  t.after(() => Object.assign(SlicedSort.prototype, { take }));
  act();
  return most;
}

for (const [name, act] of Object.entries({
  "a read": (token: string) => read(token, KEY),
  "a write": (token: string) => remove(token, KEY),
  "an entry of another member": () => {
    const ann = { user: "ann", authRevision: lone.member.auth.revision };
    return proposeAs(ann, RaftRequestField.put, createPutRequest({ key: KEY }));
  },
})) {
  test(`many permissions are merged over several turns before ${name}`, (t) => {
    const most = mostMergedInTurn(t, () => assert.equal(act(logIn("ann")), "done"));
    assert.ok(most > 0 && most <= 4000, `${most} permissions in a turn`);
  });
}

test("calls complete although their user's large role changes in every turn", (t) => {
  mostMergedInTurn(t, () => {});
  const token = logIn("ann");
  const identified: string[] = [];
  identify(lone.member, callerWith({ token }), ({ user }) => identified.push(user), assert.ifError);
  clientOf(lone.member, { token }).range(createRangeRequest({ key: KEY }))(() => identified.push("read"));
  const permission = createPermission({ permType: PermissionType.READ, key: KEY });
  for (let turn = 0; turn < 100 && identified.length < 2; turn++) {
    lone.member.auth.grantPermission("eater", permission);
    lone.turn();
  }
  assert.deepEqual(identified.sort(), ["ann", "read"]);
});

test("a role with many users is deleted over several turns, and no turn shows a part of that", () => {
  const { auth } = lone.member;
  const names = Array.from({ length: 5000 }, (_, i) => `user${i}`);
  for (const name of names) {
    auth.addUser(name, KEY, false);
    auth.grantRole(name, "eater");
  }
  const deletion = lone.propose(RaftRequestField.authRoleDelete, { role: "eater" });
  const holders = () => names.filter((name) => auth.user(name)!.roles.length > 0).length;
  let turns = 0;
  for (; !deletion.ended; turns++) {
    assert.equal(holders(), names.length);
    lone.turn();
  }
  assert.deepEqual([deletion.error, holders()], [undefined, 0]);
  assert.ok(turns > 4, `${turns} turns`);
});

test("calls without a token, or with a bad one, are rejected", () => {
  assert.equal(read(undefined, KEY), ERRORS.userEmpty.message);
  assert.equal(remove(undefined, KEY), ERRORS.userEmpty.message);
  for (const token of ["", "nonsense", "abcdefghijklmnop.1"]) {
    assert.equal(read(token, KEY), ERRORS.invalidAuthToken.message, token);
    assert.equal(remove(token, KEY), ERRORS.invalidAuthToken.message, token);
  }
});

test("no member rejects at apply what members of 3.7.1 check only before proposing", () => {
  const rejections: string[] = [];
  const fail = (_code: number, text: string) => rejections.push(text);
  const compact = (token: string) => {
    const call = { ...callerWith({ token }), fail } as unknown as UnaryCall;
    proposeFor(lone.member, call, { field: RaftRequestField.compaction, request: COMPACTION });
    lone.settle();
  };
  compact(logIn("ann"));
  assert.deepEqual(rejections, [ERRORS.permissionDenied.message]);
  lone.grant(8n, 600);
  assert.equal(proposeAs(NOBODY, RaftRequestField.compaction, COMPACTION), "done");
  assert.equal(proposeAs(NOBODY, RaftRequestField.leaseRevoke, { id: 8n }), "done");
});

test("an administrator's request revokes a lease, even if auth has changed since it was proposed", () => {
  const root = { user: "root", authRevision: lone.member.auth.revision - 1 };
  const request = { id: LEASE };
  assert.equal(proposeAs(root, RaftRequestField.leaseRevoke, request), "done");
});

test("a token from an unapplied entry is awaited, up to the request timeout", () => {
  const next = lone.member.status.appliedIndex + 1;
  const responses: string[] = [];
  const readWith = (index: number) => {
    const client = clientOf(lone.member, { token: simpleTokenAt(index, LETTERS) });
    client.range(createRangeRequest({ key: KEY }))((outcome) =>
      responses.push(outcome.ok ? "done" : outcome.error.message),
    );
    lone.settle();
  };
  readWith(next);
  assert.deepEqual(responses, []);
  logIn("ann");
  lone.settle();
  assert.deepEqual(responses, ["done"]);
  readWith(99_999_999_999);
  lone.pass(lone.member.requestTimeoutMs + 100);
  assert.deepEqual(responses, ["done", ERRORS.invalidAuthToken.message]);
});

test("a keep-alive stream that waits for its token is completed in order before it ends", () => {
  for (const id of [8n, 9n]) lone.grant(id, 600);
  const received: unknown[] = [];
  const call = {
    ...callerWith({ token: simpleTokenAt(lone.member.status.appliedIndex + 1, LETTERS) }),
    pause() {},
    resume() {},
    end: () => received.push("end"),
    sendInto(size: number, write: (message: unknown, target: Buffer, at: number) => void, message: unknown) {
      const bytes = Buffer.alloc(size);
      write(message, bytes, 0);
      return received.push(decodeLeaseKeepAliveResponse(bytes).id);
    },
  } as unknown as StreamCall;
  const stream = new KeepAliveCall(lone.member, call);
  for (const id of [8n, 9n]) stream.onMessage(Buffer.from(encodeLeaseKeepAliveRequest({ id })));
  stream.onHalfClose();
  lone.settle();
  assert.deepEqual(received, []);
  logIn("ann");
  lone.settle();
  assert.deepEqual(received, [8n, 9n, "end"]);
});

test("a range that waited for a slow client is released when it has ended", () => {
  const received: string[] = [];
  const call = {
    ...callerWith({ token: logIn("root") }),
    sendInto: () => received.push("chunk") > 1,
    end: () => received.push("end"),
  } as unknown as StreamCall;
  for (let i = 0; i < 20; i++) done(RaftRequestField.put, createPutRequest({ key: utf8Bytes(`x${i}`) }));
  const request = createRangeRequest({ key: utf8Bytes("x"), rangeEnd: utf8Bytes("y") });
  const read = new RangeStreamRead(call, lone.member, request);
  read.begin();
  lone.settle();
  assert.deepEqual(received, ["chunk"]);
  read.onDrain();
  lone.settle();
  lone.loop.stop();
  assert.deepEqual(received, ["chunk", "chunk", "end"]);
});

test("a call that ended while it waited for its token is not executed", () => {
  const token = simpleTokenAt(lone.member.status.appliedIndex + 1, LETTERS);
  const call = { ...callerWith({ token }), finished: false };
  const made: string[] = [];
  const onRejected = ({ message }: Status) => made.push(message);
  identify(lone.member, call, ({ user }) => made.push(user), onRejected);
  call.finished = true;
  logIn("ann");
  lone.settle();
  assert.deepEqual(made, []);
});

test("the member itself can revoke leases, even if no user may write their keys", () => {
  lone.pass(10_000);
  assert.equal(lone.member.lessor.exists(LEASE), false);
});

test("user and role names are limited to the database's maximum key length", () => {
  const longest = "é".repeat(16_384);
  for (const name of [longest, `${longest}a`]) {
    const expected = { ended: true, error: name === longest ? undefined : ERRORS.requestTooLarge };
    const user = createAuthUserAddRequest({ name });
    const proposed = [
      lone.propose(RaftRequestField.authUserAdd, user),
      lone.propose(RaftRequestField.authRoleAdd, { name }),
    ];
    lone.pass(1000);
    assert.deepEqual(proposed, [expected, expected]);
  }
});

test("a watch continues after its permission is revoked, but new ones are rejected", () => {
  const client = clientOf(lone.member, { token: logIn("ann") });
  const watch = () => client.watch({ key: KEY });
  const open = watch();
  const root = { user: "root", authRevision: Number.MAX_SAFE_INTEGER };
  const change = <F extends RaftField>(field: F, request: RaftBodies[F]) =>
    assert.equal(proposeAs(root, field, request), "done");
  const right = { role: "eater", key: KEY, rangeEnd: new Uint8Array(0) };
  change(RaftRequestField.authRoleRevokePermission, right);
  change(RaftRequestField.put, createPutRequest({ key: KEY }));
  lone.settle();
  const received: string[] = [];
  for (const one of [open, watch()])
    one.next()((outcome) => received.push(outcome.ok ? "an event" : outcome.error.message));
  assert.deepEqual(received, ["an event", ERRORS.permissionDenied.message]);
});

test("a hashed password that is not base64 is rejected, and the old one stays", () => {
  const change = (hashedPassword: string) =>
    proposeAs(
      { user: "root", authRevision: lone.member.auth.revision },
      RaftRequestField.authUserChangePassword,
      { name: "ann", password: "", hashedPassword },
    );
  const stored = () => Buffer.from(lone.member.auth.user("ann")!.password).toString();
  assert.equal(change("YW5u"), "done");
  for (const broken of ["YW5", "YW5u=", "Y-5u", "===="]) {
    assert.equal(change(broken), ERRORS.noPasswordUser.message, broken);
    assert.equal(stored(), "ann");
  }
  assert.equal(change("YW\nE="), "done");
  assert.equal(stored(), "aa");
});
