import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { type RequestEvent, RequestReader } from "./request-reader.ts";

const HEAD = "POST /a HTTP/1.1\r\nHost: h\r\n";
const NEXT = "GET /b HTTP/1.1\r\nHost: h\r\n\r\n";

/**
 * Reads the bytes, and returns the events in short: `POST /a`, `"body"`, `end`, `400 Bad Request`,
 * `broken: why`.
 */
function read(text: string, cut: (bytes: Buffer) => Buffer[] = (bytes) => [bytes], ends = true): string[] {
  const reader = new RequestReader();
  const events: string[] = [];
  const collect = () => {
    for (let event = reader.next(); event !== undefined; event = reader.next()) add(events, event);
  };
  for (const chunk of cut(Buffer.from(text, "latin1"))) {
    reader.add(chunk);
    collect();
  }
  if (ends) reader.end();
  collect();
  assert.ok(reader.isIdle || !ends || /^(?:\d{3} |broken)/.test(events.at(-1) ?? ""));
  return events;
}

function add(events: string[], event: RequestEvent): void {
  switch (event.kind) {
    case "head":
      events.push(`${event.head.method} ${event.head.target}`);
      break;
    case "data": {
      const before = events.at(-1)!.startsWith('"') ? events.pop()!.slice(1, -1) : "";
      events.push(`"${before}${event.bytes.toString("latin1")}"`);
      break;
    }
    case "end":
      events.push("end");
      break;
    case "rejected":
      events.push(event.rejection.status);
      break;
    case "broken":
      events.push(`broken: ${event.reason}`);
  }
}

function byByte(bytes: Buffer): Buffer[] {
  return [...bytes].map((byte) => Buffer.of(byte));
}

/** Cases of this length come in larger chunks: byte by byte, they would take seconds. */
const LONG_BYTES = 1 << 20;

function byPage(bytes: Buffer): Buffer[] {
  const count = Math.ceil(bytes.length / 4096);
  return Array.from({ length: count }, (_, i) => bytes.subarray(i * 4096, (i + 1) * 4096));
}

const BAD = ["400 Bad Request"];
const A_AND_B = ["POST /a", '"abc"', "end", "GET /b", "end"];
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;

