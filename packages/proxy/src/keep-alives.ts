/**
 * Coalesces lease keep-alives. At most one renewal is in flight for each lease and caller, and the
 * requests that arrive meanwhile share the next one. A response therefore always comes from a
 * renewal that began after its request, and a client can trust its TTL.
 */

import { mapKey } from "@etcd-ts/base";
import type { StreamCall, StreamListener } from "@etcd-ts/grpc";
import { Code, decodeClientRequest, EtcdError, LeaseService } from "@etcd-ts/proto";
import { BalancedCall, type Balancer } from "./balancer.ts";
import { type Caller, callerOf, failCall } from "./caller.ts";
import { KEEP_ALIVES, STREAM_KEEP_ALIVES } from "./limits.ts";

const { leaseKeepAlive } = LeaseService.methods;
const RENEWAL_TIMEOUT_MS = 5000;
/** Counted against a client's memory budget. */
const PENDING_BYTES = 2048;

type Renewal = Promise<Uint8Array>;

export class KeepAlives {
  private pendingTotal = 0;
  private readonly renewals = new Map<string, { readonly ended: Promise<unknown>; next?: Renewal }>();

  constructor(private readonly balancer: Balancer) {}

  /** Responses have the order of their requests. */
  serve(call: StreamCall): StreamListener {
    let responded = Promise.resolve();
    let pending = 0;
    let isBlocked = false;
    const updateFlow = () => (isBlocked || pending >= STREAM_KEEP_ALIVES ? call.pause() : call.resume());
    const respond = async (message: Uint8Array, previous: Promise<void>) => {
      if (this.pendingTotal >= KEEP_ALIVES) return call.fail(Code.Unavailable, "too many keep-alives");
      const renewal = this.renew(callerOf(call), decodeClientRequest(leaseKeepAlive, message).id);
      this.pendingTotal++;
      const response = await renewal.finally(() => this.pendingTotal--);
      await previous;
      isBlocked = !call.send(response);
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
        pending++;
        if (pending >= STREAM_KEEP_ALIVES) call.pause();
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
    const key = mapKey(caller.id + id);
    const inFlight = this.renewals.get(key);
    if (inFlight !== undefined) {
      inFlight.next ??= inFlight.ended.then(() => this.renew(caller, id));
      return inFlight.next;
    }
    const request = leaseKeepAlive.request.encode({ id });
    const deadlineMs = performance.now() + RENEWAL_TIMEOUT_MS;
    const renewal = new BalancedCall(this.balancer, leaseKeepAlive, request, caller, deadlineMs).response;
    const remove = () => this.renewals.delete(key);
    this.renewals.set(key, { ended: renewal.then(remove, remove) });
    return renewal;
  }
}
