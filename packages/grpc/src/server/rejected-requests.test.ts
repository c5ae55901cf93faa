import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { ECHO, echoClient, HEAD } from "../testing/echo-client.ts";
import { message, requestFields } from "../testing/wire-client.ts";

describe("invalid requests", () => {
  const status = (http: number, code: number, text: string) => [
    `HEADERS 1 END_STREAM :status=${http} content-type=application/grpc grpc-status=${code} grpc-message=${text}`,
  ];
  const unary = (changes: Record<string, string | undefined>, body: Uint8Array = message("a")): string[] => {
    const client = echoClient({ maxReceiveMessageBytes: 1000 });
    const { id, frame: head } = client.headers(requestFields(ECHO, changes));
    client.send(head, client.data(id, body, true));
    // sent if the head alone was enough
    return client.read().filter((line) => line !== "RST_STREAM 1 NO_ERROR");
  };

  it("invalid paths are rejected", () => {
    const of = (path: string) => unary({ ":path": path });
    assert.deepEqual(of("/test.Echo/unary"), status(200, 12, "unknown method unary for service test.Echo"));
    assert.deepEqual(of("/test.Echo/"), status(200, 12, "unknown method  for service test.Echo"));
    assert.deepEqual(of("/test.Nothing/Unary"), status(200, 12, "unknown service test.Nothing"));
    assert.deepEqual(of("/test.Echo/Unary/"), status(200, 12, "unknown service test.Echo/Unary"));
    assert.deepEqual(of("/version"), status(200, 12, 'malformed method name: "/version"'));
    assert.deepEqual(of("/"), status(200, 12, 'malformed method name: "/"'));
    assert.deepEqual(of(""), status(200, 12, 'malformed method name: ""'));
    assert.deepEqual(of("test.Echo/Unary"), status(200, 12, 'malformed method name: "test.Echo/Unary"'));
  });

  it("invalid methods and content types are rejected", () => {
    const post = (method: string) => `Received a HEADERS frame with :method "${method}" which should be POST`;
    assert.deepEqual(unary({ ":method": "GET" }), status(405, 13, post("GET")));
    assert.deepEqual(unary({ ":method": undefined }), status(405, 13, post("")));
    for (const type of [
      "application/grpc-web",
      "application/json",
      "APPLICATION/GRPC",
      "application/grpcx",
      "",
    ]) {
      assert.deepEqual(
        unary({ "content-type": type }),
        status(415, 3, `invalid gRPC request content-type "${type}"`),
      );
    }
    assert.deepEqual(
      unary({ "content-type": undefined }),
      status(415, 3, 'invalid gRPC request content-type ""'),
    );
    assert.deepEqual(
      unary({ ":method": "GET", "content-type": "x" }),
      status(415, 3, 'invalid gRPC request content-type "x"'),
    );
    for (const type of ["application/grpc+proto", "application/grpc;proto"]) {
      assert.equal(unary({ "content-type": type })[0], `HEADERS 1 ${HEAD}+proto`);
    }
  });

  it("invalid timeouts are rejected", () => {
    const malformed = (reason: string) => status(400, 13, `malformed grpc-timeout: ${reason}`);
    const of = (value: string) => unary({ "grpc-timeout": value });
    assert.deepEqual(of("10"), malformed('transport: timeout unit is not recognized: "10"'));
    assert.deepEqual(of("S"), malformed('transport: timeout string is too short: "S"'));
    assert.deepEqual(of("123456789S"), malformed('transport: timeout string is too long: "123456789S"'));
    assert.deepEqual(of("-1S"), malformed('strconv.ParseUint: parsing "-1": invalid syntax'));
    assert.deepEqual(of("1 S"), malformed('strconv.ParseUint: parsing "1 ": invalid syntax'));
    assert.deepEqual(of("1n"), status(200, 4, "context deadline exceeded"));
    assert.deepEqual(of("0S"), status(200, 4, "context deadline exceeded"));
    for (const good of ["1H", "1M", "10S", "10000m", "99999999u", "99999999n"]) {
      assert.equal(of(good).length, 3, good);
    }
  });

  it("invalid binary metadata is rejected", () => {
    const broken = (value: string, at: number) =>
      status(
        400,
        13,
        `malformed binary metadata "${value}" in header "x-bin": illegal base64 data at input byte ${at}`,
      );
    for (const [value, at] of [
      ["!", 0],
      ["YQ!", 2],
      ["a", 0],
      ["YQ=a", 2],
      ["YQ==YQ==", 4],
      ["=aaa", 0],
      ["YQ=", 2],
    ] as const) {
      assert.deepEqual(unary({ "x-bin": value }), broken(value, at), value);
    }
    for (const good of ["YQ", "YQ==", "", "YWI=", "YWJj"])
      assert.equal(unary({ "x-bin": good }).length, 3, good);
  });

  it("fields that HTTP/2 forbids reset the stream", () => {
    const reset = ["RST_STREAM 1 PROTOCOL_ERROR"];
    for (const changes of [
      { Foo: "x" },
      { "fo o": "x" },
      { foo: "a\nb" },
      { connection: "close" },
      { ":foo": "x" },
      { "": "x" },
    ]) {
      assert.deepEqual(unary(changes), reset, JSON.stringify(changes));
    }
    const client = echoClient();
    client.send(client.headers([...requestFields(ECHO), ":method", "POST"]).frame);
    assert.deepEqual(client.read(), reset);
    const twice = echoClient();
    twice.send(twice.headers([":method", "POST", ...requestFields(ECHO)]).frame);
    assert.deepEqual(twice.read(), reset);
  });

  it("a request with two hosts is rejected", () => {
    const client = echoClient();
    client.send(client.headers([...requestFields(ECHO), "host", "a", "host", "b"], true).frame);
    const text =
      "num values of :authority: 1, num values of host: 2, both must only have 1 value as per HTTP/2 spec";
    assert.deepEqual(client.read(), status(400, 13, text));
  });

  it("missing, truncated and oversized messages are rejected", () => {
    assert.deepEqual(unary({}, Buffer.alloc(0)), status(200, 2, "EOF"));
    assert.deepEqual(unary({}, Buffer.from("0000", "hex")), status(200, 2, "EOF"));
    assert.deepEqual(unary({}, Buffer.from("00000000030a", "hex")), status(200, 2, "unexpected EOF"));
    const large = "grpc: received message larger than max (4294967295 vs. 1000)";
    assert.deepEqual(unary({}, Buffer.from("00ffffffff0a", "hex")), status(200, 8, large));
    const headersOnly = echoClient();
    headersOnly.openStream(ECHO, {}, true);
    assert.deepEqual(headersOnly.read(), status(200, 2, "EOF"));
  });

  it("a length prefix split across chunks is validated too", () => {
    const client = echoClient({ maxReceiveMessageBytes: 10 });
    const id = client.openStream(ECHO);
    client.send(client.data(id, Buffer.from("0000", "hex")), client.data(id, Buffer.from("00000b", "hex")));
    const lines = client.read();
    assert.deepEqual(lines, [...status(200, 8, "grpc: received message larger than max (11 vs. 10)")]);
  });

  it("gzip is supported, and invalid or unknown compression is rejected", () => {
    const gzip = { "grpc-encoding": "gzip" };
    const whole = unary(gzip, message(gzipSync("hello"), 1));
    assert.equal(whole[0], `HEADERS 1 ${HEAD} grpc-encoding=gzip`);
    assert.ok(whole[1]!.startsWith("DATA 1 01"));
    assert.ok(unary(gzip)[1]!.startsWith("DATA 1 01"), "a plain request gets a compressed response too");
    for (const none of ["identity", ""])
      assert.equal(unary({ "grpc-encoding": none })[1], "DATA 1 000000000161");
    const unknown = 'grpc: Decompressor is not installed for grpc-encoding "snappy"';
    assert.deepEqual(unary({ "grpc-encoding": "snappy" }), status(200, 12, unknown));
    const unflagged = "grpc: compressed flag set with identity or empty encoding";
    assert.deepEqual(unary({}, message("a", 1)), status(200, 13, unflagged));
    assert.deepEqual(unary({ "grpc-encoding": "identity" }, message("a", 1)), status(200, 13, unflagged));
    assert.deepEqual(
      unary({}, message("a", 2)),
      status(200, 13, "grpc: received unexpected payload format 2"),
    );
    const header = (reason: string) => status(200, 13, `grpc: failed to decompress the message: ${reason}`);
    const data = (reason: string) => status(200, 13, `grpc: failed to read decompressed data: ${reason}`);
    const packed = gzipSync("hello hello hello hello");
    const changed = (at: number, byte: number): Buffer => {
      const copy = Buffer.from(packed);
      copy[at < 0 ? copy.length + at : at]! ^= byte;
      return copy;
    };
    const of = (body: Buffer | string): string[] => unary(gzip, message(body, 1));
    assert.deepEqual(of(""), header("EOF"));
    assert.deepEqual(of("abc"), header("unexpected EOF"));
    assert.deepEqual(of("x".repeat(30)), header("gzip: invalid header"));
    assert.deepEqual(of(packed.subarray(0, 10)), data("unexpected EOF"));
    assert.deepEqual(of(packed.subarray(0, packed.length - 8)), data("unexpected EOF"));
    assert.deepEqual(of(changed(-6, 1)), data("gzip: invalid checksum"));
    assert.deepEqual(of(changed(-1, 1)), data("gzip: invalid checksum"));
    assert.deepEqual(of(changed(10, 0xff)), data("flate: corrupt input"));
    const bomb = unary(gzip, message(gzipSync(Buffer.alloc(100_000)), 1));
    assert.ok(bomb[0]!.includes("grpc-status=8"), bomb[0]);
  });
});
