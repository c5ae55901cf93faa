/**
 * `--namespace`: adds a prefix to the keys of requests, and removes it from those of responses.
 * Requests and responses are changed in place.
 */

import { concatBytes, equalBytes, utf8Bytes } from "@etcd-ts/base";
import { prefixEnd, ZERO } from "@etcd-ts/client";
import {
  type DeleteRangeResponse,
  decodeClientRequest,
  decodeEvent,
  decodeKeyValue,
  ERRORS,
  EtcdError,
  encodeEvent,
  encodeKeyValue,
  KVService,
  LeaseService,
  type Method,
  type PutResponse,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";
import type { Forward } from "./caller.ts";

const { range, put, deleteRange, txn } = KVService.methods;
const { leaseTimeToLive } = LeaseService.methods;

export interface KeyRange {
  key: Uint8Array;
  rangeEnd?: Uint8Array;
}

export type KvRequest = KeyRange | TxnRequest;
type KvResponse = RangeResponse | PutResponse | DeleteRangeResponse | TxnResponse;

/** Whether the method is unary and names keys. */
export function isKvMethod(method: Method): method is Method<KvRequest, KvResponse> {
  return method === range || method === put || method === deleteRange || method === txn;
}

/** Every key and range that a request names, at any depth. */
export function rangesOf(request: KvRequest, ranges: KeyRange[] = []): KeyRange[] {
  if ("key" in request) ranges.push(request);
  else {
    for (const compare of request.compare) ranges.push(compare);
    for (const { value } of [...request.success, ...request.failure]) if (value) rangesOf(value, ranges);
  }
  return ranges;
}

export class Namespace {
  private readonly prefix: Uint8Array;

  constructor(prefix: string) {
    this.prefix = utf8Bytes(prefix);
  }

  wrap(forward: Forward): Forward {
    return async (call, method, bytes) => {
      if (method === leaseTimeToLive) {
        const response = leaseTimeToLive.response.decode(await forward(call, method, bytes));
        return leaseTimeToLive.response.encode({ ...response, keys: this.stripKeys(response.keys) });
      }
      if (!isKvMethod(method)) return forward(call, method, bytes);
      const request = method.request.encode(this.prefixRequest(decodeClientRequest(method, bytes)));
      const response = method.response.decode(await forward(call, method, request));
      this.stripResponse(response);
      return method.response.encode(response);
    };
  }

  /** Throws for an empty key, which the member could not recognize behind the prefix. */
  prefixRequest<T extends KvRequest>(request: T): T {
    for (const range of rangesOf(request)) {
      if (range.key.length === 0) throw new EtcdError(ERRORS.emptyKey);
      this.prefixRange(range);
    }
    return request;
  }

  prefixRange(range: KeyRange): void {
    const { prefix } = this;
    const { key, rangeEnd } = range;
    range.key = concatBytes([prefix, key]);
    if (rangeEnd?.length)
      range.rangeEnd = equalBytes(rangeEnd, ZERO) ? prefixEnd(prefix) : concatBytes([prefix, rangeEnd]);
  }

  stripResponse(response: KvResponse | undefined): void {
    if (response === undefined) return;
    if ("kvs" in response) response.kvs = response.kvs.map((kv) => this.stripKeyValue(kv));
    else if ("prevKvs" in response) response.prevKvs = response.prevKvs.map((kv) => this.stripKeyValue(kv));
    else if ("responses" in response) for (const { value } of response.responses) this.stripResponse(value);
    else response.prevKv &&= this.stripKeyValue(response.prevKv);
  }

  stripEvent(bytes: Uint8Array): Uint8Array {
    const event = decodeEvent(bytes);
    event.kv &&= this.stripKeyValue(event.kv);
    event.prevKv &&= this.stripKeyValue(event.prevKv);
    return encodeEvent(event);
  }

  /** Omits the keys outside the namespace. */
  private stripKeys(keys: readonly Uint8Array[]): Uint8Array[] {
    const { length } = this.prefix;
    return keys
      .filter((key) => equalBytes(key.subarray(0, length), this.prefix))
      .map((key) => key.subarray(length));
  }

  private stripKeyValue(bytes: Uint8Array): Uint8Array {
    const kv = decodeKeyValue(bytes);
    kv.key = kv.key.subarray(this.prefix.length);
    return encodeKeyValue(kv);
  }
}
