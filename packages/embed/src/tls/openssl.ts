/**
 * Two features of OpenSSL that Node does not use:
 *
 * - A client's certificate can be refused during the handshake, with an alert that gives the
 *   reason. Node accepts every certificate at first. If it is refused later, the client only sees a
 *   closed connection.
 * - The chain is sent exactly as it is in the file. Otherwise OpenSSL adds the issuer if it is
 *   among the trusted authorities for clients.
 *
 * Node has no documented way to access OpenSSL's objects. Where the way used here does not work,
 * only these two features are missing.
 */

import { X509Certificate } from "node:crypto";
import type { PeerCertificate, SecureContext } from "node:tls";
import { inspect } from "node:util";
import { loadKoffi } from "@etcd-ts/base";
import type { Distrust, Objection } from "./client-checks.ts";

/** Returns undefined if the handshake can continue. */
export type Judge = (certificate: PeerCertificate, distrust: Distrust | undefined) => Objection | undefined;

type Pointer = bigint;

interface Koffi {
  load(path: null): { func(declaration: string): (...values: unknown[]) => number & Pointer };
  proto(declaration: string): object;
  pointer(type: object): object;
  register(callback: (...values: Pointer[]) => number, type: object): unknown;
  address(buffer: Buffer): Pointer;
}

interface OpenSsl {
  address(buffer: Buffer): Pointer;
  setMode(context: Pointer, command: number, mode: number, nothing: null): number;
  setVerification(context: Pointer, callback: unknown, judge: Pointer): void;
  verify(store: Pointer): number;
  errorOf(store: Pointer): number;
  setError(store: Pointer, error: number): void;
  certificateOf(store: Pointer): Pointer;
  encode(certificate: Pointer, target: BigUint64Array | null): number;
  readonly callback: unknown;
}

const SET_MODE = 33;
const NO_AUTOMATIC_CHAIN = 8;

/** Results of a verification, `X509_V_…`. */
const OK = 0;
const NOT_YET_VALID = 9;
const EXPIRED = 10;
const LOCAL_ISSUER_MISSING = 20;
const WRONG_PURPOSE = 26;
const REJECTED = 28;
/** With each of these errors, OpenSSL sends the alert of that name. */
const ERROR_OF = {
  "certificate expired": EXPIRED,
  "unknown ca": LOCAL_ISSUER_MISSING,
  "bad certificate": REJECTED,
} as const;

const judges: Judge[] = [];
let lastObjection = "";
/** Null if OpenSSL cannot be accessed. */
let reached: OpenSsl | null | undefined;

export function sendChainAsGiven(context: SecureContext): void {
  const [openSsl, pointer] = [reach(), pointerOf(context)];
  if (openSsl !== null && pointer !== undefined) openSsl.setMode(pointer, SET_MODE, NO_AUTOMATIC_CHAIN, null);
}

/** `judge` is called during each handshake in which the client presents a certificate. */
export function judgeWithinHandshake(context: SecureContext, judge: Judge): void {
  const [openSsl, pointer] = [reach(), pointerOf(context)];
  if (openSsl === null || pointer === undefined) return;
  let number = judges.indexOf(judge);
  if (number < 0) number = judges.push(judge) - 1;
  openSsl.setVerification(pointer, openSsl.callback, BigInt(number));
}

/** Returns the reason why a certificate was refused in the handshake that has just failed. */
export function takeObjection(): string {
  const text = lastObjection;
  lastObjection = "";
  return text;
}

/** Called by OpenSSL, so it must never throw. */
function onCertificate(openSsl: OpenSsl, store: Pointer, judge: Pointer): number {
  try {
    // Node's callback accepts every certificate. The result is in the error.
    openSsl.verify(store);
    const distrust = distrustOf(openSsl.errorOf(store));
    const objection = judges[Number(judge)]!(certificateOf(openSsl, store), distrust);
    if (objection === undefined) return 1;
    lastObjection = objection.text;
    openSsl.setError(store, ERROR_OF[objection.alert]);
  } catch (error) {
    lastObjection = error instanceof Error ? error.message : String(error);
    openSsl.setError(store, REJECTED);
  }
  return 0;
}

function distrustOf(error: number): Distrust | undefined {
  if (error === OK) return undefined;
  if (error === EXPIRED || error === NOT_YET_VALID) return "expired";
  return error === WRONG_PURPOSE ? "usage" : "unknown authority";
}

function certificateOf(openSsl: OpenSsl, store: Pointer): PeerCertificate {
  const certificate = openSsl.certificateOf(store);
  const bytes = Buffer.alloc(openSsl.encode(certificate, null));
  openSsl.encode(certificate, BigUint64Array.of(BigInt(openSsl.address(bytes))));
  return new X509Certificate(bytes).toLegacyObject();
}

/** Node only reveals the address of OpenSSL's context in this text. */
function pointerOf({ context }: SecureContext): Pointer | undefined {
  const shown = inspect((context as { _external?: unknown })._external);
  const address = /^\[External: (?:0x)?([\da-f]+)\]$/.exec(shown)?.[1];
  return address === undefined ? undefined : BigInt(`0x${address}`);
}

function reach(): OpenSsl | null {
  if (reached !== undefined) return reached;
  try {
    reached = load();
  } catch {
    reached = null;
  }
  return reached;
}

function load(): OpenSsl {
  const koffi = loadKoffi() as Koffi; // The library's own types describe only its JavaScript part.
  const library = koffi.load(null);
  const verification = koffi.proto("int Verification(void *store, void *judge)");
  const openSsl: OpenSsl = {
    address: (buffer) => koffi.address(buffer),
    setMode: library.func("long SSL_CTX_ctrl(void *context, int command, long value, void *nothing)"),
    setVerification: library.func(
      "void SSL_CTX_set_cert_verify_callback(void *context, Verification *callback, void *judge)",
    ),
    verify: library.func("int X509_verify_cert(void *store)"),
    errorOf: library.func("int X509_STORE_CTX_get_error(void *store)"),
    setError: library.func("void X509_STORE_CTX_set_error(void *store, int error)"),
    certificateOf: library.func("void *X509_STORE_CTX_get0_cert(void *store)"),
    encode: library.func("int i2d_X509(void *certificate, void *target)"),
    callback: koffi.register(
      (store, judge) => onCertificate(openSsl, store!, judge!),
      koffi.pointer(verification),
    ),
  };
  return openSsl;
}
