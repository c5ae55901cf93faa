/**
 * Reads one request from JSON in chunks, and returns its wire form. The reader's memory depends
 * only on the largest message that the server accepts. A larger request is still read to its end,
 * so that the error can contain its size.
 */

import { Code } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { badRequest, type FaultListener, internalErrorStatus } from "./gateway-error.ts";
import { JsonScanner } from "./json-scanner.ts";
import { JsonToken } from "./json-token.ts";
import { JSON_BYTES_FACTOR, TOKEN_BYTES_FACTOR } from "./limits.ts";
import type { MessagePlan } from "./message-plan.ts";
import { RequestBuilder } from "./request-builder.ts";

export type RequestOutcome =
  | { readonly kind: "request"; readonly message: Buffer }
  /** Only white space. */
  | { readonly kind: "nothing" }
  | { readonly kind: "rejected"; readonly status: Status };

/** The expected type and mode of a request, and who receives exceptions while it is read. */
export interface RequestForm extends FaultListener {
  readonly plan: MessagePlan;
  /** Whether bytes are given as text, and not as base64. */
  readonly textMode: boolean;
  readonly messageBytesMax: number;
}

const TOO_LONG: Status = { code: Code.ResourceExhausted, message: "http: request body too large" };

export class RequestReader {
  /** Undefined until the request has ended. */
  outcome: RequestOutcome | undefined;
  private readonly faults: FaultListener;
  private readonly messageBytesMax: number;
  private readonly token: JsonToken;
  private readonly builder: RequestBuilder;
  private readonly scanner: JsonScanner;
  private jsonBytes = 0;

  constructor(form: RequestForm) {
    const { plan, textMode, messageBytesMax } = form;
    this.faults = form;
    this.messageBytesMax = messageBytesMax;
    this.token = new JsonToken(messageBytesMax * TOKEN_BYTES_FACTOR);
    this.builder = new RequestBuilder(plan, textMode, this.token, messageBytesMax);
    this.scanner = new JsonScanner(this.builder, this.token);
  }

  get isDone(): boolean {
    return this.outcome !== undefined;
  }

  /** Memory that the request uses so far. */
  get heldBytes(): number {
    return this.scanner.heldBytes + this.token.heldBytes + this.builder.message.heldBytes;
  }

  /**
   * Continues to read. Returns the position where it stopped: the end of the bytes or of the
   * request.
   */
  read(bytes: Buffer, from: number): number {
    try {
      return this.scan(bytes, from);
    } catch (error) {
      this.outcome = rejected(internalErrorStatus(this.faults, error));
      return bytes.length;
    }
  }

  private scan(bytes: Buffer, from: number): number {
    const to = this.scanner.read(bytes, from);
    this.jsonBytes += to - from;
    const { syntaxError, isWhole } = this.scanner;
    if (syntaxError !== undefined) this.outcome = rejected(badRequest(syntaxError));
    else if (isWhole) this.outcome = this.whole();
    else if (this.jsonBytes > this.messageBytesMax * JSON_BYTES_FACTOR) this.outcome = this.endless();
    return to;
  }

  /** Called when no more bytes come. */
  end(): RequestOutcome {
    if (this.outcome !== undefined) return this.outcome;
    try {
      this.scanner.end();
      if (this.scanner.isWhole) return this.whole();
    } catch (error) {
      return rejected(internalErrorStatus(this.faults, error));
    }
    return this.scanner.isEmpty ? { kind: "nothing" } : rejected(badRequest("unexpected EOF"));
  }

  private whole(): RequestOutcome {
    const { schemaError, message } = this.builder;
    if (schemaError !== undefined) return rejected(badRequest(schemaError));
    if (message.isTooLarge) return rejected(this.tooLarge(message.size));
    return { kind: "request", message: message.finish() };
  }

  private endless(): RequestOutcome {
    const { message } = this.builder;
    if (this.token.isCut) return rejected(this.tooLarge(message.size + this.token.length));
    return rejected(message.isTooLarge ? this.tooLarge(message.size) : TOO_LONG);
  }

  private tooLarge(size: number): Status {
    const text = `grpc: received message larger than max (${size} vs. ${this.messageBytesMax})`;
    return { code: Code.ResourceExhausted, message: text };
  }
}

function rejected(status: Status): RequestOutcome {
  return { kind: "rejected", status };
}

/** Reads the single request in a complete body. Everything behind it is ignored. */
export function readRequest(body: Buffer, form: RequestForm): RequestOutcome {
  const reader = new RequestReader(form);
  reader.read(body, 0);
  return reader.end();
}
