/**
 * The users who are logged in at this member. `--auth-token` chooses the kind of tokens: ones that
 * all members store (`simple`), ones that are signed (`jwt`), or none.
 *
 * Not replicated: a member loses its simple tokens when it restarts.
 */

import type { Random } from "@etcd-ts/base";
import type { AuthListener } from "./auth-store.ts";
import type { JwtSession, JwtTokens } from "./jwt-tokens.ts";
import type { Identity } from "./permission-check.ts";
import { indexOfToken, newTokenLetters, SimpleTokens, simpleTokenAt } from "./simple-tokens.ts";

export type TokenKind =
  | { readonly kind: "simple"; readonly ttlSeconds: number }
  | { readonly kind: "jwt"; readonly tokens: JwtTokens }
  | { readonly kind: "none" };

/** What logins need from the host. */
export interface LoginPorts {
  /** A source of unpredictable numbers. */
  readonly secrets: Random;
  /** Milliseconds since 1970, to check the times of signed tokens. */
  wallMs(): number;
  /** `--client-cert-auth`: the CN of a client's certificate is a user name. */
  readonly takesCertificates: boolean;
}

/**
 * `after`: the token may be valid, but this member can only decide once it has applied the entry at
 * this index.
 */
export type LoginResult = Identity | { readonly after: number } | undefined;

const DEFAULT_TTL_SECONDS = 300;

/** Logins with `--auth-token simple`, for members in tests. */
export function defaultLogins(secrets: Random): Logins {
  const kind: TokenKind = { kind: "simple", ttlSeconds: DEFAULT_TTL_SECONDS };
  return new Logins(kind, { secrets, wallMs: () => 0, takesCertificates: false });
}

/** A call that waits for the entry of its token. */
interface Waiter {
  readonly index: number;
  readonly untilMs: number;
  readonly then: () => void;
}

/**
 * This many calls can wait for the entry that made their token. A forged token can name an entry
 * far in the future.
 */
export const TOKENS_AWAITED = 10_000;

/** This many verified JWTs are cached, since checking a signature costs more than a request. */
export const SIGNED_TOKENS_REMEMBERED = 10_000;

/** A token must be short, since that of a stream is looked up for each of its messages. */
export const TOKEN_BYTES = 16 * 1024;

export class Logins implements AuthListener {
  private readonly simple: SimpleTokens;
  private waiters: Waiter[] = [];
  /** The lowest index that a caller waits for. Infinity if there is none. */
  private nextAwaited = Number.POSITIVE_INFINITY;
  /** Caches the sessions of tokens whose signatures are verified. */
  private readonly signed = new Map<string, JwtSession>();
  /** The holders of tokens that failed verification. A call presents its token many times. */
  private rejected = new WeakSet<object>();

  constructor(
    private kind: TokenKind,
    private readonly ports: LoginPorts,
  ) {
    this.simple = new SimpleTokens(kind.kind === "simple" ? kind.ttlSeconds : DEFAULT_TTL_SECONDS);
  }

  get takesCertificates(): boolean {
    return this.ports.takesCertificates;
  }

  get kindName(): TokenKind["kind"] {
    return this.kind.kind;
  }

  /** Signed tokens of the old keys are no longer valid. */
  replaceKeys(kind: TokenKind): void {
    this.kind = kind;
    this.signed.clear();
    this.rejected = new WeakSet();
  }

  /**
   * Random letters for the entry that logs a user in. Every member computes the token from them.
   */
  newLetters(): string {
    return this.kind.kind === "simple" ? newTokenLetters(this.ports.secrets) : "";
  }

  /**
   * Called when the entry at `index` has logged `user` in. Returns the token for the client that
   * asked here, or undefined if this member can only verify tokens.
   */
  add(user: string, letters: string, index: number, authRevision: number, nowMs: number): string | undefined {
    if (this.kind.kind === "jwt") return this.kind.tokens.issue(user, authRevision, this.ports.wallMs());
    const token = simpleTokenAt(index, letters);
    this.simple.add(token, user, nowMs);
    return token;
  }

  /**
   * Returns the user of a token, or undefined if it is not valid. `holder` is an object that always
   * has this token, such as a call's metadata: a forged signature is verified once for each.
   */
  find(token: string, appliedIndex: number, authRevision: number, nowMs: number, holder = {}): LoginResult {
    if (token.length > TOKEN_BYTES) return undefined;
    if (this.kind.kind === "jwt") return this.findSigned(this.kind.tokens, token, holder);
    const index = indexOfToken(token);
    if (index === undefined) return undefined;
    if (index > appliedIndex) return { after: index };
    const user = this.simple.userOf(token, nowMs);
    return user === undefined ? undefined : { user, authRevision };
  }

  private findSigned(tokens: JwtTokens, token: string, holder: object): Identity | undefined {
    const session = this.signed.get(token) ?? this.readSigned(tokens, token, holder);
    const nowMs = this.ports.wallMs();
    if (session === undefined || nowMs < session.startsMs || nowMs >= session.endsMs) return undefined;
    return { user: session.user, authRevision: session.authRevision };
  }

  private readSigned(tokens: JwtTokens, token: string, holder: object): JwtSession | undefined {
    const session = this.rejected.has(holder) ? undefined : tokens.read(token);
    if (session === undefined) {
      this.rejected.add(holder);
      return undefined;
    }
    if (this.signed.size >= SIGNED_TOKENS_REMEMBERED) {
      const [oldest] = this.signed.keys();
      this.signed.delete(oldest!);
    }
    this.signed.set(token, session);
    return session;
  }

  /**
   * Calls `then` when the entry at `index` is applied, or when the time is over. Returns false if
   * too many callers wait; `then` is never called in that case.
   */
  wait(index: number, untilMs: number, then: () => void): boolean {
    const furthest = this.waiters.length < TOKENS_AWAITED ? undefined : this.furthest();
    if (furthest !== undefined && index >= furthest.index) return false;
    this.waiters.push({ index, untilMs, then });
    this.nextAwaited = Math.min(this.nextAwaited, index);
    if (furthest === undefined) return true;
    this.waiters.splice(this.waiters.indexOf(furthest), 1);
    furthest.then();
    return true;
  }

  /**
   * Finds the waiter that is dropped when there are too many. Invented tokens wait for entries in
   * the far future, and tokens of new logins wait for the next ones.
   */
  private furthest(): Waiter {
    return this.waiters.reduce((one, other) => (other.index > one.index ? other : one));
  }

  /** Called when all entries up to `index` are applied. */
  onApplied(index: number): void {
    if (index >= this.nextAwaited) this.endWaits((waiter) => waiter.index <= index);
  }

  /** Must be called about once a second. */
  expire(nowMs: number): void {
    this.simple.expire(nowMs);
    if (this.waiters.length > 0) this.endWaits((waiter) => waiter.untilMs <= nowMs);
  }

  private endWaits(isOver: (waiter: Waiter) => boolean): void {
    const over = this.waiters.filter(isOver);
    this.waiters = this.waiters.filter((waiter) => !isOver(waiter));
    this.nextAwaited = this.waiters.reduce(
      (lowest, { index }) => Math.min(lowest, index),
      Number.POSITIVE_INFINITY,
    );
    for (const { then } of over) then();
  }

  onUserChanged(name: string): void {
    this.simple.endUser(name);
  }

  onReset(): void {
    this.simple.endAll();
  }
}
