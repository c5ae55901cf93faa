/** The client's log on standard error: upstream's JSON lines, or plain warnings for a person. */

import type { LogFields, LogLevel } from "@etcd-ts/base";
import type { ConnectionChange, FailedAttempt } from "@etcd-ts/client";
import { isPersonReading, jsonLine, plainLine } from "@etcd-ts/logging";
import { Code } from "@etcd-ts/proto";
import { writeInBackground } from "../output/background-write.ts";

/** Further lines are dropped while nobody reads the log. */
const PENDING_LINES_MAX = 1000;

/** The lines that are being written, if the log must not block. */
let pendingLines: Set<Promise<void>> | undefined;

/** For work that renews a lease, which would expire while a line waits for a full pipe. */
export async function withBackgroundLog(work: () => Promise<void>): Promise<void> {
  const lines = new Set<Promise<void>>();
  pendingLines = lines;
  try {
    await work();
  } finally {
    await Promise.all(lines);
    pendingLines = undefined;
  }
}

export function logLine(
  caller: string,
  level: LogLevel,
  logger: string,
  message: string,
  fields: LogFields,
): void {
  if (isPersonReading()) {
    const line = { level, message, fields: { ...fields, stacktrace: undefined } };
    if (level !== "info") writeLine(plainLine(line));
    return;
  }
  const now = new Date();
  const zone = -now.getTimezoneOffset();
  const local = new Date(now.getTime() + zone * 60_000).toISOString().slice(0, -1);
  const time = `${local}000${zone === 0 ? "Z" : offsetText(zone)}`;
  writeLine(jsonLine({ level, time, logger, caller, message, fields }));
}

function writeLine(line: string): void {
  const lines = pendingLines;
  if (lines === undefined) process.stderr.write(line);
  else if (lines.size < PENDING_LINES_MAX) {
    const written = writeInBackground(Buffer.from(line), true, "stderr");
    lines.add(written);
    void written.then(() => lines.delete(written));
  }
}

function offsetText(minutes: number): string {
  const two = (part: number) => String(part).padStart(2, "0");
  const size = Math.abs(minutes);
  return `${minutes < 0 ? "-" : "+"}${two(Math.floor(size / 60))}${two(size % 60)}`;
}

const HINTS: readonly (readonly [reason: RegExp, hint: string])[] = [
  [/connection refused|no such file/, "Is etcd running there? --endpoints selects another address."],
  [/missing port/, "Add the client port, which is usually 2379."],
  [/HTTP\/1\.1 header/, "This is not a client port. Clients usually use 2379; 2380 is for members."],
  [/unknown authority/, "Pass the certificate of the server's CA with --cacert."],
  [/certificate required|bad certificate/, "Pass a trusted client certificate with --cert and --key."],
  [/handshake failed: (EOF|.*first record)/, "If the server does not use TLS, use http://."],
  [/server preface/, "If the server uses TLS, use https:// with --cacert, --cert and --key."],
];

/**
 * Tells a person why a client waits. It is silent while an endpoint remains to be tried, and about
 * errors that the command itself reports.
 */
export class ConnectionAdvice {
  private readonly endpointCount: number;
  private readonly failures = new Map<string, string>();
  private hasReported = false;

  constructor(endpoints: readonly string[]) {
    this.endpointCount = new Set(endpoints).size;
  }

  readonly onState = ({ server, state, reason }: ConnectionChange): void => {
    if (state === "ready") {
      this.failures.clear();
      this.hasReported = false;
    } else if (state === "failed") {
      this.failures.set(server, reason);
      if (this.failures.size >= this.endpointCount) this.report();
    }
  };

  readonly onFailedAttempt = ({ endpoint, error }: FailedAttempt): void => {
    if (error.code !== Code.DeadlineExceeded) return;
    if (this.failures.size > 0) this.report();
    else say(`no response from ${endpoint}: it is unreachable, slow or has no quorum`);
  };

  private report(): void {
    if (this.hasReported) return;
    this.hasReported = true;
    for (const [server, reason] of this.failures) {
      const cause = reason
        .replace(/^transport: (Error while dialing: dial .*?: (connect: |address \S+: )?)?/, "")
        .replace("authentication handshake", "TLS handshake")
        .replace(/.*HTTP\/1\.1 header$/, "it responds with HTTP/1.1, not gRPC");
      say(`cannot connect to ${server}: ${cause}`);
    }
    const hint = HINTS.find(([pattern]) => pattern.test([...this.failures.values()].join("\n")));
    if (hint !== undefined) say(hint[1]);
  }
}

function say(message: string): void {
  writeLine(plainLine({ level: "info", message, fields: undefined }));
}
