import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { protocolOf } from "@etcd-ts/transport";
import { TokenBucket } from "../http2/flood-guard.ts";
import { PREFACE } from "../http2/frame.ts";
import { Keepalive } from "../http2/socket-link.ts";
import { percentEncode, quoted } from "../message/error-text.ts";

describe("protocol detection", () => {
  const of = (text: string) => protocolOf(Buffer.from(text, "latin1"));

  it("HTTP/2 is detected at the last byte of its preface", () => {
    for (let length = 1; length < PREFACE.length; length++) {
      assert.equal(protocolOf(PREFACE.subarray(0, length)), undefined);
    }
    assert.equal(protocolOf(Buffer.concat([PREFACE, Buffer.alloc(3)])), "http2");
  });

  it("HTTP/1 is detected by its request line", () => {
    assert.equal(of("GET /version HTTP/1.1\r\nHost: x\r\n"), "http1");
    assert.equal(of("PRI /x HTTP/1.0\n"), "http1");
    assert.equal(of("GET /version HTTP"), undefined);
  });

  it("other first bytes are detected as neither HTTP/1 nor HTTP/2", () => {
    for (const text of [
      "GARBAGE\r\n",
      "GET /version\r\n",
      "PRI * HTTP/2.0\r\n\r\nXX",
      "\0\x01\x02",
      "GET / HTTP/3.0\n",
      "x".repeat(4096),
    ]) {
      assert.equal(of(text), "neither", text);
    }
  });
});

describe("keepalive", () => {
  it("an idle client is pinged after the interval and disconnected after the timeout", () => {
    const liveness = new Keepalive(1000, 200, 0);
    assert.deepEqual(liveness.check(600), { kind: "wait", checkInMs: 400 });
    assert.deepEqual(liveness.check(1000), { kind: "ping", checkInMs: 200 });
    assert.deepEqual(liveness.check(1150), { kind: "wait", checkInMs: 50 });
    assert.deepEqual(liveness.check(1200), { kind: "wait", checkInMs: 1 });
    assert.deepEqual(liveness.check(1201), { kind: "dead" });
  });

  it("a busy server does not disconnect a client whose ping response it has not read yet", () => {
    const liveness = new Keepalive(1000, 200, 0);
    liveness.check(1000);
    assert.deepEqual(liveness.check(9000), { kind: "wait", checkInMs: 1 });
    liveness.onActivity(9000);
    assert.deepEqual(liveness.check(9001), { kind: "wait", checkInMs: 999 });
  });

  it("any received frame counts as activity", () => {
    const liveness = new Keepalive(1000, 200, 0);
    liveness.check(1000);
    liveness.onActivity(1100);
    assert.deepEqual(liveness.check(1200), { kind: "wait", checkInMs: 900 });
  });
});

it("a token bucket refills over time, up to its capacity", () => {
  const bucket = new TokenBucket(2, 1, 0);
  assert.deepEqual([bucket.take(0), bucket.take(0), bucket.take(0)], [true, true, false]);
  assert.deepEqual([bucket.take(900), bucket.take(1900), bucket.take(2000)], [false, true, false]);
  assert.deepEqual([bucket.take(60_000), bucket.take(60_000), bucket.take(60_000)], [true, true, false]);
});

it("status messages are quoted and encoded as by upstream", () => {
  assert.equal(quoted('a"b\\c\n\x01\x7f\xc3\xa4'), '"a\\"b\\\\c\\n\\x01\\x7fä"');
  assert.equal(percentEncode("plain ~ text"), "plain ~ text");
  assert.equal(percentEncode("50 % ä\n"), "50 %25 %C3%A4%0A");
});
