import assert from "node:assert/strict";
import { createPrivateKey, X509Certificate } from "node:crypto";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { type LogFields, SILENT_LOGGER } from "@etcd-ts/base";
import { element, integer, sequence, Tag, time } from "./der.ts";
import { tlsErrorText } from "./error-text.ts";
import { ListenerError } from "./files.ts";
import { ClientIdentity, ServerIdentity } from "./identity.ts";
import { parseRevocationLists, RevocationFile, serialText } from "./revocation.ts";
import { ensureSelfSigned, pem } from "./self-signed.ts";

const directory = mkdtempSync(join(tmpdir(), "etcd-ts-tls-"));
after(() => rmSync(directory, { recursive: true, force: true }));

function make(name: string, hosts: readonly string[] = ["127.0.0.1:2379"], forPeers = false) {
  const options = { directory: join(directory, name), hosts, validityYears: 2, forPeers, now: new Date() };
  mkdirSync(options.directory, { recursive: true });
  return ensureSelfSigned(options, SILENT_LOGGER);
}

const CHECKS = { revoked: undefined, allowedCommonNames: [], allowedHostnames: [], verifyAddress: false };

function identity(
  files: { certFile: string; keyFile: string; trustedCaFile?: string },
  logger = SILENT_LOGGER,
) {
  return new ServerIdentity({ trustedCaFile: "", ...files, clientCertAuth: false }, {}, CHECKS, logger);
}

test("a self-signed certificate covers its hosts and matches its key", () => {
  const { certFile, keyFile } = make("own", [
    "127.0.0.1:1",
    "[2001:db8::1]:2",
    "host.example:3",
    "127.0.0.1:4",
  ]);
  const certificate = new X509Certificate(readFileSync(certFile));
  assert.equal(certificate.subject, "O=etcd");
  assert.ok(certificate.verify(certificate.publicKey));
  assert.ok(certificate.checkPrivateKey(createPrivateKey(readFileSync(keyFile))));
  assert.equal(certificate.checkIP("127.0.0.1"), "127.0.0.1");
  assert.equal(certificate.checkIP("2001:db8::1"), "2001:db8::1");
  assert.equal(certificate.checkHost("host.example"), "host.example");
  assert.deepEqual(certificate.keyUsage, ["1.3.6.1.5.5.7.3.1"]);
  const years = new Date(certificate.validTo).getFullYear() - new Date(certificate.validFrom).getFullYear();
  assert.equal(years, 2);
  assert.equal(statSync(keyFile).mode & 0o777, 0o600);
});

test("hosts of a self-signed certificate need no port, and an empty host is omitted", () => {
  const namesOf = (...hosts: string[]) =>
    new X509Certificate(readFileSync(make(`hosts-${hosts.length}`, hosts).certFile)).subjectAltName;
  assert.equal(namesOf(":1"), undefined);
  assert.equal(
    namesOf(":1", "a", "::1", "[::ffff:1.2.3.4]:1"),
    "DNS:a, IP Address:0:0:0:0:0:0:0:1, IP Address:0:0:0:0:0:FFFF:102:304",
  );
});

test("a self-signed certificate is reused, and a peer's allows client auth", () => {
  const first = make("kept");
  const bytes = readFileSync(first.certFile);
  assert.deepEqual(readFileSync(make("kept").certFile), bytes);
  const peer = new X509Certificate(readFileSync(make("peers", ["a:1"], true).certFile));
  assert.deepEqual(peer.keyUsage, ["1.3.6.1.5.5.7.3.2", "1.3.6.1.5.5.7.3.1"]);
});

test("changed TLS files are reloaded; invalid ones are logged and ignored", () => {
  const files = { ...make("changing"), trustedCaFile: join(directory, "trust") };
  const other = make("other");
  writeFileSync(files.trustedCaFile, readFileSync(other.certFile));
  const logged: string[] = [];
  const note = (_place: string, message: string, fields?: LogFields) =>
    logged.push(`${message.split(" ", 7).join(" ")}: ${fields?.error ?? ""}`);
  const server = identity(files, { ...SILENT_LOGGER, info: note, error: note });
  const first = server.context();
  assert.equal(server.context(), first);
  writeFileSync(files.certFile, readFileSync(other.certFile));
  writeFileSync(files.keyFile, readFileSync(other.keyFile));
  const second = server.context();
  assert.notEqual(second, first);
  writeFileSync(files.trustedCaFile, readFileSync(files.certFile));
  utimesSync(files.trustedCaFile, new Date(0), new Date(0));
  const third = server.context();
  assert.notEqual(third, second);
  writeFileSync(files.certFile, "nonsense");
  assert.equal(server.context(), third);
  assert.equal(server.context(), third);
  writeFileSync(files.certFile, readFileSync(other.certFile));
  writeFileSync(files.trustedCaFile, readFileSync(other.certFile).subarray(0, 200));
  assert.equal(server.context(), third);
  assert.deepEqual(logged, [
    "TLS files have changed and were read: ",
    "TLS files have changed and were read: ",
    "TLS files have changed and cannot be: tls: failed to find any PEM data in certificate input",
    `TLS files have changed and cannot be: ${files.trustedCaFile} ends within a PEM block`,
  ]);
});

