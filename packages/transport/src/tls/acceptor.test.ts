import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { after, afterEach, describe, it } from "node:test";
import { type ConnectionOptions, connect, createServer as createTlsServer, type TLSSocket } from "node:tls";
import { errorMessage, type LogFields, SILENT_LOGGER } from "@etcd-ts/base";
import { dial as dialHost } from "../dial/dial.ts";
import { TestAuthority, type TestCertificate } from "../testing/test-authority.ts";
import { TlsAcceptor } from "./acceptor.ts";
import { serialAndSubjectOf } from "./certificate.ts";
import { clientTlsOptions } from "./client.ts";
import type { ClientChecks } from "./identity.ts";
import { ServerIdentity } from "./identity.ts";
import { RevocationFile } from "./revocation.ts";
import { tlsSettings } from "./settings.ts";

const directory = mkdtempSync(join(tmpdir(), "etcd-ts-acceptor-"));
after(() => rmSync(directory, { recursive: true }));
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

const authority = new TestAuthority("the authority");
const untrusted = new TestAuthority("another authority");
const own = authority.issue({ names: ["127.0.0.1"], usage: "server" });
const file = (name: string, text: string) => {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
};
const files = {
  certFile: file("cert", own.cert),
  keyFile: file("key", own.key),
};

interface Served {
  readonly port: number;
  /** The logged reasons for rejections. */
  readonly rejected: string[];
  /** Emits "rejected". */
  readonly events: EventEmitter;
}

async function serve(
  checks: Partial<ClientChecks> = {},
  flags: Partial<Parameters<typeof tlsSettings>[0]> = {},
  trusted = authority.cert,
): Promise<Served> {
  const settings = tlsSettings({ tlsMinVersion: "TLS1.2", tlsMaxVersion: "", cipherSuites: [], ...flags });
  assert.ok(settings.ok);
  const identity = new ServerIdentity(
    {
      ...files,
      trustedCaFile: checks.required === false ? "" : file(`ca-${closers.length}`, trusted),
      clientCertAuth: false,
    },
    settings.value,
    { revoked: undefined, allowedCommonNames: [], allowedHostnames: [], verifyAddress: false, ...checks },
    SILENT_LOGGER,
  );
  const rejected: string[] = [];
  const events = new EventEmitter();
  const warn = (_caller: string, _message: string, fields?: LogFields) => {
    rejected.push(String(fields?.error));
    events.emit("rejected");
  };
  const acceptor = new TlsAcceptor({
    identity,
    protocols: ["h2"],
    logger: { ...SILENT_LOGGER, warn, debug: warn },
    endpoint: "client",
  });
  const server = createServer((socket) =>
    acceptor.begin(socket, (secured) =>
      secured
        .on("error", () => {})
        .resume()
        .write("welcome"),
    ),
  );
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  closers.push(() => server.close());
  return { port: (server.address() as AddressInfo).port, rejected, events };
}

function dial(port: number, options: ConnectionOptions): TLSSocket {
  const socket = connect({ port, host: "127.0.0.1", ca: authority.cert, ...options });
  closers.push(() => socket.destroy());
  return socket;
}

/** The client's result: a welcome, or the code of its error. */
function greeting(port: number, options: ConnectionOptions): Promise<string> {
  return new Promise((resolve) => {
    dial(port, options)
      .on("data", (text) => resolve(String(text)))
      .on("error", (error: NodeJS.ErrnoException) => resolve(alertOf(error)))
      .on("close", () => resolve("closed"));
  });
}

/** Newer releases of OpenSSL name the alerts of SSLv3 after SSL/TLS. */
function alertOf({ code, message }: NodeJS.ErrnoException): string {
  if (code === "ECONNRESET") return "closed";
  return code?.replace("SSL/TLS_ALERT", "SSLV3_ALERT") ?? message;
}

const VERSIONS = ["TLSv1.3", "TLSv1.2"] as const;
const BAD_CERTIFICATE = "ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE";

