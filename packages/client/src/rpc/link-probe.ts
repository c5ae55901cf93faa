/**
 * Asks the member behind one connection for a linearizable response. A member that has no leader,
 * is frozen, or cannot apply what has been committed does not give one. Probes bypass the retry
 * loop, because a retry or a login would go to other members.
 */

import {
  ClusterService,
  Code,
  HealthService,
  KVService,
  type Method,
  type ResponseHeader,
} from "@etcd-ts/proto";
import type { Link } from "./link.ts";
import { RequestError } from "./request-error.ts";
import { completeMessage, type PartialMessage } from "./request-message.ts";
import { isMemberFault, isTransient } from "./retry-policy.ts";
import { tinyRange } from "./tiny-range.ts";

/** `unreachable`: connecting has failed. `unknown`: the result says nothing about the member. */
export type Verdict = "served" | "rejected" | "timeout" | "unreachable" | "unknown";

/** Makes a probe read a key, because only the header of such a read has the cluster's revision. */
export interface HeaderRequest {
  readonly key: Uint8Array;
  onHeader(header: ResponseHeader): void;
}

const { memberList } = ClusterService.methods;
const { range } = KVService.methods;

export class LinkProbe {
  /** Whether the connection is known to end at a member, and not at a gRPC proxy. */
  isDirect = false;
  /** Set if listing the members proves nothing with this token. */
  private needsRange: { readonly token: string | undefined } | undefined;

  constructor(private readonly link: Link) {}

  async run(token: string | undefined, timeoutMs: number, wanted?: HeaderRequest): Promise<Verdict> {
    const anonymous = ["hasleader", "true"];
    const metadata = token === undefined ? anonymous : [...anonymous, "token", token];
    const key = wanted?.key;
    const mayList = this.needsRange === undefined || this.needsRange.token !== token;
    if (mayList && !(key && this.isDirect)) {
      const list = await this.send(memberList, { linearizable: true }, metadata, timeoutMs);
      if (list instanceof RequestError && isFailure(list)) return this.verdictOf(list);
      // A gRPC proxy responds by itself, without a term.
      if (list instanceof RequestError || !list.header?.raftTerm) this.needsRange = { token };
      else {
        this.isDirect = true;
        if (key === undefined) return "served";
      }
    }
    let read = await this.send(range, tinyRange(key), metadata, timeoutMs);
    if (read instanceof RequestError && read.errorName === "invalidAuthToken")
      read = await this.send(range, tinyRange(key), anonymous, timeoutMs);
    if (read instanceof RequestError) return this.verdictOf(read);
    if (read.header !== undefined) wanted?.onHeader(read.header);
    return "served";
  }

  /** Whether the connection carries any response to a request that needs no quorum. */
  async responds(timeoutMs: number): Promise<boolean> {
    const response = await this.send(HealthService.methods.check, {}, [], timeoutMs);
    return !(response instanceof RequestError && response.code === Code.DeadlineExceeded);
  }

  private verdictOf(error: RequestError): Verdict {
    const { calls, channel } = this.link;
    if (error.isUnsent && calls.size >= (channel.callsMax ?? Number.POSITIVE_INFINITY)) return "unknown";
    if (error.isUnsent && error.message.includes("connection error")) return "unreachable";
    if (error.code === Code.DeadlineExceeded) return "timeout";
    if (isFailure(error)) return "rejected";
    // A member checks the permission for a read only when it has caught up.
    return error.row?.retry === "reauthenticate" || error.reason === "permissionDenied"
      ? "served"
      : "unknown";
  }

  private send<Request, Response>(
    method: Method<Request, Response>,
    request: NoInfer<PartialMessage<Request>>,
    metadata: readonly string[],
    timeoutMs: number,
  ): Promise<Response | RequestError> {
    return new Promise((resolve) => {
      let bytes: Uint8Array = new Uint8Array();
      const listener = {
        onMessage(message: Uint8Array) {
          bytes = message;
        },
        onStatus({ code, text: message }: { code: number; text: string }, isUnsent: boolean) {
          if (code !== Code.OK) return resolve(new RequestError({ code: code as Code, message }, isUnsent));
          try {
            resolve(method.response.decode(bytes));
          } catch (error) {
            resolve(new RequestError({ code: Code.Internal, message: String(error) }, false));
          }
        },
      };
      const call = this.link.open(method.path, listener, { metadata, timeoutMs }, "pinned");
      call.send(method.request.encode(completeMessage(method.request, request)));
      call.end();
    });
  }
}

function isFailure(error: RequestError): boolean {
  return isMemberFault(error) || isTransient(error);
}
