/**
 * Tokens of the kind `simple`, which a client sends after it has logged in (`api-semantics.md`).
 *
 *     token = 16 random letters "." index of the log entry before the one that made it
 *
 * The entry contains the letters, so every member knows the token once it has applied the entry.
 * Each use of a token extends its lifetime, on this member only. Tokens are only kept in memory.
 *
 * Not responsible for: waiting until the entry is applied (see {@link indexOfToken}).
 */

import type { Random } from "@etcd-ts/base";

/**
 * A client may log in for each of its requests, and a token lives for minutes. Beyond this many,
 * the least recently used one expires.
 */
export const SIMPLE_TOKENS = 250_000;

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
const LETTER_COUNT = 16;
const SHAPE = /^[^.]*\.(\d{1,15})$/;

/**
 * A use extends a token's lifetime only if it gains this share of it. To move a token in the map at
 * each use would be slow: the map keeps a hole for each move of the same token, and searches them.
 */
const GAIN_MIN = 0.01;

interface Session {
  readonly user: string;
  endsMs: number;
}

export class SimpleTokens {
  /** The least recently used session comes first. */
  private readonly sessions = new Map<string, Session>();
  private readonly ttlMs: number;

  constructor(ttlSeconds: number) {
    this.ttlMs = ttlSeconds * 1000;
  }

  get size(): number {
    return this.sessions.size;
  }

  /** Called when the entry that logs `user` in is applied. */
  add(token: string, user: string, nowMs: number): void {
    this.sessions.set(token, { user, endsMs: nowMs + this.ttlMs });
    if (this.sessions.size <= SIMPLE_TOKENS) return;
    const [oldest] = this.sessions.keys();
    this.sessions.delete(oldest!);
  }

  /** Returns the token's user, or undefined if the token is unknown or has expired. */
  userOf(token: string, nowMs: number): string | undefined {
    const session = this.sessions.get(token);
    if (session === undefined || session.endsMs <= nowMs) return undefined;
    const endsMs = nowMs + this.ttlMs;
    if (endsMs - session.endsMs < GAIN_MIN * this.ttlMs) return session.user;
    session.endsMs = endsMs;
    this.sessions.delete(token);
    this.sessions.set(token, session);
    return session.user;
  }

  /** Removes expired tokens. Must be called once a second. */
  expire(nowMs: number): void {
    for (const [token, session] of this.sessions) {
      if (session.endsMs > nowMs) return;
      this.sessions.delete(token);
    }
  }

  endUser(name: string): void {
    for (const [token, session] of this.sessions) {
      if (session.user === name) this.sessions.delete(token);
    }
  }

  endAll(): void {
    this.sessions.clear();
  }
}

/** Makes the part of a token that the entry contains. `random` must be unpredictable. */
export function newTokenLetters(random: Random): string {
  let letters = "";
  for (let i = 0; i < LETTER_COUNT; i++) letters += LETTERS[random.below(LETTERS.length)];
  return letters;
}

/** The token that the entry at `index` makes. */
export function simpleTokenAt(index: number, letters: string): string {
  return `${letters}.${index - 1}`;
}

/**
 * The index of the entry that made the token: this member knows the token once it is applied.
 * Undefined if the text is not a token.
 */
export function indexOfToken(token: string): number | undefined {
  const match = SHAPE.exec(token);
  return match === null ? undefined : Number(match[1]) + 1;
}