describe("a rejected client receives an alert, and the reason is logged", () => {
  const outcomes = async (client: ConnectionOptions, checks: Partial<ClientChecks> = {}) => {
    const { port, rejected } = await serve(checks);
    const seen = [];
    for (const maxVersion of VERSIONS) seen.push(await greeting(port, { ...client, maxVersion }));
    assert.equal(rejected[0], rejected[1]);
    return [...seen, rejected[0]];
  };

  it("a client without a certificate gets a TLS alert", async () => {
    assert.deepEqual(await outcomes({}), [
      "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED",
      "ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE",
      "tls: client didn't provide a certificate",
    ]);
  });

  it("a client certificate that is untrusted, expired or for another usage gets a TLS alert", async () => {
    const unverified = "tls: failed to verify certificate: x509: certificate";
    const both = (alert: string, reason: string) => [alert, alert, `${unverified} ${reason}`];
    assert.deepEqual(
      await outcomes(untrusted.issue({})),
      both("ERR_SSL_TLSV1_ALERT_UNKNOWN_CA", "signed by unknown authority"),
    );
    assert.deepEqual(
      await outcomes(authority.issue({ expired: true })),
      both("ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED", "has expired or is not yet valid"),
    );
    assert.deepEqual(
      await outcomes(authority.issue({ usage: "server" })),
      both(BAD_CERTIFICATE, "specifies an incompatible key usage"),
    );
  });

  it("a rejected client gets its alert in every TLS 1.3 cipher suite", async () => {
    const { port } = await serve({ allowedCommonNames: ["alice"] });
    for (const ciphers of [
      "TLS_AES_128_GCM_SHA256",
      "TLS_AES_256_GCM_SHA384",
      "TLS_CHACHA20_POLY1305_SHA256",
    ])
      assert.equal(await greeting(port, { ...authority.issue({}), ciphers }), BAD_CERTIFICATE);
  });

  it("a client certificate with a disallowed name gets a TLS alert", async () => {
    const rejected = [BAD_CERTIFICATE, BAD_CERTIFICATE, "client certificate authentication failed"];
    const allowed = { allowedHostnames: ["api.example.com"] };
    const onlyCommonName = authority.issue({ commonNames: ["api.example.com"] });
    assert.deepEqual(await outcomes(onlyCommonName, allowed), rejected);
    assert.deepEqual(await outcomes(authority.issue({ names: ["a*.example.com"] }), allowed), rejected);
    const twoInOne = authority.issue({ names: ["x, DNS:api.example.com, y"] });
    assert.deepEqual(await outcomes(twoInOne, allowed), rejected);
    const lastOfTwo = authority.issue({ commonNames: ["alice", "bob"] });
    assert.deepEqual(await outcomes(lastOfTwo, { allowedCommonNames: ["alice"] }), rejected);
  });
});

it("an allowed certificate is accepted, but its session alone is not", async () => {
  const { port, rejected } = await serve({ allowedHostnames: ["api.example.com", "192.0.2.1"] });
  for (const names of [["*.example.com"], ["192.0.2.1"], ["other", "API.example.com"]]) {
    const client = authority.issue({ names });
    for (const maxVersion of VERSIONS) {
      const socket = dial(port, { ...client, maxVersion });
      const [[session], [text]] = await Promise.all([once(socket, "session"), once(socket, "data")]);
      assert.equal(String(text), "welcome");
      assert.equal(await greeting(port, { ...client, maxVersion, session }), "welcome");
      assert.match(await greeting(port, { maxVersion, session }), /ALERT/);
    }
  }
  assert.deepEqual(new Set(rejected), new Set(["tls: client didn't provide a certificate"]));
  const named = await serve({ allowedCommonNames: ["alice", "bob"] });
  assert.equal(await greeting(named.port, authority.issue({ commonNames: ["bob"] })), "welcome");
});

it("the dialer sends an absolute server name without its dot", async () => {
  const tls = () => ({ servername: "etcd.example.", rejectUnauthorized: false });
  const server = createTlsServer(own).listen(0, "127.0.0.1");
  closers.push(() => server.close());
  await once(server, "listening");
  const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const options = {
    tls,
    connectTimeoutMs: 60_000,
    handshakeTimeoutMs: 60_000,
    signal: new AbortController().signal,
  };
  const [[accepted], socket] = await Promise.all([
    once(server, "secureConnection"),
    dialHost(address, options),
  ]);
  closers.push(
    () => socket.destroy(),
    () => accepted.destroy(),
  );
  assert.equal(accepted.servername, "etcd.example");
});

