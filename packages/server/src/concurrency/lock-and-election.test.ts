import assert from "node:assert/strict";
import { beforeEach, describe, test } from "node:test";
import { keyBytes, keyString, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createCampaignRequest,
  createDeleteRangeRequest,
  createLeaderRequest,
  createLockRequest,
  createProclaimRequest,
  createRangeRequest,
  createResignRequest,
  createUnlockRequest,
  decodeKeyValue,
  ERRORS,
  type LeaderResponse,
  type RangeResponse,
} from "@etcd-ts/proto";
import { clientOf } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { campaign, currentLeader, observe, proclaim, resign } from "./election.ts";
import type { LocalClient } from "./local-client.ts";
import { lock, unlock } from "./lock.ts";
import { type Outcome, type Procedure, Running, result } from "./procedure.ts";

const [FIRST, SECOND, THIRD] = [0xan, 0xbn, 0xcn] as const;

let lone: LoneMember;
let client: LocalClient;

beforeEach(() => {
  lone = new LoneMember();
  client = clientOf(lone.member);
  for (const id of [FIRST, SECOND, THIRD]) lone.grant(id, 600);
});

/** A call that may have to wait. */
class Call<T> {
  outcome: Outcome<T> | undefined;
  readonly running: Running<T>;

  constructor(procedure: Procedure<T>) {
    this.running = new Running(procedure, lone.member, (outcome) => {
      this.outcome = outcome;
    });
  }

  get isWaiting(): boolean {
    return this.outcome === undefined;
  }

  get error(): string | undefined {
    return this.outcome?.ok === false ? this.outcome.error.message : undefined;
  }
}

function begin<T>(procedure: Procedure<T>): Call<T> {
  const call = new Call(procedure);
  lone.settle();
  return call;
}

function ended<T>(procedure: Procedure<T>): T {
  const { outcome } = begin(procedure);
  assert.ok(outcome?.ok === true, "the call is served");
  return outcome.value;
}

const lockWith = (lease: bigint) => lock(client, createLockRequest({ name: keyBytes("l"), lease }));
const unlockKey = (key: string) => unlock(client, createUnlockRequest({ key: keyBytes(key) }));

function keysUnder(prefix: string): string[] {
  const range = createRangeRequest({ key: keyBytes(prefix), rangeEnd: keyBytes(`${prefix}\xff`) });
  const read = function* (): Procedure<RangeResponse> {
    return yield* result(client.range(range));
  };
  return ended(read()).kvs.map((kv) => keyString(decodeKeyValue(kv).key));
}

describe("a lock", () => {
  test("a lock is granted in FIFO order", () => {
    const calls = [FIRST, SECOND, THIRD].map((lease) => begin(lockWith(lease)));
    const held = () => calls.map(({ outcome }) => outcome?.ok);
    assert.deepEqual(held(), [true, undefined, undefined]);
    ended(unlockKey("l/a"));
    assert.deepEqual(held(), [true, true, undefined]);
    ended(unlockKey("l/b"));
    assert.deepEqual(held(), [true, true, true]);
    assert.deepEqual(keysUnder("l/"), ["l/c"]);
  });

  test("a lock is reentrant for the same lease", () => {
    const first = ended(lockWith(FIRST));
    assert.deepEqual(ended(lockWith(FIRST)).key, first.key);
  });

  test("a lock drops a cancelled waiter, and the next one keeps waiting", () => {
    ended(lockWith(FIRST));
    const second = begin(lockWith(SECOND));
    const third = begin(lockWith(THIRD));
    second.running.cancel();
    lone.settle();
    assert.deepEqual(keysUnder("l/"), ["l/a", "l/c"]);
    assert.ok(third.isWaiting);
    ended(unlockKey("l/a"));
    assert.equal(third.outcome?.ok, true);
    assert.ok(second.isWaiting);
  });

  test("a lock call that is cancelled before it has joined the queue leaves no key", () => {
    const call = new Call(lockWith(FIRST));
    call.running.cancel();
    lone.settle();
    assert.deepEqual(keysUnder("l/"), []);
  });

  test("a lock stays with its holder when a second call with the same lease is cancelled at once", () => {
    ended(lockWith(FIRST));
    const again = new Call(lockWith(FIRST));
    again.running.cancel();
    lone.settle();
    assert.deepEqual(keysUnder("l/"), ["l/a"]);
  });

  test("a lock is not acquired by a waiter whose key was deleted", () => {
    ended(lockWith(FIRST));
    const second = begin(lockWith(SECOND));
    ended(unlockKey("l/b"));
    assert.ok(second.isWaiting);
    ended(unlockKey("l/a"));
    assert.equal(second.error, ERRORS.sessionExpired.message);
  });

  test("a lock is not acquired through a key that was deleted and created again behind another waiter", () => {
    ended(lockWith(FIRST));
    const [second, third] = [begin(lockWith(SECOND)), begin(lockWith(THIRD))];
    ended(unlockKey("l/b"));
    const again = begin(lockWith(SECOND));
    ended(unlockKey("l/a"));
    assert.deepEqual(
      [second.error, third.outcome?.ok, again.isWaiting],
      [ERRORS.sessionExpired.message, true, true],
    );
  });

  test("a lock passes to the next waiter when its holder's lease ends", () => {
    lone.grant(1n, 5);
    ended(lockWith(1n));
    const second = begin(lockWith(SECOND));
    lone.pass(4900);
    assert.ok(second.isWaiting);
    lone.pass(400);
    assert.equal(second.outcome?.ok, true);
  });

  test("a lock gets a lease of one minute if the request names none", () => {
    const { key } = ended(lockWith(0n));
    lone.pass(59_900);
    assert.deepEqual(keysUnder("l/"), [keyString(key)]);
    lone.pass(400);
    assert.deepEqual(keysUnder("l/"), []);
  });

  test("a failed lock call reports the underlying error", () => {
    assert.equal(begin(lockWith(99n)).error, ERRORS.leaseNotFound.message);
    assert.equal(begin(unlockKey("")).error, ERRORS.emptyKey.message);
  });
});

