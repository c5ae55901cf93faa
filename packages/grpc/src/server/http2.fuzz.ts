/**
 * Frames of a client, behind its preface. The first byte of the input is the size of the chunks in
 * which they arrive. What the services get must not depend on it. Each frame has a short head in
 * the input, since random changes would hardly leave a valid length in a real one:
 *
 *     chunk  ( type  flags  stream  length  payload )*
 */

import { assert, ByteBudget } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { FRAME_HEADER_BYTES, Setting } from "../http2/frame.ts";
import { frame, message, requestFields, settings, WireClient } from "../testing/wire-client.ts";
import type { AcceptOptions } from "./types.ts";

const UNARY = "/a/U";
const STREAM = "/a/S";
/** A fuzz input is small, so the server must never hold more memory than this. */
const BYTES_MAX = 1 << 20;
const TURNS_MAX = 20;
const [PRIORITY, PING, GOAWAY, WINDOW_UPDATE] = [2, 6, 7, 8];

export const target: FuzzTarget<readonly string[]> = {
  *seeds() {
    const opening = settings([Setting.INITIAL_WINDOW_SIZE, 9]);
    const first = new WireClient();
    const unary = first.headers(requestFields(UNARY));
    const get = first.headers(requestFields("/x", { "content-type": "text/plain" }), true);
    yield inputOf([opening, unary.frame, first.data(unary.id, message("abc"), true), get.frame]);
    const second = new WireClient();
    const { id, frame: head } = second.headers(requestFields(STREAM, { "grpc-timeout": "1S" }));
    yield inputOf([
      opening,
      head,
      second.data(id, Buffer.concat([message("d"), message("ef")])),
      frame(WINDOW_UPDATE, 0, id, Buffer.of(0, 0, 0, 9)),
      second.data(id, message(""), true),
      frame(PING, 0, 0, Buffer.alloc(8)),
      frame(PRIORITY, 0, 9, Buffer.alloc(5)),
      frame(GOAWAY, 0, 0, Buffer.alloc(8)),
    ]);
  },
  read(bytes) {
    const frames = framesIn(bytes);
    const events = serve(frames, frames.length);
    assert(
      events.join("\n") === serve(frames, bytes[0] || 3).join("\n"),
      "services receive the same, whatever the chunks",
    );
    return events;
  },
  isDeep: (events) => events.length > 3,
};

function inputOf(frames: readonly Buffer[]): Buffer {
  const parts = frames.map((bytes) => {
    const payload = bytes.subarray(FRAME_HEADER_BYTES);
    return Buffer.concat([Buffer.of(bytes[3]!, bytes[4]!, bytes[8]!, payload.length), payload]);
  });
  return Buffer.concat([Buffer.of(7), ...parts]);
}

function framesIn(input: Buffer): Buffer {
  const frames: Buffer[] = [];
  for (let at = 1; at + 4 <= input.length; ) {
    const [type, flags, streamId, length] = input.subarray(at, at + 4);
    at += 4 + length!;
    frames.push(frame(type!, flags!, streamId!, input.subarray(at - length!, at)));
  }
  return Buffer.concat(frames);
}

/** Returns what reached the services. */
function serve(frames: Buffer, chunkBytes: number): readonly string[] {
  const events: string[] = [];
  const client = new WireClient(
    { budget: new ByteBudget(BYTES_MAX) },
    { onHttpRequest: respondHttp(events) },
  );
  client.addUnary(UNARY, (call, request) => {
    events.push(`unary ${request.toString("hex")}`);
    call.respond(request);
  });
  client.addStream(STREAM, (call) => ({
    onMessage: (bytes) => {
      events.push(`stream ${bytes.toString("hex")}`);
      call.send(bytes);
    },
    onHalfClose: () => call.end(),
    onCancel() {},
    onDrain() {},
  }));
  for (let at = 0; at < frames.length; at += chunkBytes)
    client.connection.receive(Buffer.from(frames.subarray(at, at + chunkBytes)));
  let turns = 0;
  do {
    client.readBytes();
    client.connection.invariants();
  } while (client.resumes && ++turns < TURNS_MAX);
  assert(!client.resumes, "little input is handled in a few turns");
  return events;
}

function respondHttp(events: string[]): NonNullable<AcceptOptions["onHttpRequest"]> {
  return (request) => {
    events.push(`${request.method} ${request.path}`);
    request.onData = (bytes) => void request.write(bytes);
    request.onEnd = () => request.end();
    request.respond(200, []);
  };
}
