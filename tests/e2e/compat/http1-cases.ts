/**
 * HTTP/1.x requests as exact bytes, as clients, scripts and attackers send them. `http1.test.ts`
 * sends each one to upstream and to this server, and compares the responses.
 */

/**
 * Bytes to send (one character for each byte), a pause in milliseconds, or the end of the sending
 * side.
 */
export type Step = string | number | "end";

/** Cases in which this server intentionally responds differently from upstream. */
export const DIFFERENCES: Readonly<Record<string, { readonly why: string; readonly response: RegExp }>> = {
  "line: HTTP/2's preface": {
    why: "upstream takes it for a request of HTTP/1.1",
    response: /HTTP\/1\.1 505 /,
  },
  "fields: many": {
    why: "fields are counted: 1,000 are enough for everybody, and each takes time and memory",
    response: /^HTTP\/1\.1 431 /,
  },
  "length beside chunked": {
    why: "the connection ends, so that a proxy in front that goes by the length cannot be tricked",
    response: /^HTTP\/1\.1 200 OK\r\n(?:.+\r\n)*Connection: close\r\n(?:.+\r\n)*\r\n[^\r]*closed$/,
  },
  "length: too large, JSON incomplete": {
    why: "the response says that the connection ends",
    response: /^HTTP\/1\.1 400 .*\r\n(?:.+\r\n)*Connection: close\r\n(?:.+\r\n)*\r\n.*unexpected EOF/,
  },
  "the end behind a put": {
    why: "upstream takes the client to be gone, stores the put, and does not say so",
    response: /^HTTP\/1\.1 200 OK\r\n/,
  },
};

const HOST = "Host: h\r\n";
const PUT = '{"key":"YQ==","value":"Yg=="}';
/** No case puts this key. All cases run at the same time. */
const WATCH = '{"create_request":{"key":"bm8="}}';
const LENGTH = `Content-Length: ${PUT.length}\r\n`;
const CHUNKED = "Transfer-Encoding: chunked\r\n";
const CONTINUE = "Expect: 100-continue\r\n";
const WEBSOCKET =
  "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
const NEXT = get("");

function get(fields: string, target = "/version", version = "1.1"): string {
  const host = version === "1.0" ? "" : HOST;
  return `GET ${target} HTTP/${version}\r\n${host}${fields}\r\n`;
}

function post(fields: string, body = PUT, path = "/v3/kv/put", version = "1.1"): string {
  const host = version === "1.0" ? "" : HOST;
  return `POST ${path} HTTP/${version}\r\n${host}${fields}\r\n${body}`;
}

function chunk(text: string, size = text.length.toString(16)): string {
  return `${size}\r\n${text}\r\n`;
}

const CHUNKED_PUT = `${chunk(PUT)}0\r\n\r\n`;