describe("an election", () => {
  const name = keyBytes("e");
  const candidate = (lease: bigint, value: string) =>
    campaign(client, createCampaignRequest({ name, lease, value: utf8Bytes(value) }));

  test("an election is won by the first candidate, then in FIFO order", () => {
    const first = ended(candidate(FIRST, "one"));
    const second = begin(candidate(SECOND, "two"));
    const third = begin(candidate(THIRD, "three"));
    assert.deepEqual([second.outcome, third.outcome], [undefined, undefined]);
    ended(resign(client, createResignRequest({ leader: first.leader })));
    assert.equal(second.outcome?.ok, true);
    assert.ok(third.isWaiting);
    const { kv } = ended(currentLeader(client, createLeaderRequest({ name })));
    assert.equal(utf8String(decodeKeyValue(kv!).value), "two");
  });

  test("an election is not won by a candidate whose lease ended while it waited", () => {
    const { leader } = ended(candidate(FIRST, "one"));
    lone.grant(1n, 5);
    const expired = begin(candidate(1n, "two"));
    const third = begin(candidate(THIRD, "three"));
    lone.pass(6000);
    ended(resign(client, createResignRequest({ leader })));
    assert.deepEqual([expired.error, third.outcome?.ok], [ERRORS.electionNotLeader.message, true]);
  });

  test("an election lets only the leader proclaim", () => {
    const { leader } = ended(candidate(FIRST, "one"));
    ended(proclaim(client, createProclaimRequest({ leader, value: utf8Bytes("more") })));
    ended(resign(client, createResignRequest({ leader })));
    const late = begin(proclaim(client, createProclaimRequest({ leader, value: utf8Bytes("late") })));
    assert.equal(late.error, ERRORS.electionNotLeader.message);
    assert.equal(begin(proclaim(client, createProclaimRequest())).error, ERRORS.leaderFieldMissing.message);
  });

  test("a candidate that cancels leaves the election", () => {
    ended(candidate(FIRST, "one"));
    const second = begin(candidate(SECOND, "two"));
    second.running.cancel();
    lone.settle();
    assert.deepEqual(keysUnder("e/"), ["e/a"]);
  });

  test("election observers see each leader and proclamation once, however slow they are", () => {
    const sent: string[] = [];
    let takeMore: (() => void) | undefined;
    const send = function* ({ kv }: LeaderResponse): Procedure<void> {
      const { key, value } = decodeKeyValue(kv!);
      sent.push(`${keyString(key)} ${utf8String(value)}`);
      yield* result<void>((settle) => {
        takeMore = () => settle({ ok: true, value: undefined });
        return () => {};
      });
    };
    const observer = begin(observe(client, createLeaderRequest({ name }), send));
    const { leader } = ended(candidate(FIRST, "one"));
    for (const value of ["uno", "eins"]) {
      ended(proclaim(client, createProclaimRequest({ leader, value: utf8Bytes(value) })));
    }
    begin(candidate(SECOND, "two"));
    ended(resign(client, createResignRequest({ leader })));
    for (let i = 0; i < 6; i++) {
      takeMore?.();
      takeMore = undefined;
      lone.settle();
    }
    assert.deepEqual(sent, ["e/a one", "e/a uno", "e/a eins", "e/b two"]);
    assert.equal(lone.member.watches.watcherCount, 1);
    observer.running.cancel();
    lone.settle();
    assert.equal(lone.member.watches.watcherCount, 0);
  });

  test("an election without candidates has no leader", () => {
    const requested = begin(currentLeader(client, createLeaderRequest({ name })));
    assert.equal(requested.error, ERRORS.electionNoLeader.message);
  });
});

test("a compaction does not disturb lock waiters", () => {
  ended(lockWith(FIRST));
  const second = begin(lockWith(SECOND));
  lone.member.store.compact(lone.member.store.currentRevision);
  const other = createDeleteRangeRequest({ key: keyBytes("other") });
  client.deleteRange(other)(() => {});
  lone.settle();
  ended(unlockKey("l/a"));
  assert.equal(second.outcome?.ok, true);
});
