/**
 * A linearizable request that any user may send. Its success proves that the member has applied
 * everything that was committed when the probe started, and that no leader of a later term than the
 * header's had been elected by then. All leases of a client share recent probes.
 */

import { ClusterService, Code, KVService, MaintenanceService, type ResponseHeader } from "@etcd-ts/proto";
import { nowMs } from "../runtime/timers.ts";
import { RequestError } from "./request-error.ts";
import type { CallOptions, RpcClient } from "./rpc-client.ts";
import { tinyRange } from "./tiny-range.ts";

export interface ProbeOptions {
  /** A probe that started this recently is shared. */
  readonly ageMsMax: number;
  readonly timeoutMs: number;
}

export interface ProbeResult {
  /** When the probe started, on the monotonic clock. */
  readonly startMs: number;
  /** Its revision is 0 if the response has none. */
  readonly header: ResponseHeader;
}

interface Probe {
  readonly startMs: number;
  readonly timeoutMs: number;
  readonly result: Promise<ProbeResult>;
}

type Request = (client: RpcClient, options: CallOptions) => Promise<{ header: ResponseHeader | undefined }>;

/** The requests that can serve as a probe, in order of preference. */
const REQUESTS: readonly Request[] = [
  // A gRPC proxy answers this one itself, without a term.
  (client, options) => client.unary(ClusterService.methods.memberList, { linearizable: true }, options),
  // This one needs a permission.
  (client, options) => client.unary(KVService.methods.range, tinyRange(), options),
  // Listing the alarms costs an entry in the raft log.
  (client, options) => client.unary(MaintenanceService.methods.alarm, {}, options),
];
const REJECTIONS: readonly Code[] = [Code.PermissionDenied, Code.Unimplemented];

const probers = new WeakMap<RpcClient, Prober>();

/** Rejects with a {@link RequestError}. A failure is not remembered. */
export function probeQuorum(client: RpcClient, options: ProbeOptions): Promise<ProbeResult> {
  if (!probers.has(client)) probers.set(client, new Prober());
  return probers.get(client)!.run(client, options);
}

class Prober {
  private latest: Probe | undefined;
  /** The index of the request that worked last. */
  private preferred = 0;

  run(client: RpcClient, { ageMsMax, timeoutMs }: ProbeOptions): Promise<ProbeResult> {
    const startMs = nowMs();
    const { latest } = this;
    // A probe with a longer timeout would keep this caller at a stalled member for too long.
    if (latest !== undefined && startMs - latest.startMs <= ageMsMax && latest.timeoutMs <= timeoutMs)
      return latest.result;
    const result = this.send(client, { timeoutMs }).then((header) => ({ startMs, header }));
    this.latest = { startMs, timeoutMs, result };
    result.catch(() => {
      if (this.latest?.result === result) this.latest = undefined;
    });
    return result;
  }

  private async send(client: RpcClient, options: CallOptions): Promise<ResponseHeader> {
    let rejection = new RequestError(
      { code: Code.Unimplemented, message: "no response has a raft term" },
      false,
    );
    for (const index of new Set([this.preferred, ...REQUESTS.keys()])) {
      try {
        const { header } = await REQUESTS[index]!(client, options);
        if (!header?.raftTerm) continue;
        this.preferred = index;
        return header;
      } catch (error) {
        if (!(error instanceof RequestError && REJECTIONS.includes(error.code))) throw error;
        rejection = error;
      }
    }
    throw rejection;
  }
}
