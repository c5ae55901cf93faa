import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { checkKeyPair, parseCertificates } from "./pem.ts";

const key = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({
  type: "pkcs8",
  format: "pem",
});
const broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

test("files that are not certificates are rejected with upstream's error texts", () => {
  assert.equal(parseCertificates(Buffer.from("no PEM")).length, 0);
  assert.throws(() => parseCertificates(Buffer.from(broken)), /^Error: x509: malformed certificate$/);
  assert.throws(() => parseCertificates(Buffer.from(key)), /^Error: x509: malformed tbs certificate$/);
  const pairs: readonly (readonly [string | Buffer, string | Buffer, RegExp])[] = [
    ["no PEM", key, /find any PEM data in certificate input/],
    [key, broken, /PEM inputs may have been switched/],
    [broken, key, /x509: malformed certificate/],
  ];
  for (const [cert, own, text] of pairs)
    assert.throws(() => checkKeyPair(Buffer.from(cert), Buffer.from(own)), text);
});