test("a CRL is reloaded when it changes, and all clients are rejected while it is missing", () => {
  const path = join(directory, "crl");
  const revoked = new RevocationFile(path);
  assert.match(revoked.checkSerial("0B")!, /^transport: ENOENT/);
  writeFileSync(path, revocationList(["0a"]));
  assert.equal(revoked.checkSerial("0B"), undefined);
  writeFileSync(path, revocationList(["0a", "0b"]));
  assert.equal(revoked.checkSerial("0B"), "transport: certificate serial b revoked");
  writeFileSync(path, "nonsense");
  assert.match(revoked.checkSerial("0C")!, /^transport: /);
});

test("invalid TLS files have upstream's error texts", () => {
  const { certFile, keyFile } = make("whole");
  const nonsense = join(directory, "nonsense");
  writeFileSync(nonsense, "no PEM");
  const cases: [string, string, RegExp][] = [
    [certFile, "", /^KeyFile and CertFile must both be present\[key: , cert: .*cert.pem\]$/],
    [join(directory, "missing"), keyFile, /^open .*missing: no such file or directory$/],
    [nonsense, keyFile, /^tls: failed to find any PEM data in certificate input$/],
    [certFile, nonsense, /^tls: failed to find any PEM data in key input$/],
    [certFile, make("untrusted").keyFile, /^tls: private key does not match public key$/],
  ];
  for (const [cert, key, message] of cases) {
    assert.throws(
      () => identity({ certFile: cert, keyFile: key }),
      (error) => error instanceof ListenerError && message.test(error.message),
    );
  }
});

const revokedSerials = (file: Buffer) => parseRevocationLists(file)[0]?.serials;

function revocationList(serials: readonly string[]): Buffer {
  const now = time(new Date(0));
  const revoked = serials.map((serial) => sequence(integer(Buffer.from(serial, "hex")), now));
  const content = sequence(
    integer(Buffer.of(1)),
    sequence(),
    sequence(),
    now,
    now,
    ...(revoked.length > 0 ? [sequence(...revoked)] : []),
    element(0xa0, sequence()),
  );
  return sequence(content, sequence(), element(Tag.BIT_STRING, Buffer.of(0)));
}

test("revoked serial numbers are parsed from DER and PEM", () => {
  const list = revocationList(["0a", "ff00112233445566778899"]);
  const expected = new Set(["a", "ff00112233445566778899"]);
  assert.deepEqual(revokedSerials(list), expected);
  assert.deepEqual(revokedSerials(Buffer.from(pem("X509 CRL", list))), expected);
  assert.deepEqual(revokedSerials(revocationList([])), new Set());
  assert.equal(serialText("00FF0A"), "ff0a");
});

test("an invalid or truncated CRL is an error, not a crash", () => {
  const list = revocationList(["0a"]);
  for (let end = 0; end < list.length; end++) assert.throws(() => revokedSerials(list.subarray(0, end)));
  assert.throws(() => revokedSerials(Buffer.from("nonsense")));
});

test("handshake errors have the upstream texts that alerting rules match", () => {
  const text = (code: string) => tlsErrorText(Object.assign(new Error("raw"), { code }));
  assert.equal(text("ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE"), "remote error: tls: bad certificate");
  assert.equal(text("ERR_SSL_SSL/TLS_ALERT_BAD_CERTIFICATE"), "remote error: tls: bad certificate");
  assert.equal(text("ERR_SSL_TLSV1_ALERT_UNKNOWN_CA"), "remote error: tls: unknown certificate authority");
  const message =
    "write EPROTO 1:error:0A000412:SSL routines:ssl3_read_bytes:sslv3 alert bad certificate:x.c";
  assert.equal(tlsErrorText({ code: "EPROTO", message }), "remote error: tls: bad certificate");
  assert.equal(text("ERR_SOMETHING"), undefined);
});

test("outgoing connections keep the previous certificate during a rotation", () => {
  const { certFile, keyFile } = make("dialling");
  const files = { certFile, keyFile, trustedCaFile: "" };
  const identity = new ClientIdentity(files, {}, { ...CHECKS, verify: true }, SILENT_LOGGER);
  const first = identity.options();
  assert.deepEqual(first.cert, readFileSync(certFile));
  for (const chunk of ["-----BEGIN CERTIFICATE-----\nAAAA\n", "-----END CERTIFICATE-----\n"]) {
    appendFileSync(certFile, chunk);
    assert.equal(identity.options(), first, "the chain is damaged");
  }
  rmSync(certFile);
  assert.equal(identity.options(), first);
  const other = make("dialling-next");
  writeFileSync(certFile, readFileSync(other.certFile));
  assert.equal(identity.options(), first, "its key is still the old one");
  writeFileSync(keyFile, readFileSync(other.keyFile));
  assert.deepEqual(identity.options().cert, readFileSync(other.certFile));
});
