/**
 * Requests over HTTP/1.x: the result must not depend on how the bytes of a connection are cut into
 * chunks, and little memory may be held.
 */

import { assert } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { type RequestEvent, RequestReader } from "./request-reader.ts";

const HEAD = "POST /a?b=%20c HTTP/1.1\r\nHost: h:1\r\nConnection: close, x\r\n";
const SEEDS = [
  `${HEAD}Content-Length: 3\r\nContent-Length: 3\r\n\r\nabcGET / HTTP/1.0\n\nGET / HTTP/1.0\n\n`,
  `${HEAD}Transfer-Encoding: chunked\r\nTrailer: A\r\n\r\n3;x=y\r\nabc\r\n1 \r\nd\r\n0\r\nA: b\r\n\r\n`,
  `${HEAD}Expect: 100-continue\r\nA: b\r\n c\r\n\td\r\n\r\n`,
  "GET http://h:1/a HTTP/1.1\r\nHost:\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n\r\n",
];
const CHUNK_BYTES = 3;
/** Lines take more memory than bytes on the wire, but never more than this for each byte. */
const HELD_BYTES_A_BYTE = 110;

export const target: FuzzTarget<readonly string[]> = {
  *seeds() {
    for (const seed of SEEDS) yield Buffer.from(seed, "latin1");
  },
  read(bytes) {
    const whole = eventsOf(bytes, bytes.length);
    const cut = eventsOf(bytes, CHUNK_BYTES);
    assert(whole.join("\n") === cut.join("\n"), "what comes out does not depend on the chunks");
    return whole.at(-1) === "rejected" ? undefined : whole;
  },
  isDeep: (events) => events.filter((event) => event === "end").length > 3,
  words: ["Content-Length: ", "Transfer-Encoding: ", "chunked", "HTTP/1.1", "\r\n\r\n", "0\r\n\r\n", ": "],
};

function eventsOf(bytes: Buffer, chunkBytes: number): string[] {
  const reader = new RequestReader();
  const events: string[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    reader.add(Buffer.from(bytes.subarray(at, at + chunkBytes)));
    takeEvents(reader, events);
    assert(reader.heldBytes <= HELD_BYTES_A_BYTE * (bytes.length + 256), "little is held of what came");
  }
  reader.end();
  takeEvents(reader, events);
  return events;
}

function takeEvents(reader: RequestReader, events: string[]): void {
  for (let event = reader.next(); event !== undefined; event = reader.next()) {
    const last = events.at(-1);
    if (event.kind === "data" && last?.startsWith("data")) events[events.length - 1] = last + textOf(event);
    else events.push(event.kind === "data" ? `data ${textOf(event)}` : textOf(event));
    if (event.kind === "end") reader.forgetHead();
  }
}

function textOf(event: RequestEvent): string {
  switch (event.kind) {
    case "head":
      return JSON.stringify(event.head);
    case "data":
      return event.bytes.toString("hex");
    case "broken":
      return event.reason;
    default:
      return event.kind;
  }
}
