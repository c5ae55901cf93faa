/**
 * Logins with a password that can change. The cluster and the application never learn a new
 * password at the same moment, so a rejection is transient here, and logins are repeated at a
 * limited rate: each one costs a member a password hash.
 */

import { Code, ERRORS } from "@etcd-ts/proto";
import { check, isObject, type Rule } from "../runtime/arguments.ts";
import { backoffMs, nowMs, sleep } from "../runtime/timers.ts";
import { isError, RequestError } from "./request-error.ts";
import { type Provider, RotatingSecret } from "./rotating-secret.ts";

/** The name and password of an etcd user. */
export interface Credentials {
  readonly user: string;
  readonly password: string;
}

export const CREDENTIALS: Rule = [
  "{ user, password }",
  (value) => isObject(value) && typeof value.user === "string" && typeof value.password === "string",
];

const RETRY_DELAY_MS = 100;
const RETRY_DELAY_MS_MAX = 1000;
/** The pause before rejected credentials are sent again. Different ones are sent at once. */
const RESEND_DELAY_MS = 500;
const RESEND_DELAY_MS_MAX = 5000;

export class RotatingCredentials {
  /** Why the last login failed, if the credentials or their function were the reason. */
  failure: RequestError | undefined;
  private readonly secret: RotatingSecret<Credentials, Credentials>;
  private failures = 0;
  private retryAtMs = 0;
  private rejected: (Credentials & { readonly count: number; readonly resendAtMs: number }) | undefined;

  constructor(provider: Provider<Credentials>, timeoutMs: number, onError: (error: RequestError) => void) {
    const parse = (given: Credentials) => {
      const { user, password } = check("the result", given, CREDENTIALS);
      return { user, password };
    };
    this.secret = new RotatingSecret({ name: "credentials", provider, parse, timeoutMs, onError });
  }

  /** Makes one attempt, after a pause if the last one failed. Calls must not overlap. */
  async logIn(authenticate: (credentials: Credentials) => Promise<void>, closed: AbortSignal): Promise<void> {
    if (this.failure !== undefined) await sleep(this.retryAtMs - nowMs(), closed);
    closed.throwIfAborted();
    const credentials = await this.secret.get(closed).catch((error: RequestError) => this.fail(error));
    const { user, password } = credentials;
    const same =
      this.rejected?.user === user && this.rejected.password === password ? this.rejected : undefined;
    if (same !== undefined && nowMs() < same.resendAtMs) this.fail(rejection());
    try {
      await authenticate(credentials);
    } catch (error) {
      this.failure = undefined;
      if (!isError(error, "authFailed")) throw error;
      const count = same?.count ?? 0;
      const resendAtMs = nowMs() + backoffMs(count, RESEND_DELAY_MS, RESEND_DELAY_MS_MAX);
      this.rejected = { user, password, count: count + 1, resendAtMs };
      this.fail(rejection());
    }
    this.failure = undefined;
    this.rejected = undefined;
    this.failures = 0;
  }

  private fail(error: RequestError): never {
    this.failure = error;
    this.retryAtMs = nowMs() + backoffMs(this.failures++, RETRY_DELAY_MS, RETRY_DELAY_MS_MAX);
    throw error;
  }
}

/**
 * A rejected login with the code Unavailable, which makes watches, lock waiters and renewals retry.
 */
function rejection(): RequestError {
  return new RequestError({ code: Code.Unavailable, message: ERRORS.authFailed.message }, true);
}
