/**
 * `--auth-token`: `simple`, or `jwt` with options, as in
 * `jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m`. It is checked at the start in
 * upstream's order: the files are read before the method is checked.
 */

import { readFileSync } from "node:fs";
import { HERE, type Logger, parseDuration, systemReason } from "@etcd-ts/base";
import { JwtTokens, type TokenKind } from "@etcd-ts/server";

const INVALID_OPTIONS = "auth: invalid auth options";
const SIGN_METHODS = /^(RS|PS|ES|HS)(256|384|512)$|^EdDSA$/;
const KNOWN_OPTIONS = ["pub-key", "priv-key", "sign-method", "ttl"];
const DEFAULT_TTL_SECONDS = 300;

/**
 * Throws an error with upstream's text. Its cause is only logged. `ttlSeconds` is for simple
 * tokens.
 */
export function readAuthToken(authToken: string, ttlSeconds: number, log: Logger): TokenKind {
  const [type, ...pairs] = authToken.split(",");
  if (type === "") return { kind: "none" };
  if (pairs.some((pair) => !/^[^=]+=[^=]*$/.test(pair))) {
    log.error(HERE, "invalid token option", { option: authToken });
    throw new Error(INVALID_OPTIONS);
  }
  if (type === "simple") return { kind: "simple", ttlSeconds };
  if (type === "jwt") return readJwt(new Map(pairs.map((pair) => pair.split("=") as [string, string])), log);
  log.warn(HERE, "unknown token type", { type, error: INVALID_OPTIONS });
  throw new Error(INVALID_OPTIONS);
}

function readJwt(options: ReadonlyMap<string, string>, log: Logger): TokenKind {
  const fail = (error: string): never => {
    log.error(HERE, "problem loading JWT options", { error });
    throw new Error(INVALID_OPTIONS);
  };
  const file = (path: string | undefined): Uint8Array | undefined => {
    try {
      return path === undefined ? undefined : readFileSync(path);
    } catch (error) {
      return fail(`open ${path}: ${systemReason(error)}`);
    }
  };
  const publicKey = file(options.get("pub-key"));
  const privateKey = file(options.get("priv-key"));
  const signMethod = options.get("sign-method") ?? "";
  if (!SIGN_METHODS.test(signMethod)) fail("auth: invalid auth signature method");
  const ttl = options.get("ttl");
  const duration = ttl === undefined ? undefined : parseDuration(ttl);
  if (duration !== undefined && !duration.ok) fail(duration.reason);
  const unknown = [...options.keys()].filter((name) => !KNOWN_OPTIONS.includes(name));
  if (unknown.length > 0) log.warn(HERE, "unknown JWT options", { keys: unknown });
  const ttlSeconds = duration?.ok ? Number(duration.value) / 1e9 : DEFAULT_TTL_SECONDS;
  return { kind: "jwt", tokens: new JwtTokens({ signMethod, publicKey, privateKey, ttlSeconds }) };
}
