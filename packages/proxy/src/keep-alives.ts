/**
 * Coalesces lease keep-alives. At most one renewal is in flight for each lease and caller, and the
 * requests that arrive meanwhile share the next one. A response therefore always comes from a
 * renewal that began after its request, and a client can trust its TTL.
 */

import type { RpcClient } from "@etcd-ts/client";
import type { StreamCall, StreamListener } from "@etcd-ts/grpc";
import { Code, EtcdError, type LeaseKeepAliveResponse, LeaseService } from "@etcd-ts/proto";
import { type Caller, callerOf, failCall } from "./caller.ts";

const { leaseKeepAlive } = LeaseService.methods;
const RENEWAL_TIMEOUT_MS = 5000;
/** A stream is not read while this many of its requests are pending. */
const PENDING_MAX = 128;
/** Counted against a client's memory budget. */
const PENDING_BYTES = 2048;

type Renewal = Promise<LeaseKeepAliveResponse>;

export class KeepAlives {
  private readonly client: RpcClient;
  private readonly renewals = new Map<string, { readonly ended: Promise<unknown>; next?: Renewal }>();

  constructor(client: RpcClient) {
    this.client = client;
  }

  /** Responses have the order of their requests. */
  serve(call: StreamCall): StreamListener {
    let responded = Promise.resolve();
    let pending = 0;
    let isBlocked = false;
    const updateFlow = () => (isBlocked || pending >= PENDING_MAX ? call.pause() : call.resume());
    const respond = async (message: Uint8Array, previous: Promise<void>) => {
      const response = await this.renew(callerOf(call), leaseKeepAlive.request.decode(message).id);
      await previous;
      isBlocked = !call.send(leaseKeepAlive.response.encode(response));
      pending--;
      call.hold(-PENDING_BYTES);
      updateFlow();
    };
    return {
      onMessage(message) {
        call.hold(PENDING_BYTES);
        responded = respond(message, responded).catch((error) => {
          // The deadline was the proxy's. Unavailable makes the client retry.
          if (error instanceof EtcdError && error.code === Code.DeadlineExceeded)
            call.fail(Code.Unavailable, error.message);
          else failCall(call, error, { isStream: true });
        });
        if (++pending >= PENDING_MAX) call.pause();
      },
      onHalfClose: () => void responded.then(() => call.end()),
      onCancel() {},
      onDrain() {
        isBlocked = false;
        updateFlow();
      },
    };
  }

  private renew(caller: Caller, id: bigint): Renewal {
    const key = caller.id + id;
    const inFlight = this.renewals.get(key);
    if (inFlight !== undefined) {
      inFlight.next ??= inFlight.ended.then(() => this.renew(caller, id));
      return inFlight.next;
    }
    const renewal = this.client.invoke(
      leaseKeepAlive,
      { id },
      { metadata: caller.metadata, timeoutMs: RENEWAL_TIMEOUT_MS },
    );
    const remove = () => this.renewals.delete(key);
    this.renewals.set(key, { ended: renewal.then(remove, remove) });
    return renewal;
  }
}
