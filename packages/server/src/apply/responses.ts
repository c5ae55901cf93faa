/**
 * Answers that need no allocation. There is one object for each kind of answer; it is filled,
 * written and reused within one call.
 */

import type { EncodedMessage, KeyValueStore } from "@etcd-ts/mvcc";
import { createResponseHeader, type ResponseHeader } from "@etcd-ts/proto";

/** Makes the response headers of all answers that the store does not write itself. */
export class Headers {
  private readonly clusterId: bigint;
  private readonly memberId: bigint;
  private readonly store: KeyValueStore;

  constructor(clusterId: bigint, memberId: bigint, store: KeyValueStore) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.store = store;
  }

  /** A header with the store's current revision. */
  current(): ResponseHeader {
    return this.at(this.store.currentRevision);
  }

  /** `revision` is 0 in answers about the cluster, which do not set it. */
  at(revision: number): ResponseHeader {
    return createResponseHeader({
      clusterId: this.clusterId,
      memberId: this.memberId,
      revision,
      raftTerm: this.store.raftTerm,
    });
  }
}

/** The most frequent answers. Each object is reused, so it is valid only until the next call. */
export class Answers {
  private readonly putAnswer: PutAnswer;
  private readonly headerAnswer: HeaderAnswer;

  constructor(store: KeyValueStore) {
    this.putAnswer = new PutAnswer(store);
    this.headerAnswer = new HeaderAnswer(store);
  }

  /** A PutResponse without `prev_kv`. */
  put(revision: number): EncodedMessage {
    this.putAnswer.revision = revision;
    return this.putAnswer;
  }

  /** A response that contains only a header: CompactionResponse, LeaseRevokeResponse and others. */
  header(): EncodedMessage {
    return this.headerAnswer;
  }
}

class PutAnswer implements EncodedMessage {
  revision = 0;
  private readonly store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.store = store;
  }

  get size(): number {
    return this.store.putResponseSize(this.revision);
  }

  writeTo(target: Uint8Array, position: number): number {
    return this.store.writePutResponse(target, position, this.revision);
  }
}

class HeaderAnswer implements EncodedMessage {
  private readonly store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.store = store;
  }

  get size(): number {
    return this.store.headerSize(this.store.currentRevision);
  }

  writeTo(target: Uint8Array, position: number): number {
    return this.store.writeHeader(target, position, this.store.currentRevision);
  }
}
