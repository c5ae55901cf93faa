/**
 * Logs requests that took longer than the operator's limits (`--warning-apply-duration`,
 * `--warning-unary-request-duration`): entries when they are applied, and unary calls when they are
 * completed. Reads are reported as applied requests too, as upstream does.
 *
 * Not responsible for: measuring (the applier and the gRPC engine do it). {@link isExactFor}
 * says how precisely.
 */

import { formatMilliseconds, HERE, type Logger } from "@etcd-ts/base";
import type { SlowCallMonitor, UnaryCall } from "@etcd-ts/grpc";
import { KVService, UsageService } from "@etcd-ts/proto";
import { entryText, keyText, requestText } from "./request-text.ts";
import { bytesFields, countField, firstBytesField, numberField, wireFields } from "./wire-fields.ts";

export interface SlowRequestLimits {
  readonly applyMs: number;
  readonly unaryMs: number;
}

/** Below this limit, times that are only measured once a turn are too inaccurate. */
const COARSE_LIMIT_MS = 10;

/** For slower calls, the line says how they spent their time. */
const TRACE_LIMIT_MS = 100;

const { range, put, deleteRange, txn } = KVService.methods;
const NOTHING = new Uint8Array(0);
const HEADER_FIELD = 1;
const REVISION_FIELD = 3;
const KVS_FIELD = 2;
const DELETED_FIELD = 2;
const SUCCEEDED_FIELD = 2;
const RESPONSES_FIELD = 3;
const RANGE_OPERATION_FIELD = 1;

export interface AppliedRequest {
  readonly data: Uint8Array;
  readonly tookMs: number;
  /** Size of the response. -1 if no caller on this member waited for one. */
  readonly responseBytes: number;
  readonly error: string;
}

export class SlowRequests implements SlowCallMonitor {
  /** Number of lines "apply request took too long" so far. */
  slowApplies = 0;
  private traces = 0;
  readonly limitMs: number;
  readonly applyLimitMs: number;
  readonly isExact: boolean;

  /**
   * `clockMs` must be as exact as {@link isExactFor} requires. `timeBefore` formats the time a
   * number of milliseconds ago.
   */
  constructor(
    private readonly logger: Logger,
    private readonly limits: SlowRequestLimits,
    private readonly clockMs: () => number,
    private readonly timeBefore: (ms: number) => string,
  ) {
    this.limitMs = Math.min(limits.applyMs, limits.unaryMs, TRACE_LIMIT_MS);
    this.applyLimitMs = limits.applyMs;
    this.isExact = isExactFor(limits);
  }

  nowMs(): number {
    return this.clockMs();
  }

  onApplied({ data, tookMs, responseBytes, error }: AppliedRequest): void {
    this.slowApplies++;
    this.logApply(tookMs, error, () => ({
      prefix: "",
      request: entryText(data),
      response: responseBytes < 0 ? "" : `size:${responseBytes}`,
    }));
  }

  onSlow(
    call: UnaryCall,
    request: Buffer,
    tookMs: number,
    response: Uint8Array | undefined,
    error: string,
  ): void {
    // The measurements and scans of `etcdctl top` are meant to take long.
    if (call.path.startsWith(`/${UsageService.name}/`)) return;
    if (tookMs > this.limits.applyMs && isRead(call.path, request)) {
      this.slowApplies++;
      this.logApply(tookMs, error, () => readText(call.path, request, response));
    }
    if (tookMs > this.limits.unaryMs) this.logUnary(call, request, tookMs, response);
    if (tookMs > TRACE_LIMIT_MS && isTraced(call.path)) this.logTrace(call.path, request, tookMs, response);
  }

  private logTrace(path: string, request: Buffer, tookMs: number, response: Uint8Array | undefined): void {
    const id = ++this.traces;
    this.logger.info(HERE, "trace", () => {
      const { operation, detail, step } = traceOf(path, request, response);
      const steps = step === "" ? [] : [`'${step}'  (duration: ${formatMilliseconds(tookMs)})`];
      return {
        trace_id: id,
        operation,
        detail: `{${detail}}`,
        duration: formatMilliseconds(tookMs),
        start: this.timeBefore(tookMs),
        end: this.timeBefore(0),
        steps,
        step_count: steps.length,
      };
    });
  }

  private logApply(tookMs: number, error: string, text: () => AppliedText): void {
    this.logger.warn(HERE, "apply request took too long", () => ({
      took: formatMilliseconds(tookMs),
      "expected-duration": formatMilliseconds(this.limits.applyMs),
      ...text(),
      ...(error === "" ? {} : { error }),
    }));
  }

  private logUnary(call: UnaryCall, request: Buffer, tookMs: number, response: Uint8Array | undefined): void {
    this.logger.warn(HERE, "request stats", () => {
      const counts = unaryCounts(call.path, request, response);
      return {
        "start time": this.timeBefore(tookMs),
        "time spent": formatMilliseconds(tookMs),
        remote: call.peer.address,
        "response type": call.path,
        "request count": counts.requests,
        "request size": counts.requestBytes,
        "response count": counts.responses,
        "response size": counts.responseBytes,
        "request content": counts.text,
      };
    });
  }
}

