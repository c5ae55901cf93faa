/**
 * Responses that need no allocation. There is one object for each kind of response; it is filled,
 * written and reused within one call.
 */

import type { EncodedMessage, KeyValueStore } from "@etcd-ts/mvcc";
import { createResponseHeader, type ResponseHeader } from "@etcd-ts/proto";

/** Makes the response headers of all responses that the store does not write itself. */
export class Headers {
  constructor(
    private readonly clusterId: bigint,
    private readonly memberId: bigint,
    private readonly store: KeyValueStore,
  ) {}

  /** A header with the store's current revision. */
  current(): ResponseHeader {
    return this.at(this.store.currentRevision);
  }

  /** `revision` is 0 in responses about the cluster, which do not set it. */
  at(revision: number): ResponseHeader {
    return createResponseHeader({
      clusterId: this.clusterId,
      memberId: this.memberId,
      revision,
      raftTerm: this.store.raftTerm,
    });
  }
}

/** The most frequent responses. Each object is reused, so it is valid only until the next call. */
export class Responses {
  private readonly putResponse: ReusablePutResponse;
  private readonly headerResponse: HeaderOnlyResponse;

  constructor(store: KeyValueStore) {
    this.putResponse = new ReusablePutResponse(store);
    this.headerResponse = new HeaderOnlyResponse(store);
  }

  /** Returns a PutResponse without `prev_kv`. */
  put(revision: number): EncodedMessage {
    this.putResponse.revision = revision;
    return this.putResponse;
  }

  /** A response that contains only a header: CompactionResponse, LeaseRevokeResponse and others. */
  header(): EncodedMessage {
    return this.headerResponse;
  }
}

class ReusablePutResponse implements EncodedMessage {
  revision = 0;

  constructor(private readonly store: KeyValueStore) {}

  get size(): number {
    return this.store.putResponseSize(this.revision);
  }

  writeTo(target: Uint8Array, position: number): number {
    return this.store.writePutResponse(target, position, this.revision);
  }
}

class HeaderOnlyResponse implements EncodedMessage {
  constructor(private readonly store: KeyValueStore) {}

  get size(): number {
    return this.store.headerSize(this.store.currentRevision);
  }

  writeTo(target: Uint8Array, position: number): number {
    return this.store.writeHeader(target, position, this.store.currentRevision);
  }
}
