import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { test } from "node:test";
import { clientTlsOptions, DialError } from "@etcd-ts/transport";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { failureText, lossText } from "./connection-failure.ts";

test("TLS errors from either side have the texts of other clients", () => {
  assert.equal(
    lossText("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"),
    "remote error: tls: certificate required",
  );
  assert.equal(lossText("ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR"), "remote error: tls: internal error");
  assert.equal(lossText("EPIPE"), "EOF");
  const cut = Object.assign(new Error("Client network socket disconnected"), { code: "ECONNRESET" });
  assert.match(failureText(new DialError("handshake", cut)), /handshake failed: EOF$/);
  const cases: readonly (readonly [string, string[], RegExp])[] = [
    ["10.0.0.1", ["a", "10.0.0.9"], /certificate is valid for 10\.0\.0\.9, not 10\.0\.0\.1$/],
    ["10.0.0.1", ["a"], /doesn't contain any IP SANs$/],
    ["b", ["a", "c"], /certificate is valid for a, c, not b$/],
    ["b", [], /use SANs instead$/],
  ];
  const authority = new TestAuthority("authority");
  const { checkServerIdentity } = clientTlsOptions({ ca: authority.cert });
  for (const [host, names, text] of cases) {
    const { cert } = authority.issue({ commonNames: [host], names, usage: "both" });
    const error = checkServerIdentity!(host, new X509Certificate(cert).toLegacyObject());
    assert.match(failureText(new DialError("handshake", error!)), text);
  }
});