/** Upstream was given each of them too: see `tests/e2e/compat/http1-cases.ts`. */
const CASES: Readonly<Record<string, readonly [string, readonly string[]]>> = {
  "lines end in a newline alone": ["GET /a HTTP/1.0\n\n", ["GET /a", "end"]],
  "folded fields": ["GET /a HTTP/1.1\r\nHost: h\r\nA: b\r\n\tc\r\n d\r\n\r\n", ["GET /a", "end"]],
  "a folded first field": ["GET /a HTTP/1.1\r\n Host: h\r\n\r\n", BAD],
  "no host": ["GET /a HTTP/1.1\r\n\r\n", ["400 Bad Request: missing required Host header"]],
  "no host, no faith in it": ["GET /a HTTP/1.0\r\n\r\n", ["GET /a", "end"]],
  "two hosts": [`${HEAD}Host: h\r\n\r\n`, BAD],
  "a malformed host": ["GET / HTTP/1.1\r\nHost: a b\r\n\r\n", ["400 Bad Request: malformed Host header"]],
  "a blank before the colon": [`${HEAD}A : b\r\n\r\n`, ["400 Bad Request: invalid header name"]],
  "a field without a colon": [`${HEAD}A\r\n\r\n`, BAD],
  "a field without a name": [`${HEAD}: b\r\n\r\n`, BAD],
  "a control character in a field": [`${HEAD}A: b\x01\r\n\r\n`, BAD],
  "a return within a field": [`${HEAD}A: b\rc\r\n\r\n`, BAD],
  "a malformed method": ["G(T / HTTP/1.1\r\nHost: h\r\n\r\n", BAD],
  "a malformed first line": ["GET /\r\n", BAD],
  "a target without a slash": ["GET a HTTP/1.1\r\nHost: h\r\n\r\n", BAD],
  "a broken escape": ["GET /%zz HTTP/1.1\r\nHost: h\r\n\r\n", BAD],
  "an unknown version": [
    "GET / HTTP/2.0\r\nHost: h\r\n\r\n",
    ["505 HTTP Version Not Supported: unsupported protocol version"],
  ],
  "equal lengths": [`${HEAD}Content-Length: 3\r\nContent-Length:  3\r\n\r\nabc${NEXT}`, A_AND_B],
  "unequal lengths": [`${HEAD}Content-Length: 3\r\nContent-Length: 4\r\n\r\nabc`, BAD],
  "a length that is none": [`${HEAD}Content-Length: +3\r\n\r\nabc`, BAD],
  "a length of 2^63": [`${HEAD}Content-Length: 9223372036854775808\r\n\r\nabc`, BAD],
  "a body that is cut off": [
    `${HEAD}Content-Length: 4\r\n\r\nabc`,
    ["POST /a", '"abc"', "broken: unexpected EOF"],
  ],
  chunks: [`${CHUNKED}1\r\na\r\n2 \t\r\nbc\r\n0;x=y\r\n\r\n${NEXT}`, A_AND_B],
  "chunks with a length beside them": [
    `${HEAD}Content-Length: 1\r\nTransfer-Encoding: Chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n${NEXT}`,
    A_AND_B,
  ],
  "chunks and trailers": [`${CHUNKED}3\r\nabc\r\n0\r\nA: b\r\n\r\n${NEXT}`, A_AND_B],
  "a chunk that ends in a newline alone": [
    `${CHUNKED}3\nabc\n`,
    ["POST /a", "broken: chunked line ends with bare LF"],
  ],
  "a chunk longer than its size": [
    `${CHUNKED}2\r\nabc\r\n`,
    ["POST /a", '"ab"', "broken: malformed chunked encoding"],
  ],
  "a size that is none": [`${CHUNKED}x\r\n`, ["POST /a", "broken: invalid byte in chunk length"]],
  "a size of 17 digits": [
    `${CHUNKED}00000000000000003\r\nabc\r\n`,
    ["POST /a", "broken: http chunk length too large"],
  ],
  "a long extension": [`${CHUNKED}3;${"x".repeat(4094)}`, ["POST /a", "broken: header line too long"]],
  "long extensions": [
    CHUNKED + `1;${"x".repeat(4000)}\r\na\r\n`.repeat(5),
    ["POST /a", '"aaaa"', "broken: chunked encoding contains too much non-data"],
  ],
  "long trailers": [
    `${CHUNKED}0\r\nA: ${"x".repeat(4094)}`,
    ["POST /a", "broken: http: suspiciously long trailer after chunked body"],
  ],
  "an unknown encoding": [`${HEAD}Transfer-Encoding: gzip\r\n\r\n`, ["501 Not Implemented"]],
  "an encoding of an old client": [
    "POST /a HTTP/1.0\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\nabc",
    ["POST /a", '"abc"', "end"],
  ],
  "newlines behind a POST": [`${HEAD}Content-Length: 3\r\n\r\nabc\r\n\r\n${NEXT}`, A_AND_B],
  "too many newlines behind a POST": [
    `${HEAD}Content-Length: 3\r\n\r\nabc\r\n\r\n\n${NEXT}`,
    ["POST /a", '"abc"', "end", ...BAD],
  ],
  "a newline behind a GET": [`${NEXT}\r\n${NEXT}`, ["GET /b", "end", ...BAD]],
  "a stray byte, then the end": [`${NEXT}\0`, ["GET /b", "end"]],
  "a stray byte, then a request": [`${NEXT}\0${NEXT}`, ["GET /b", "end", ...BAD]],
  "nothing behind a malformed request": [`GET /\r\n\r\n${NEXT}`, BAD],
  "the end in a head": ["GET / HTTP/1.1\r\nHost: h", BAD],
  "the end at once": ["", []],
  "a head as long as allowed": [
    `GET /a HTTP/1.1\r\nHost: h\r\nA: ${"x".repeat(1_052_672 - 33)}\r\n\r\n`,
    ["GET /a", "end"],
  ],
  "a head longer than allowed": [
    `GET /a HTTP/1.1\r\nHost: h\r\nA: ${"x".repeat(1_052_672 - 32)}\r\n\r\n`,
    ["431 Request Header Fields Too Large"],
  ],
  "a line that never ends": [`GET /${"x".repeat(1_052_668)}`, ["431 Request Header Fields Too Large"]],
  "more fields than allowed": [
    `${HEAD}${"a:\r\n".repeat(1_000)}\r\n`,
    ["431 Request Header Fields Too Large"],
  ],
};

for (const [name, [text, expected]] of Object.entries(CASES)) {
  test(`a request parses the same whole or in chunks: ${name}`, () => {
    assert.deepEqual(read(text), expected);
    const chunks = text.length < LONG_BYTES ? byByte : byPage;
    assert.deepEqual(read(text, chunks), expected);
  });
}

test("request parsing does not depend on chunk boundaries", () => {
  const parts = [
    "GET",
    " ",
    "/a",
    " HTTP/1.1",
    " HTTP/1.0",
    "\r\n",
    "\n",
    "\r",
    "Host: h",
    "A: b",
    ":",
    "\t",
  ];
  const more = [
    "Content-Length: 3",
    "Transfer-Encoding: chunked",
    "POST",
    "3",
    "abc",
    "0",
    ";",
    HEAD,
    NEXT,
    CHUNKED,
  ];
  const texts = fc.array(fc.constantFrom(...parts, ...more), { maxLength: 30 }).map((it) => it.join(""));
  fc.assert(
    fc.property(texts, fc.array(fc.nat(40), { maxLength: 10 }), fc.boolean(), (text, sizes, ends) => {
      const chunks = (bytes: Buffer) => {
        const cuts = sizes.map((size) => {
          const chunk = bytes.subarray(0, size);
          bytes = bytes.subarray(size);
          return Buffer.from(chunk);
        });
        return [...cuts, bytes];
      };
      const whole = read(text, undefined, ends);
      assert.deepEqual(read(text, byByte, ends), whole);
      assert.deepEqual(read(text, chunks, ends), whole);
    }),
    { numRuns: 2000 },
  );
});

test("request headers count toward memory until the request has been served", () => {
  const reader = new RequestReader();
  reader.add(Buffer.from(`${HEAD}${"a:\r\n".repeat(900)}`));
  assert.equal(reader.next(), undefined);
  assert.ok(reader.heldBytes > 90_000);
  reader.add(Buffer.from("\r\n"));
  while (reader.next() !== undefined);
  assert.ok(reader.heldBytes > 90_000);
  reader.forgetHead();
  assert.equal(reader.heldBytes, 0);
});
