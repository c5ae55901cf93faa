/**
 * Tokens of the kind `jwt` (RFC 7519). The member that logs a user in signs the token, and every
 * member that has the key can verify it. No member stores tokens (`api-semantics.md`).
 *
 *     header { alg, typ }   claims { exp: Unix seconds, revision: auth revision, username }
 *
 * A token is valid for one auth revision: after any change of users or roles clients log in again.
 * Only the configured algorithm is accepted, whatever a token's header says.
 */

import {
  constants,
  createHmac,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  type SigningOptions,
  sign,
  timingSafeEqual,
  verify,
} from "node:crypto";

/** The options of `--auth-token jwt,…`. */
export interface JwtOptions {
  /** The method is, for example, `RS256`, `PS384`, `ES512`, `HS256` or `EdDSA`. */
  readonly signMethod: string;
  /** Contents of the key files, if given. */
  readonly publicKey: Uint8Array | undefined;
  readonly privateKey: Uint8Array | undefined;
  readonly ttlSeconds: number;
}

/** The contents of a valid token. */
export interface JwtSession {
  readonly user: string;
  readonly authRevision: number;
  /** Valid from `startsMs` until before `endsMs`, in milliseconds since 1970. */
  readonly startsMs: number;
  readonly endsMs: number;
}

/** The keys do not match each other or the algorithm. The texts are upstream's. */
export class JwtKeyError extends Error {
  override readonly name = "JwtKeyError";
}

export class JwtTokens {
  private readonly algorithm: string;
  private readonly header: string;
  private readonly signature: Signature;
  private readonly ttlSeconds: number;

  /** Throws a {@link JwtKeyError} if the keys cannot be used. */
  constructor(options: JwtOptions) {
    this.algorithm = options.signMethod;
    this.header = encodePart({ alg: options.signMethod, typ: "JWT" });
    this.signature = signatureOf(options);
    this.ttlSeconds = options.ttlSeconds;
  }

  /** Returns undefined if there is only a public key: this member cannot log users in. */
  issue(user: string, authRevision: number, nowMs: number): string | undefined {
    const exp = Math.floor(nowMs / 1000) + this.ttlSeconds;
    const content = `${this.header}.${encodePart({ exp, revision: authRevision, username: user })}`;
    const signature = this.signature.sign(Buffer.from(content));
    return signature && `${content}.${signature.toString("base64url")}`;
  }

  /** Returns undefined if this cluster did not sign the token. The caller must check the times. */
  read(token: string): JwtSession | undefined {
    const [header = "", claims = "", signature = "", ...more] = token.split(".", 4);
    if (more.length > 0) return undefined;
    const content = Buffer.from(`${header}.${claims}`);
    const bytes = Buffer.from(signature, "base64url");
    // Decoding ignores invalid characters. Without this comparison one valid token would have any
    // number of variants, of any length.
    if (bytes.toString("base64url") !== signature || !this.signature.verify(content, bytes)) return undefined;
    // Only signed JSON is parsed.
    const { alg } = decodePart(header) ?? {};
    return alg === this.algorithm ? sessionOf(decodePart(claims)) : undefined;
  }
}

type Claims = Readonly<Record<string, unknown>>;

function encodePart(part: Claims): string {
  return Buffer.from(JSON.stringify(part)).toString("base64url");
}

function decodePart(text: string): Claims | undefined {
  try {
    const part: unknown = JSON.parse(Buffer.from(text, "base64url").toString());
    return typeof part === "object" && part !== null ? (part as Claims) : undefined;
  } catch {
    return undefined;
  }
}

/** A token without `exp` never expires. */
function sessionOf(claims: Claims | undefined): JwtSession | undefined {
  const { username, revision, exp, nbf } = claims ?? {};
  if (typeof username !== "string" || typeof revision !== "number") return undefined;
  const startsMs = milliseconds(nbf, Number.NEGATIVE_INFINITY);
  const endsMs = milliseconds(exp, Number.POSITIVE_INFINITY);
  if (Number.isNaN(startsMs) || Number.isNaN(endsMs)) return undefined;
  // As upstream, an unpaired surrogate becomes U+FFFD. It must not stand for a raw byte of a name.
  const user = Buffer.from(username).toString();
  return { user, authRevision: revision, startsMs, endsMs };
}