it("a corrupt record closes the connection", async () => {
  const wire = new Socket().connect((await serve()).port, "127.0.0.1");
  const relay = new Duplex({ read() {}, write: (bytes, _, done) => wire.write(bytes, done) });
  const forward = (bytes: Buffer) => relay.push(bytes);
  wire.on("data", forward);
  await once(dial(0, { ...authority.issue({}), socket: relay }), "data");
  wire
    .off("data", forward)
    .resume()
    .write(Buffer.concat([Buffer.of(23, 3, 3, 0, 32), Buffer.alloc(32)]));
  await once(wire, "close");
});

it("TLS renegotiation fails", async () => {
  const socket = dial((await serve()).port, { ...authority.issue({}), maxVersion: "TLSv1.2" });
  await once(socket, "data");
  const result = await new Promise((resolve) => socket.on("error", resolve).renegotiate({}, resolve));
  assert.match(String(result), /no renegotiation/);
});

it("a revoked intermediate CA is rejected, also behind a forged one of the same name", async () => {
  const intermediate = new TestAuthority("intermediate", authority);
  const client = intermediate.issue({});
  const forged = new TestAuthority("intermediate", untrusted, true);
  const hidden = { ...client, cert: client.cert.replace(intermediate.cert, forged.cert + intermediate.cert) };
  const { port } = await serve({ revoked: new RevocationFile(file("crl", authority.revoke([]))) });
  assert.equal(await greeting(port, client), "welcome");
  file("crl", authority.revoke([intermediate]));
  assert.equal(await greeting(port, client), "closed");
  assert.equal(await greeting(port, hidden), "closed");
});

it("the key usage is ignored, and hides no other defect", async () => {
  const expiredCa = new TestAuthority("expired", undefined, true);
  const { port } = await serve({}, {}, authority.cert + expiredCa.cert);
  const forged = new TestAuthority("the authority");
  for (const subject of [{ enciphermentOnly: true }, { usage: "any" }] as const) {
    assert.equal(await greeting(port, authority.issue(subject)), "welcome");
    for (const issuer of [untrusted, forged, expiredCa, new TestAuthority("the authority", untrusted)])
      assert.match(await greeting(port, issuer.issue(subject)), /ALERT/);
    for (const defect of [{ expired: true }, { unknownExtension: true }, { usage: "server" }] as const)
      assert.match(await greeting(port, authority.issue({ ...subject, ...defect })), /ALERT/);
  }
});

/** Lets a client present a weak certificate. */
const LAX = { ciphers: "DEFAULT:@SECLEVEL=0", maxVersion: "TLSv1.2" } as const;

it("a weak key or digest is rejected, whatever the key usage is", async () => {
  const { port } = await serve();
  for (const subject of [{}, { enciphermentOnly: true }, { usage: "any" }] as const)
    for (const defect of [{ weakKey: true }, { weakDigest: true }])
      assert.match(await greeting(port, { ...authority.issue({ ...subject, ...defect }), ...LAX }), /ALERT/);
});

/** Dials like a member or etcdctl. Resolves with the welcome, or with the error's message. */
async function dialedGreeting(port: number, options: ConnectionOptions): Promise<string> {
  const limits = {
    connectTimeoutMs: 60_000,
    handshakeTimeoutMs: 60_000,
    signal: new AbortController().signal,
  };
  const tls = () => clientTlsOptions({ ca: authority.cert, ...options });
  try {
    const socket = await dialHost({ host: "127.0.0.1", port }, { ...limits, tls });
    closers.push(() => socket.destroy());
    return String((await once(socket, "data"))[0]);
  } catch (error) {
    return errorMessage(error);
  }
}

it("a server whose certificate the dialer rejects logs the alert", async () => {
  for (const options of [{ ca: untrusted.cert }, { servername: "another.example" }]) {
    const { port, rejected, events } = await serve();
    await Promise.all([
      once(events, "rejected"),
      dialedGreeting(port, { ...authority.issue({}), ...options }),
    ]);
    assert.deepEqual(rejected, ["remote error: tls: bad certificate"]);
  }
});

