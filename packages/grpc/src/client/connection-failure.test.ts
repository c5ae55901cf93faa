import assert from "node:assert/strict";
import { test } from "node:test";
import { DialError } from "@etcd-ts/dialer";
import { failureText, lossText } from "./connection-failure.ts";

test("what TLS objects to, on either side, has the words of other clients", () => {
  assert.equal(
    lossText("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"),
    "remote error: tls: certificate required",
  );
  assert.equal(lossText("ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR"), "remote error: tls: internal error");
  assert.equal(lossText("EPIPE"), "EOF");
  const cut = Object.assign(new Error("Client network socket disconnected"), { code: "ECONNRESET" });
  assert.match(failureText(new DialError("handshake", cut)), /handshake failed: EOF$/);
  const names: readonly (readonly [string, string, RegExp])[] = [
    ["10.0.0.1", "DNS:a, IP Address:10.0.0.9", /certificate is valid for 10\.0\.0\.9, not 10\.0\.0\.1$/],
    ["10.0.0.1", "DNS:a", /doesn't contain any IP SANs$/],
    ["b", "DNS:a, DNS:c", /certificate is valid for a, c, not b$/],
    ["b", "", /use SANs instead$/],
  ];
  for (const [host, subjectaltname, text] of names)
    assert.match(
      failureText(new DialError("handshake", Object.assign(new Error(), { host, cert: { subjectaltname } }))),
      text,
    );
});