function milliseconds(seconds: unknown, absent: number): number {
  if (seconds === undefined) return absent;
  return typeof seconds === "number" ? seconds * 1000 : Number.NaN;
}

// ---- signatures ---------------------------------------------------------------------------------

interface Signature {
  sign(content: Buffer): Buffer | undefined;
  verify(content: Buffer, signature: Buffer): boolean;
}

function signatureOf(options: JwtOptions): Signature {
  const { signMethod } = options;
  const hash = `sha${signMethod.slice(2)}`;
  if (signMethod.startsWith("HS")) return new SharedSecret(hash, options);
  if (signMethod.startsWith("Ed")) return new KeyPair(undefined, {}, options);
  return new KeyPair(hash, SCHEMES[signMethod.slice(0, 2)] ?? {}, options);
}

/**
 * The type of key that a method needs: its name in node:crypto, and its name in upstream's
 * messages.
 */
function keysOf(signMethod: string): { readonly kind: string; readonly name: string } {
  if (signMethod.startsWith("Ed")) return { kind: "ed25519", name: "Ed25519" };
  return signMethod.startsWith("ES") ? { kind: "ec", name: "ECDSA" } : { kind: "rsa", name: "RSA" };
}

function readKey(read: (pem: Buffer) => KeyObject, pem: Uint8Array, kind: string, name: string): KeyObject {
  let key: KeyObject;
  try {
    key = read(Buffer.from(pem));
  } catch {
    throw new JwtKeyError("invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key");
  }
  if (key.asymmetricKeyType !== kind) throw new JwtKeyError(`key is not a valid ${name} key`);
  return key;
}

const SCHEMES: Readonly<Record<string, SigningOptions>> = {
  ES: { dsaEncoding: "ieee-p1363" },
  PS: { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_AUTO },
};

class SharedSecret implements Signature {
  private readonly hash: string;
  private readonly secret: Uint8Array;

  constructor(hash: string, { privateKey }: JwtOptions) {
    if (privateKey === undefined) throw new JwtKeyError("auth: missing key data");
    this.hash = hash;
    this.secret = privateKey;
  }

  sign(content: Buffer): Buffer {
    return createHmac(this.hash, this.secret).update(content).digest();
  }

  verify(content: Buffer, signature: Buffer): boolean {
    const expected = this.sign(content);
    return expected.length === signature.length && timingSafeEqual(expected, signature);
  }
}

class KeyPair implements Signature {
  private readonly hash: string | undefined;
  private readonly scheme: SigningOptions;
  private readonly publicKey: KeyObject;
  private readonly privateKey: KeyObject | undefined;

  constructor(hash: string | undefined, scheme: SigningOptions, options: JwtOptions) {
    this.hash = hash;
    this.scheme = scheme;
    const { kind, name } = keysOf(options.signMethod);
    this.privateKey =
      options.privateKey && readKey(createPrivateKey, options.privateKey, kind, `${name} private`);
    const derived = this.privateKey && createPublicKey(this.privateKey);
    const given = options.publicKey && readKey(createPublicKey, options.publicKey, kind, `${name} public`);
    if (derived !== undefined && given !== undefined && !given.equals(derived))
      throw new JwtKeyError("auth: public and private keys don't match");
    const publicKey = given ?? derived;
    if (publicKey === undefined) throw new JwtKeyError("auth: missing key data");
    this.publicKey = publicKey;
  }

  sign(content: Buffer): Buffer | undefined {
    if (this.privateKey === undefined) return undefined;
    return sign(this.hash, content, { key: this.privateKey, ...this.scheme });
  }

  verify(content: Buffer, signature: Buffer): boolean {
    return verify(this.hash, content, { key: this.publicKey, ...this.scheme }, signature);
  }
}
