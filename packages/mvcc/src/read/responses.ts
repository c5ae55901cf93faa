/**
 * Responses of the KV service as bytes: small parts are encoded at once, key-values are inserted as
 * they are stored.
 *
 *     RangeResponse        1 header · 2 kvs · 3 more · 4 count
 *     PutResponse          1 header · 2 prev_kv
 *     DeleteRangeResponse  1 header · 2 deleted · 3 prev_kvs
 *     TxnResponse          1 header · 2 succeeded · 3 responses
 *     ResponseOp           1 range · 2 put · 3 delete_range · 4 txn
 *     RangeStreamResponse  1 range_response
 */

import { sizeOfVarint, writeVarint } from "@etcd-ts/proto";
import type { EncodedMessage } from "../state/store-types.ts";
import type { KeyValueList } from "./key-value-list.ts";

/** Tag of `kvs` and of `prev_kv`: field 2, bytes. */
export const KVS_TAG = 0x12;
/** Tag of `prev_kvs`: field 3, bytes. */
export const PREV_KVS_TAG = 0x1a;
const MORE_TAG = 0x18;
const COUNT_TAG = 0x20;
const DELETED_TAG = 0x10;
const SUCCEEDED_TAG = 0x10;
const RESPONSES_TAG = 0x1a;
const RANGE_RESPONSE_TAG = 0x0a;

/** Tags of the members of ResponseOp. */
export const OP_RANGE = 0x0a;
export const OP_PUT = 0x12;
export const OP_DELETE_RANGE = 0x1a;
export const OP_TXN = 0x22;

/** Copying a response of this size costs less than queuing its five or more chunks. */
const JOINED_BYTES_MAX = 4096;

const NOTHING = new Uint8Array(0);

/** Bytes, then key-values, then bytes. */
class KeyValuesMessage implements EncodedMessage {
  readonly size: number;

  constructor(
    private readonly before: Uint8Array,
    private readonly kvs: KeyValueList | undefined,
    private readonly after: Uint8Array,
  ) {
    this.size = before.length + (kvs?.size ?? 0) + after.length;
  }

  writeTo(target: Uint8Array, position: number): number {
    target.set(this.before, position);
    position += this.before.length;
    if (this.kvs !== undefined) position = this.kvs.writeTo(target, position);
    target.set(this.after, position);
    return position + this.after.length;
  }

  chunks(): readonly Uint8Array[] {
    return [this.before, ...(this.kvs?.toChunks() ?? []), this.after];
  }
}

/** A message as the only field of another one, or as a member of ResponseOp. */
class WrappedMessage implements EncodedMessage {
  readonly size: number;

  constructor(
    private readonly tag: number,
    private readonly inner: EncodedMessage,
  ) {
    this.size = 1 + sizeOfVarint(inner.size) + inner.size;
  }

  writeTo(target: Uint8Array, position: number): number {
    target[position++] = this.tag;
    position = writeVarint(target, position, this.inner.size);
    return this.inner.writeTo(target, position);
  }

  chunks(): readonly Uint8Array[] {
    const head = new Uint8Array(1 + sizeOfVarint(this.inner.size));
    head[0] = this.tag;
    writeVarint(head, 1, this.inner.size);
    return [head, ...chunksOf(this.inner)];
  }
}

class TxnMessage implements EncodedMessage {
  readonly size: number;
  private readonly header: Uint8Array;
  private readonly succeeded: boolean;
  private readonly responses: readonly EncodedMessage[];

  constructor(header: Uint8Array, succeeded: boolean, responses: readonly EncodedMessage[]) {
    this.header = header;
    this.succeeded = succeeded;
    this.responses = responses.map((response) => new WrappedMessage(RESPONSES_TAG, response));
    let size = header.length + (succeeded ? 2 : 0);
    for (const response of this.responses) size += response.size;
    this.size = size;
  }

  writeTo(target: Uint8Array, position: number): number {
    target.set(this.header, position);
    position += this.header.length;
    if (this.succeeded) {
      target[position++] = SUCCEEDED_TAG;
      target[position++] = 1;
    }
    for (const response of this.responses) position = response.writeTo(target, position);
    return position;
  }

  chunks(): readonly Uint8Array[] {
    const succeeded = this.succeeded ? [new Uint8Array([SUCCEEDED_TAG, 1])] : [];
    const chunks = [this.header, ...succeeded];
    let small: EncodedMessage[] = [];
    for (const response of this.responses) {
      if (response.size <= JOINED_BYTES_MAX) small.push(response);
      else {
        if (small.length > 0) chunks.push(join(small));
        small = [];
        for (const chunk of chunksOf(response)) chunks.push(chunk);
      }
    }
    if (small.length > 0) chunks.push(join(small));
    return chunks;
  }
}

function chunksOf(message: EncodedMessage): readonly Uint8Array[] {
  return message.chunks?.() ?? [join([message])];
}

function join(messages: readonly EncodedMessage[]): Uint8Array {
  const bytes = new Uint8Array(messages.reduce((sum, { size }) => sum + size, 0));
  let position = 0;
  for (const message of messages) position = message.writeTo(bytes, position);
  return bytes;
}

export function rangeResponse(
  header: Uint8Array,
  kvs: KeyValueList | undefined,
  more: boolean,
  count: number,
): EncodedMessage {
  return new KeyValuesMessage(header, kvs, moreAndCount(more, count));
}

export function putResponse(header: Uint8Array, previous: KeyValueList | undefined): EncodedMessage {
  return new KeyValuesMessage(header, previous, NOTHING);
}

export function deleteRangeResponse(
  header: Uint8Array,
  deleted: number,
  previous: KeyValueList | undefined,
): EncodedMessage {
  if (deleted === 0) return new KeyValuesMessage(header, undefined, NOTHING);
  const before = new Uint8Array(header.length + 1 + sizeOfVarint(deleted));
  before.set(header);
  before[header.length] = DELETED_TAG;
  writeVarint(before, header.length + 1, deleted);
  return new KeyValuesMessage(before, previous, NOTHING);
}

export function txnResponse(
  header: Uint8Array,
  succeeded: boolean,
  responses: readonly EncodedMessage[],
): EncodedMessage {
  return new TxnMessage(header, succeeded, responses);
}

/** `member` is one of the OP constants. */
export function responseOp(member: number, response: EncodedMessage): EncodedMessage {
  return new WrappedMessage(member, response);
}

export function rangeStreamResponse(chunk: EncodedMessage): EncodedMessage {
  return new WrappedMessage(RANGE_RESPONSE_TAG, chunk);
}

function moreAndCount(more: boolean, count: number): Uint8Array {
  if (count === 0 && !more) return NOTHING;
  const bytes = new Uint8Array((more ? 2 : 0) + (count === 0 ? 0 : 1 + sizeOfVarint(count)));
  let position = 0;
  if (more) {
    bytes[position++] = MORE_TAG;
    bytes[position++] = 1;
  }
  if (count !== 0) {
    bytes[position++] = COUNT_TAG;
    writeVarint(bytes, position, count);
  }
  return bytes;
}
