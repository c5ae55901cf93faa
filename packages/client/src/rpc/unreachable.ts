/** The client library's error for a call that reached no endpoint. etcdctl keeps Go's texts. */

import type { Status } from "@etcd-ts/proto";
import { type RequestError, UNREACHABLE } from "./request-error.ts";

const GO_WORDS = /^transport: (Error while dialing: )?(dial tcp: )?/;

/** `failures` has the last error at each endpoint that was tried. */
export function unreachableStatus({ code }: Status, failures: ReadonlyMap<string, RequestError>): Status {
  const causes = [...failures].map(
    ([endpoint, { message }]) => `${endpoint} (${causeOf(endpoint, message)})`,
  );
  return { code, message: `${UNREACHABLE}${causes.join(", ")}` };
}

export function isConnectionFailure({ isUnsent, message }: RequestError): boolean {
  return isUnsent && /connection error: |connections to become ready|connection takes too long/.test(message);
}

function causeOf(endpoint: string, message: string): string {
  const quoted = /connection error: desc = (".*")$/.exec(message)?.[1];
  if (quoted === undefined) return "no response";
  const cause = String(JSON.parse(quoted)).replace(GO_WORDS, "");
  if (!cause.startsWith("error reading server preface")) return cause;
  if (cause.endsWith("HTTP/1.1 header")) return "it responds with HTTP/1.1, not gRPC; is it the peer port?";
  const hint = /^(https|unixs):/.test(endpoint)
    ? "it may require a client certificate"
    : "if it expects TLS, use https:// or the option tls";
  return `the server closed the connection: ${cause.replace(/^.*?: /, "")}; ${hint}`;
}
