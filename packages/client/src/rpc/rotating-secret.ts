/**
 * A secret that a function of the application provides. The function is called whenever the secret
 * is needed. While it fails or is slow, its last result stands in: an outage of a secret store
 * must not cost a lock whose password or certificate is still valid.
 */

import { errorMessage } from "@etcd-ts/base";
import { Code } from "@etcd-ts/proto";
import { nowMs, waitFor } from "../runtime/timers.ts";
import { RequestError } from "./request-error.ts";

/** A function that returns the current value of a secret. */
export type Provider<T> = () => T | Promise<T>;

export interface SecretOptions<Given, T> {
  /** The name of the option, for messages. */
  readonly name: string;
  readonly provider: Provider<Given>;
  /** Throws if the result is invalid. The message must not quote the secret. */
  readonly parse: (given: Given) => T;
  /** After this time, the function is called again although it has not returned. */
  readonly timeoutMs: number;
  readonly onError: (error: RequestError) => void;
}

/** How long the function may take while an earlier result is at hand. */
const FALLBACK_DELAY_MS = 1000;
const TIMEOUT_MS_MAX = 60_000;

export class RotatingSecret<Given, T> {
  private latest: { readonly value: T; readonly startMs: number } | undefined;
  private pending: { readonly done: Promise<void>; readonly deadlineMs: number } | undefined;
  private error: RequestError | undefined;

  constructor(private readonly options: SecretOptions<Given, T>) {}

  /** Rejects with a transient {@link RequestError} if the function has never returned a value. */
  async get(signal: AbortSignal): Promise<T> {
    const startMs = nowMs();
    if (this.pending === undefined || startMs >= this.pending.deadlineMs) {
      const done: Promise<void> = this.load(startMs).then(() => {
        if (this.pending?.done === done) this.pending = undefined;
      });
      this.pending = { done, deadlineMs: startMs + Math.min(this.options.timeoutMs, TIMEOUT_MS_MAX) };
    }
    const { done, deadlineMs } = this.pending;
    const waitMs = Math.min(deadlineMs - startMs, this.latest ? FALLBACK_DELAY_MS : TIMEOUT_MS_MAX);
    const isDone = await waitFor(done, waitMs, signal);
    if (!isDone && !signal.aborted) this.fail("has not returned in time");
    if (this.latest !== undefined) return this.latest.value;
    throw this.error ?? signal.reason;
  }

  private async load(startMs: number): Promise<void> {
    const { provider, parse } = this.options;
    let hasReturned = false;
    try {
      const given = await provider();
      hasReturned = true;
      const value = parse(given);
      if (startMs >= (this.latest?.startMs ?? 0)) this.latest = { value, startMs };
    } catch (error) {
      // The function's own message can quote a secret, as those of `JSON.parse` do.
      this.fail(hasReturned ? `returned an invalid value: ${errorMessage(error)}` : "failed", error);
    }
  }

  private fail(detail: string, cause?: unknown): void {
    const message = `the ${this.options.name} function ${detail}`;
    const error = new RequestError({ code: Code.Unavailable, message }, true, "not-applied", cause);
    this.error = error;
    // An exception of the callback must not fail the login or the connection.
    queueMicrotask(() => this.options.onError(error));
  }
}
