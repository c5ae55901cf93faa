/**
 * The error class of the API, and the conversion of anything thrown into what is sent. Expected
 * outcomes are values ({@link Status}); the class is for code that must throw: clients, tools, edge
 * code.
 */

import { AssertionError, Code, codeName, errorMessage } from "@etcd-ts/base";
import { ProtoError } from "../wire/proto-error.ts";
import { type ErrorRow, errorByMessage, type Status } from "./error-table.ts";

export class EtcdError extends Error {
  override readonly name: string = "EtcdError";
  readonly code: Code;

  /** `cause` is for the log, and never sent. */
  constructor(status: Status, cause?: unknown) {
    super(status.message, cause === undefined ? undefined : { cause });
    this.code = status.code;
  }

  /** @internal */
  get status(): Status {
    return { code: this.code, message: this.message };
  }

  /** @internal The row of the table with this text. */
  get row(): ErrorRow | undefined {
    return errorByMessage(this.message);
  }
}

/**
 * An outcome without a row. It arrives as Unknown with its own text, like any error that
 * upstream does not map.
 */
export function unknownStatus(message: string): Status {
  return { code: Code.Unknown, message };
}

/** Lock and Election keep the text of an outcome but lose its code. */
export function withoutCode(status: Status): Status {
  return unknownStatus(status.message);
}

/** Converts anything thrown to an outcome. A failed assertion is a bug, and is thrown on. */
export function statusOf(thrown: unknown): Status {
  if (thrown instanceof AssertionError) throw thrown;
  if (thrown instanceof EtcdError) return thrown.status;
  if (thrown instanceof ProtoError) return { code: Code.Internal, message: thrown.message };
  return unknownStatus(errorMessage(thrown));
}

/** The form in which Go prints a status. It appears in the cancel reasons of watches. */
export function describeStatus(status: Status): string {
  return `rpc error: code = ${codeName(status.code)} desc = ${status.message}`;
}