describe("a certificate with the subject of its CA", () => {
  const subject = { commonNames: ["the authority"], names: ["127.0.0.1"], usage: "both" } as const;
  const forged = new TestAuthority("the authority").issue(subject);
  const defects = [{ expired: true }, { unknownExtension: true }, { weakKey: true }, { weakDigest: true }];
  const invalid = [forged, ...defects.map((defect) => authority.issue({ ...subject, ...defect }))];

  it("is accepted from a client unless it is invalid or revoked", async () => {
    const revoked = authority.issue(subject);
    const { port } = await serve({ revoked: new RevocationFile(file("crl", authority.revoke([revoked]))) });
    assert.equal(await greeting(port, authority.issue(subject)), "welcome");
    assert.equal(await greeting(port, revoked), "closed");
    for (const client of [...invalid, authority.issue({ ...subject, usage: "server" })])
      assert.match(await greeting(port, { ...client, ...LAX }), /ALERT/);
  });

  it("is accepted from a server unless it is invalid or for another host", async () => {
    const greetingOf = async (certificate: TestCertificate) => {
      const server = createTlsServer({ ...certificate, ...LAX }, (socket) =>
        socket.on("error", () => {}).end("welcome"),
      );
      closers.push(() => server.close());
      await once(server.listen(0, "127.0.0.1"), "listening");
      return dialedGreeting((server.address() as AddressInfo).port, {});
    };
    assert.equal(await greetingOf(authority.issue(subject)), "welcome");
    assert.match(await greetingOf(authority.issue({ ...subject, names: ["192.0.2.1"] })), /192\.0\.2\.1/);
    for (const certificate of [...invalid, authority.issue({ ...subject, usage: "client" })])
      assert.notEqual(await greetingOf(certificate), "welcome");
  });

  it("cannot vouch for another certificate on the second connection", async () => {
    const impostor = new TestAuthority("the authority", authority);
    const key = Reflect.get(impostor, "key").export({ type: "pkcs8", format: "pem" });
    const issued = impostor.issue({ commonNames: ["member"], names: ["127.0.0.1"], usage: "server" });
    const server = createTlsServer({ cert: impostor.cert, key }, (socket) =>
      socket.on("error", () => {}).end("welcome"),
    );
    server.once("connection", () =>
      server.setSecureContext({ ...issued, cert: issued.cert.replace(impostor.cert, "") }),
    );
    closers.push(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    assert.match(await dialedGreeting((server.address() as AddressInfo).port, {}), /certificate changed/);
  });
});

it("every list in a CRL file applies, also to a negative serial number", async () => {
  const revoked = [authority.issue({}), authority.issue({ serial: "f6" })];
  const lists = untrusted.revoke([]) + authority.revoke(revoked);
  const { port } = await serve({ revoked: new RevocationFile(file("crl", lists)) });
  for (const client of revoked) assert.equal(await greeting(port, client), "closed");
  assert.equal(await greeting(port, authority.issue({})), "welcome");
});

it("an intermediate CA in the trusted file is revoked by its issuer, not by a leaf with the same serial", async () => {
  const intermediate = new TestAuthority("intermediate", authority);
  const { cert, key } = intermediate.issue({});
  const client = { cert: cert.replace(intermediate.cert, ""), key };
  const { serial } = serialAndSubjectOf(new X509Certificate(intermediate.cert).raw);
  const sameSerial = intermediate.issue({ serial: serial.toString("hex") });
  const revoked = new RevocationFile(file("crl", intermediate.revoke([sameSerial])));
  const { port } = await serve({ revoked }, {}, authority.cert + intermediate.cert);
  assert.equal(await greeting(port, client), "welcome");
  assert.equal(await greeting(port, sameSerial), "closed");
  file("crl", authority.revoke([intermediate]));
  assert.equal(await greeting(port, client), "closed");
});

it("a lone certificate is sent with its issuer if that is in the trusted file", async () => {
  for (const [trusted, issuer] of [
    [authority, "the authority"],
    [untrusted, undefined],
  ] as const) {
    const { port } = await serve({}, {}, trusted.cert);
    const socket = dial(port, { ...trusted.issue({}), ca: [], rejectUnauthorized: false });
    await once(socket, "data");
    assert.equal(socket.getPeerCertificate(true).issuerCertificate?.subject.CN, issuer);
  }
});

it("TLS versions are limited to the configured minimum and maximum", async () => {
  const client = authority.issue({});
  const agreed = async (flags: Parameters<typeof serve>[1]) => {
    const { port } = await serve({}, flags);
    const accepts = async (version: (typeof VERSIONS)[number]) =>
      (await greeting(port, { ...client, minVersion: version, maxVersion: version })) === "welcome";
    return [await accepts("TLSv1.2"), await accepts("TLSv1.3")];
  };
  assert.deepEqual(await agreed({}), [true, true]);
  assert.deepEqual(await agreed({ tlsMinVersion: "TLS1.3" }), [false, true]);
  assert.deepEqual(await agreed({ tlsMaxVersion: "TLS1.2" }), [true, false]);
});

describe("cipher suites", () => {
  const agreed = async (port: number, options: ConnectionOptions) => {
    const socket = dial(port, options);
    return new Promise<string>((resolve) => {
      socket.on("secureConnect", () => {
        resolve(socket.getCipher().name);
        socket.destroy();
      });
      socket.on("error", () => resolve("none"));
    });
  };

  it("TLS 1.2 suites have forward secrecy: AES-128 first, or ChaCha20 if the client prefers it", async () => {
    const { port } = await serve({ required: false });
    const with1_2 = (ciphers: string) => agreed(port, { maxVersion: "TLSv1.2", ciphers });
    assert.equal(await with1_2("ECDHE+AES256:ECDHE+AESGCM"), "ECDHE-ECDSA-AES128-GCM-SHA256");
    assert.equal(await with1_2("ECDHE+CHACHA20:ECDHE+AESGCM"), "ECDHE-ECDSA-CHACHA20-POLY1305");
    assert.equal(await with1_2("ECDHE-ECDSA-AES256-SHA"), "ECDHE-ECDSA-AES256-SHA");
    assert.equal(await with1_2("AES128-GCM-SHA256:ECDHE-ECDSA-AES128-SHA256"), "none");
  });

  it("TLS 1.3 suites begin with AES-128, even if a flag selects the TLS 1.2 suites", async () => {
    for (const cipherSuites of [[], ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]]) {
      const { port } = await serve({ required: false }, { cipherSuites });
      assert.equal(await agreed(port, {}), "TLS_AES_128_GCM_SHA256");
    }
  });

  it("TLS 1.2 never uses a suite that --cipher-suites omits", async () => {
    const cipherSuites = ["TLS_AES_128_GCM_SHA256", "TLS_RSA_WITH_3DES_EDE_CBC_SHA"];
    const { port } = await serve({ required: false }, { cipherSuites });
    assert.equal(await agreed(port, { maxVersion: "TLSv1.2" }), "none");
    assert.equal(await agreed(port, {}), "TLS_AES_128_GCM_SHA256");
  });

  it("the suites of --cipher-suites are chosen in the server's order", async () => {
    const named = ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"];
    const { port } = await serve({ required: false }, { cipherSuites: named });
    const with1_2 = (ciphers: string) => agreed(port, { maxVersion: "TLSv1.2", ciphers });
    assert.equal(await with1_2("ECDHE+AES256:ECDHE+AESGCM"), "ECDHE-ECDSA-AES128-GCM-SHA256");
    assert.equal(await with1_2("ECDHE+CHACHA20"), "none");
  });
});

it("a repeated TLS rejection is logged as a warning once per interval", (t) => {
  const now = t.mock.method(performance, "now", () => 0);
  const warn = t.mock.fn();
  const checks = { revoked: undefined, allowedCommonNames: [], allowedHostnames: [], verifyAddress: false };
  const identity = new ServerIdentity(
    { ...files, trustedCaFile: file("ca", authority.cert), clientCertAuth: true },
    {},
    checks,
    SILENT_LOGGER,
  );
  const acceptor = new TlsAcceptor({
    identity,
    protocols: [],
    logger: { ...SILENT_LOGGER, warn },
    endpoint: "peer",
  });
  for (const nowMs of [0, 100, 200, 6000, 6100]) {
    now.mock.mockImplementation(() => nowMs);
    acceptor.onPlainText(new Socket());
  }
  assert.equal(warn.mock.callCount(), 2);
});
