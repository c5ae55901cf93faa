/**
 * Gateway requests in JSON. The first byte of the input chooses the message type and the mode. The
 * rest is the body, which must have the same result when it is read at once and in chunks.
 */

import { assert } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { messagePlan } from "./message-plan.ts";
import { type RequestForm, type RequestOutcome, RequestReader, readRequest } from "./request-reader.ts";

const TYPES = ["RangeRequest", "PutRequest", "TxnRequest", "WatchRequest", "LeaseGrantRequest"];
const MESSAGE_BYTES_MAX = 500;
/** For any input, the memory in use depends only on the largest message. */
const HELD_BYTES_MAX = 20 * MESSAGE_BYTES_MAX;
const CHUNK_BYTES = 3;

const BODIES: readonly (readonly [type: number, body: string])[] = [
  [0, '{"key":"Zm9v","range_end":"Zm9w","limit":"7","sort_order":"DESCEND","keysOnly":true}'],
  [1, '{"key":"Zm\\u0039v","value":"_-8=","lease":-1.50e1,"x":[null,{"y":"\\ud83d\\ude00"}]}'],
  [2, '{"compare":[{"key":"YQ","target":3,"value":"Yg=="}],"success":[{"request_txn":{"failure":[{}]}}]}'],
  [3, ' {"create_request":{"key":"YQ==","filters":["NOPUT",1],"start_revision":9}} {}'],
  [4, '{"ID":"9223372036854775807","TTL":60}'],
];

interface FuzzResult {
  readonly message: Buffer;
}

export const target: FuzzTarget<FuzzResult> = {
  *seeds() {
    for (const [type, body] of BODIES) {
      yield Buffer.concat([Buffer.from([type]), Buffer.from(body)]);
      yield Buffer.concat([Buffer.from([type + TYPES.length]), Buffer.from(body)]);
    }
  },
  read(bytes) {
    const choice = bytes[0] ?? 0;
    const form: RequestForm = {
      plan: messagePlan(`etcdserverpb.${TYPES[choice % TYPES.length]}`),
      textMode: Math.floor(choice / TYPES.length) % 2 === 1,
      messageBytesMax: MESSAGE_BYTES_MAX,
    };
    const body = bytes.subarray(1);
    const outcome = readRequest(body, form);
    assert(textOf(outcome) === textOf(readInChunks(body, form)), "the outcome does not depend on the chunks");
    return outcome.kind === "request" ? outcome : undefined;
  },
  isDeep: ({ message }) => message.length > 45,
};

function readInChunks(body: Buffer, form: RequestForm): RequestOutcome {
  const reader = new RequestReader(form);
  for (let at = 0; at < body.length && reader.outcome === undefined; at += CHUNK_BYTES) {
    reader.read(Buffer.from(body.subarray(at, at + CHUNK_BYTES)), 0);
    assert(reader.heldBytes <= HELD_BYTES_MAX, "little is held of a request");
  }
  return reader.end();
}

function textOf(outcome: RequestOutcome): string {
  if (outcome.kind === "rejected") return outcome.status.message;
  return outcome.kind === "request" ? outcome.message.toString("hex") : "";
}
