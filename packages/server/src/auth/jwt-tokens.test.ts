import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { type JwtOptions, JwtTokens } from "./jwt-tokens.ts";

const NOW_MS = 1_800_000_000_000;

function keysFor(signMethod: string): Pick<JwtOptions, "publicKey" | "privateKey"> {
  if (signMethod.startsWith("HS")) return { publicKey: undefined, privateKey: Buffer.from("secret") };
  const { publicKey, privateKey } = keyPairFor(signMethod);
  return {
    publicKey: Buffer.from(publicKey.export({ type: "spki", format: "pem" })),
    privateKey: Buffer.from(privateKey.export({ type: "pkcs8", format: "pem" })),
  };
}

function keyPairFor(signMethod: string) {
  if (signMethod === "EdDSA") return generateKeyPairSync("ed25519");
  if (!signMethod.startsWith("ES")) return generateKeyPairSync("rsa", { modulusLength: 2048 });
  const curves: Record<string, string> = { ES256: "P-256", ES384: "P-384", ES512: "P-521" };
  return generateKeyPairSync("ec", { namedCurve: curves[signMethod]! });
}

function tokens(signMethod: string, keys = keysFor(signMethod)): JwtTokens {
  return new JwtTokens({ signMethod, ...keys, ttlSeconds: 300 });
}

for (const method of ["HS256", "HS512", "RS256", "PS384", "ES256", "ES384", "ES512", "EdDSA"]) {
  test(`${method}: a JWT verifies only with the matching key`, () => {
    const keys = keysFor(method);
    const token = tokens(method, keys).issue("ann", 7, NOW_MS)!;
    const verifier = method.startsWith("HS") ? keys : { ...keys, privateKey: undefined };
    assert.deepEqual(tokens(method, verifier).read(token), {
      user: "ann",
      authRevision: 7,
      startsMs: Number.NEGATIVE_INFINITY,
      endsMs: NOW_MS + 300_000,
    });
    const [header, , signature] = token.split(".");
    const forged = Buffer.from('{"username":"root","revision":7}').toString("base64url");
    assert.equal(tokens(method, verifier).read(`${header}.${forged}.${signature}`), undefined);
  });
}

test("a JWT has one canonical encoding, so it is not malleable", () => {
  const signer = tokens("HS256");
  const token = signer.issue("ann", 1, NOW_MS)!;
  for (const extra of ["=", "!", " ", "%%%%", ".x"])
    assert.equal(signer.read(token + extra), undefined, extra);
});

test("a member with only the public key issues no tokens", () => {
  const keys = { ...keysFor("RS256"), privateKey: undefined };
  assert.equal(tokens("RS256", keys).issue("ann", 1, NOW_MS), undefined);
});

test("a token of another algorithm is rejected, even if the key fits", () => {
  const { publicKey, privateKey } = keysFor("RS256");
  const shared = { publicKey: undefined, privateKey: publicKey };
  const forged = tokens("HS256", shared).issue("root", 1, NOW_MS)!;
  assert.equal(tokens("RS256", { publicKey, privateKey }).read(forged), undefined);
  const [, claims] = forged.split(".");
  const none = Buffer.from('{"alg":"none"}').toString("base64url");
  assert.equal(tokens("RS256", { publicKey, privateKey }).read(`${none}.${claims}.`), undefined);
});

test("mismatched or missing JWT keys are rejected", () => {
  const { privateKey } = keysFor("ES256");
  assert.throws(
    () => tokens("ES256", { publicKey: keysFor("ES256").publicKey, privateKey }),
    /auth: public and private keys don't match/,
  );
  assert.throws(() => tokens("RS256", { publicKey: undefined, privateKey: undefined }), /missing key data/);
});

test("a JWT with malformed claims is rejected", () => {
  const ours = tokens("HS256");
  const header = Buffer.from('{"alg":"HS256","typ":"JWT"}').toString("base64url");
  const read = (claims: string) => {
    const content = `${header}.${Buffer.from(claims).toString("base64url")}`;
    return ours.read(`${content}.${createHmac("sha256", "secret").update(content).digest("base64url")}`);
  };
  assert.equal(read('{"username":"ann","revision":1}')?.endsMs, Number.POSITIVE_INFINITY);
  for (const bad of ["null", "[]", "{", '{"username":"ann"}', '{"username":1,"revision":1}'])
    assert.equal(read(bad), undefined, bad);
  assert.equal(read('{"username":"ann","revision":1,"exp":"soon"}'), undefined);
  for (const garbage of ["", "..", "a.b", "a.b.c.d"]) assert.equal(ours.read(garbage), undefined, garbage);
});