export const CASES: Readonly<Record<string, readonly Step[]>> = {
  "line ends: bare newlines, 1.0": ["GET /health HTTP/1.0\n\n"],
  "line ends: bare newlines, 1.1": ["GET /version HTTP/1.1\nHost: x\n\n"],
  "line ends: mixed": ["GET /version HTTP/1.1\r\nHost: x\n\r\n"],
  "host: none": ["GET /version HTTP/1.1\r\n\r\n"],
  "host: none, 1.0": ["GET /version HTTP/1.0\r\n\r\n"],
  "host: twice": [get(HOST)],
  "host: malformed": ["GET /version HTTP/1.1\r\nHost: a b\r\n\r\n"],
  "host: empty": ["GET /version HTTP/1.1\r\nHost:\r\n\r\n"],
  "target: absolute": [get("", "http://other/version")],
  "target: absolute without path": [get("", "http://other")],
  "target: no slash": [get("", "version")],
  "target: broken escape": [get("", "/ver%zzsion")],
  "target: broken escape in query": [get("", "/version?a=%zz")],
  "target: control character": [get("", "/version\x01")],
  "target: star": [get("", "*")],
  "target: OPTIONS star": ["OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n"],
  "target: CONNECT": ["CONNECT a:1 HTTP/1.1\r\nHost: a\r\n\r\n"],
  "line: garbage": [NEXT, "foo\r\n"],
  "line: without version": [NEXT, "GET /version\r\n\r\n"],
  "line: two spaces": [NEXT, "GET  /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "line: space at the end": [NEXT, "GET /version HTTP/1.1 \r\nHost: a\r\n\r\n"],
  "line: malformed method": [NEXT, "G(T /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "first line: malformed method": ["G(T /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "first line: no method": [" /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "first line: no target": ["GET  HTTP/1.1\r\nHost: a\r\n\r\n"],
  "first line: 8 bits": ["G\xe9T /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "line: lower case": ["get /version HTTP/1.1\r\nHost: a\r\n\r\n"],
  "line: HTTP/1.2": [get("", "/version", "1.2")],
  "line: HTTP/2.0": [NEXT, get("", "/version", "2.0")],
  "line: HTTP/0.9": [NEXT, get("", "/version", "0.9")],
  "line: HTTP/x": [NEXT, get("", "/version", "x")],
  "line: HTTP/2's preface": [NEXT, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"],
  "fields: folded": [get("X-A: b\r\n c\r\n\td\r\n")],
  "fields: folded first": ["GET /version HTTP/1.1\r\n Host: a\r\n\r\n"],
  "fields: no colon": [get("foo\r\n")],
  "fields: space before the colon": [get("foo : b\r\n")],
  "fields: no name": [get(": b\r\n")],
  "fields: malformed name": [get("fo(o: b\r\n")],
  "fields: control character": [get("foo: b\x01\r\n")],
  "fields: carriage return": [get("foo: b\rc\r\n")],
  "fields: 8 bits": [get("foo: b\xe9\r\n")],
  "fields: many": [get("a: b\r\n".repeat(100_000))],
  "fields: too many": [NEXT, get("a: b\r\n".repeat(180_000))],
  "fields: as long as allowed": [get(`A: ${"x".repeat(1_052_672 - 39)}\r\n`)],
  "fields: longer than allowed": [get(`A: ${"x".repeat(1_052_672 - 37)}\r\n`)],
  "persistence: 1.0": [get("Connection: keep-alive\r\n", "/version", "1.0"), 100, NEXT],
  "persistence: 1.0, unknown length": [get("Connection: keep-alive\r\n", "/debug/pprof", "1.0")],
  "persistence: 1.1": [get("Connection: keep-alive\r\n")],
  "persistence: close": [get("Connection: close\r\n") + NEXT],
  "persistence: close among others": [get("Connection: foo, Close\r\n") + NEXT],
  "persistence: close, and an offer of h2c": [get("Connection: close, Upgrade\r\nUpgrade: h2c\r\n")],
  "upgrade: h2c": [get("Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: \r\n") + NEXT],
  "upgrade: WebSocket": [get(WEBSOCKET, "/v3/watch")],
  "upgrade: WebSocket behind another request": [NEXT + get(WEBSOCKET, "/v3/watch")],
  "upgrade: WebSocket where there is none": [get(WEBSOCKET) + NEXT],
  "upgrade: unknown": [get("Connection: Upgrade\r\nUpgrade: foo\r\n", "/v3/watch")],
  "upgrade: WebSocket without a key": [get(WEBSOCKET.replace(/Sec-WebSocket-Key.*\r\n/, ""), "/v3/watch")],
  "upgrade: old WebSocket": [get(WEBSOCKET.replace("13", "12"), "/v3/watch")],
  "HEAD: refused": [`HEAD /version HTTP/1.1\r\nHost: a\r\n\r\n${NEXT}`],
  "HEAD: metrics": [`HEAD /metrics HTTP/1.1\r\nHost: a\r\n\r\n${NEXT}`],
  "HEAD: metrics, 1.0": ["HEAD /metrics HTTP/1.0\r\n\r\n"],
  "HEAD: metrics, 1.0, persistent": ["HEAD /metrics HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 100, NEXT],
  "HEAD: unknown path": ["HEAD /nothing HTTP/1.1\r\nHost: a\r\n\r\n"],
  put: [post(LENGTH)],
  "put: 1.0": [post(LENGTH, PUT, "/v3/kv/put", "1.0")],
  "put: 1.0, persistent": [post(`${LENGTH}Connection: keep-alive\r\n`, PUT, "/v3/kv/put", "1.0")],
  "put: trailers wanted": [post(`${LENGTH}TE: trailers\r\n`)],
  "the end behind a put": [post(LENGTH), "end"],
  "length: none": [post("")],
  "length: twice": [post(LENGTH + LENGTH)],
  "length: twice, with blanks": [post(LENGTH + LENGTH.replace(": ", ":   "))],
  "length: two": [post(`${LENGTH}Content-Length: 1\r\n`)],
  "length: two in one": [post(`Content-Length: ${PUT.length}, ${PUT.length}\r\n`)],
  "length: sign": [post(`Content-Length: +${PUT.length}\r\n`)],
  "length: empty": [post("Content-Length: \r\n")],
  "length: hexadecimal": [post("Content-Length: 0x1d\r\n")],
  "length: 2^63": [post("Content-Length: 9223372036854775808\r\n")],
  "length: of a GET": [`${get("Content-Length: 2\r\n")}ab${NEXT}`],
  "length: too large, JSON incomplete": [post("Content-Length: 100\r\n", PUT.slice(0, 10)), "end"],
  "length: too small by one": [post(`Content-Length: ${PUT.length}\r\n`, `${PUT}\0`), 100, NEXT],
  "length beside chunked": [post(LENGTH + CHUNKED, CHUNKED_PUT) + NEXT],
  "malformed length beside chunked": [post(`Content-Length: x\r\n${CHUNKED}`, CHUNKED_PUT)],
  chunked: [post(CHUNKED, CHUNKED_PUT) + NEXT],
  "chunked: in upper case": [post(CHUNKED.replace("c", "C"), CHUNKED_PUT)],
  "chunked: blanks behind the size": [post(CHUNKED, `${PUT.length.toString(16)} \t\r\n${PUT}\r\n0 \r\n\r\n`)],
  "chunked: blanks before the size": [post(CHUNKED, chunk(PUT, " 1d"))],
  "chunked: extensions": [post(CHUNKED, `${chunk(PUT, "1d;a=b")}0;x\r\n\r\n`)],
  "chunked: blank before an extension": [post(CHUNKED, chunk(PUT, "1d ;a"))],
  "chunked: bare newlines": [post(CHUNKED, `1d\n${PUT}\n0\n\n`)],
  "chunked: carriage return inside": [post(CHUNKED, chunk(PUT, "1d\r"))],
  "chunked: no newline behind the data": [post(CHUNKED, `1d\r\n${PUT}xx0\r\n\r\n`) + NEXT],
  "chunked: no size": [post(CHUNKED, chunk(PUT, ""))],
  "chunked: malformed size": [post(CHUNKED, chunk(PUT, "zz"))],
  "chunked: 16 digits": [post(CHUNKED, `${chunk(PUT, "000000000000001d")}0\r\n\r\n`)],
  "chunked: 17 digits": [post(CHUNKED, chunk(PUT, "0000000000000001d"))],
  "chunked: long line": [post(CHUNKED, chunk(PUT, `1d;${"x".repeat(5000)}`))],
  "chunked: long extensions": [post(CHUNKED, chunk("[", `1;${"x".repeat(4000)}`).repeat(5))],
  "chunked: malformed behind the JSON": [post(CHUNKED, `${chunk(PUT)}zz\r\n`) + NEXT],
  "chunked: malformed within the JSON": [post(CHUNKED, `${chunk(PUT.slice(0, 5))}zz\r\n`) + NEXT],
  "chunked: cut off within the JSON": [post(CHUNKED, `ff\r\n${PUT.slice(0, 5)}`), "end"],
  trailers: [post(`${CHUNKED}Trailer: X\r\n`, `${chunk(PUT)}0\r\nX: y\r\n\r\n`) + NEXT],
  "trailers: malformed": [post(CHUNKED, `${chunk(PUT)}0\r\nX\r\n\r\n`) + NEXT],
  "trailers: too long": [post(CHUNKED, `${chunk(PUT)}0\r\nX: ${"y".repeat(5000)}\r\n\r\n`) + NEXT],
  "trailers: forbidden": [post(`${CHUNKED}Trailer: Content-Length\r\n`, CHUNKED_PUT)],
  "transfer encoding: gzip": [post("Transfer-Encoding: gzip, chunked\r\n", CHUNKED_PUT)],
  "transfer encoding: identity": [post(`${LENGTH}Transfer-Encoding: identity\r\n`)],
  "transfer encoding: twice": [post(CHUNKED + CHUNKED, CHUNKED_PUT)],
  "transfer encoding: 1.0": [post(LENGTH + CHUNKED, PUT, "/v3/kv/put", "1.0")],
  "expect: continue": [post(LENGTH + CONTINUE, ""), 200, PUT + NEXT],
  "expect: continue, the body at once": [post(LENGTH + CONTINUE)],
  "expect: continue, among others": [post(`${LENGTH}Expect: a, 100-Continue\r\n`, ""), 200, PUT],
  "expect: continue, 1.0": [post(LENGTH + CONTINUE, "", "/v3/kv/put", "1.0"), 200, PUT],
  "expect: continue without a body": [get(CONTINUE) + NEXT],
  "expect: continue, unknown path": [post(LENGTH + CONTINUE, "", "/nothing"), 200, PUT + NEXT],
  "expect: continue behind another request": [NEXT + post(LENGTH + CONTINUE, ""), 200, PUT + NEXT],
  "expect: empty": [post(`${LENGTH}Expect:\r\n`)],
  "expect: unknown": [post(`${LENGTH}Expect: x\r\n`) + NEXT],
  "unread body": [post(LENGTH, PUT, "/nothing") + NEXT],
  "unread body: chunked": [post(CHUNKED, CHUNKED_PUT, "/nothing") + NEXT],
  "unread body: late": [post(LENGTH, "", "/nothing"), 200, PUT + NEXT],
  "unread body: 262,143 bytes": [post("Content-Length: 262143\r\n", "x".repeat(262_143), "/nothing") + NEXT],
  "unread body: 262,144 bytes": [post("Content-Length: 262144\r\n", "x".repeat(262_144), "/nothing") + NEXT],
  "unread body: 262,144 bytes, chunked": [
    post(CHUNKED, `${chunk("x".repeat(262_144))}0\r\n\r\n`, "/nothing") + NEXT,
  ],
  "unread body: 262,145 bytes, chunked": [
    post(CHUNKED, `${chunk("x".repeat(262_145))}0\r\n\r\n`, "/nothing") + NEXT,
  ],
  "unread body: malformed": [post(CHUNKED, "zz\r\n", "/nothing") + NEXT],
  "one after the other": [
    post(LENGTH) + post("Content-Length: 14\r\n", '{"key":"YQ=="}', "/v3/kv/range") + NEXT,
  ],
  "one after the other: the second is malformed": [
    `${post(LENGTH)}GET /version HTTP/1.1\r\n\r\n${post(LENGTH)}`,
  ],
  "stray: newline behind a POST": [`${post(LENGTH)}\r\n${NEXT}`],
  "stray: two newlines behind a POST": [`${post(LENGTH)}\r\n\r\n${NEXT}`],
  "stray: three newlines behind a POST": [`${post(LENGTH)}\r\n\r\n\r\n${NEXT}`],
  "stray: newline behind a GET": [`${NEXT}\r\n${NEXT}`],
  "stray: byte, then the end": [`${post(LENGTH)}\0`, 100, "end"],
  "stray: four bytes, then the end": [`${post(LENGTH)}abcd`, 100, "end"],
  "cut off: in the first line": [NEXT, 100, "GET /version", "end"],
  "cut off: in the fields": ["GET /version HTTP/1.1\r\nHost: a\r\n", "end"],
  "cut off: at once": ["end"],
  "watch: a byte behind the body": [post(`Content-Length: ${WATCH.length}\r\n`, `${WATCH}\0`, "/v3/watch")],
  "watch: 1.0": [post(`Content-Length: ${WATCH.length}\r\n`, WATCH, "/v3/watch", "1.0")],
  "watch: the body goes on": [post(CHUNKED, chunk(WATCH), "/v3/watch")],
  "watch: the body goes on, close": [post(`${CHUNKED}Connection: close\r\n`, chunk(WATCH), "/v3/watch")],
  "watch: the body goes on, expect": [post(CHUNKED + CONTINUE, chunk(WATCH), "/v3/watch")],
  "keep-alives": [
    post(CHUNKED, chunk('{"ID":1}'), "/v3/lease/keepalive"),
    200,
    `${chunk('{"ID":2}')}0\r\n\r\n`,
  ],
  "keep-alives: expect": [
    post(CHUNKED + CONTINUE, chunk('{"ID":1}'), "/v3/lease/keepalive"),
    200,
    `${chunk('{"ID":2}')}0\r\n\r\n`,
  ],
  "405": [post(LENGTH, PUT, "/version")],
  redirect: [get("", "//version")],
  "redirect of a POST": [post(LENGTH, PUT, "//version")],
};