/** Whether the limits are so small that every request must be measured. */
export function isExactFor({ applyMs, unaryMs }: SlowRequestLimits): boolean {
  return Math.min(applyMs, unaryMs) < COARSE_LIMIT_MS;
}

/** What was applied, and what came of it. */
interface AppliedText {
  readonly prefix: string;
  readonly request: string;
  readonly response: string;
}

function readText(path: string, request: Buffer, response: Uint8Array | undefined): AppliedText {
  const size = response === undefined ? "" : ` size:${response.length}`;
  if (path === range.path) {
    return {
      prefix: "read-only range ",
      request: requestText(range.request.typeName, request),
      response:
        response === undefined ? "" : `range_response_count:${countField(response, KVS_FIELD)}${size}`,
    };
  }
  return {
    prefix: "read-only txn ",
    request: requestText(txn.request.typeName, request),
    response: response === undefined ? "" : `${txnResponseText(response)}${size}`,
  };
}

function isTraced(path: string): boolean {
  return path === put.path || path === range.path || path === txn.path;
}

interface Trace {
  readonly operation: string;
  readonly detail: string;
  /** What the call spent its time on, as far as known. */
  readonly step: string;
}

function traceOf(path: string, request: Buffer, response: Uint8Array | undefined): Trace {
  const fields = wireFields(request);
  const [first, second] = [1, 2].map((number) => keyText(bytesFields(fields, number)[0] ?? NOTHING));
  const revision = response === undefined ? "" : `response_revision:${revisionOf(response)}; `;
  switch (path) {
    case put.path: {
      const detail = `key:${first}; req_size:${request.length}; ${revision}`;
      return { operation: "put", detail, step: "process raft request" };
    }
    case range.path: {
      const count = response === undefined ? "" : `response_count:${countField(response, KVS_FIELD)}; `;
      return {
        operation: "range",
        detail: `range_begin:${first}; range_end:${second}; ${count}${revision}`,
        step: "",
      };
    }
    default: {
      const isRead = isReadOnly(request);
      const detail = `read_only:${isRead}; ${revision}`;
      return { operation: "transaction", detail, step: isRead ? "" : "process raft request" };
    }
  }
}

function revisionOf(response: Uint8Array): number {
  const header = firstBytesField(response, HEADER_FIELD);
  return header === undefined ? 0 : numberField(wireFields(header), REVISION_FIELD);
}

interface UnaryCounts {
  readonly requests: number;
  readonly requestBytes: number;
  readonly responses: number;
  readonly responseBytes: number;
  readonly text: string;
}

const NOT_COUNTED: UnaryCounts = {
  requests: -1,
  requestBytes: -1,
  responses: -1,
  responseBytes: -1,
  text: "",
};

function unaryCounts(path: string, request: Buffer, response: Uint8Array | undefined): UnaryCounts {
  const sizes = { requestBytes: request.length, responseBytes: response?.length ?? 0 };
  switch (path) {
    case range.path: {
      const responses = response === undefined ? 0 : countField(response, KVS_FIELD);
      return { requests: 0, responses, ...sizes, text: requestText(range.request.typeName, request) };
    }
    case put.path:
      return { requests: 1, responses: 0, ...sizes, text: requestText(put.request.typeName, request) };
    case deleteRange.path: {
      const responses = response === undefined ? 0 : numberField(wireFields(response), DELETED_FIELD);
      return { requests: 0, responses, ...sizes, text: requestText(deleteRange.request.typeName, request) };
    }
    case txn.path:
      return txnCounts(request, response);
    default:
      return NOT_COUNTED;
  }
}

/** Counts the operations of the branch that was executed. */
function txnCounts(request: Buffer, response: Uint8Array | undefined): UnaryCounts {
  const succeeded = response !== undefined && numberField(wireFields(response), SUCCEEDED_FIELD) !== 0;
  const branch = bytesFields(wireFields(request), succeeded ? 2 : 3);
  return {
    requests: branch.length,
    requestBytes: branch.reduce((sum, operation) => sum + operation.length, 0),
    responses: 0,
    responseBytes: response?.length ?? 0,
    text: requestText(txn.request.typeName, request),
  };
}

function isRead(path: string, request: Buffer): boolean {
  return path === range.path || (path === txn.path && isReadOnly(request));
}

function isReadOnly(request: Buffer): boolean {
  const fields = wireFields(request);
  const operations = [...bytesFields(fields, 2), ...bytesFields(fields, 3)];
  return operations.every((operation) => wireFields(operation).has(RANGE_OPERATION_FIELD));
}

function txnResponseText(response: Uint8Array): string {
  const parts = bytesFields(wireFields(response), RESPONSES_FIELD).map((response) => {
    const ranged = bytesFields(wireFields(response), RANGE_OPERATION_FIELD)[0];
    return ranged === undefined ? "" : `range_response_count:${countField(ranged, KVS_FIELD)}`;
  });
  return `responses:<${parts.join(" ")}>`;
}
