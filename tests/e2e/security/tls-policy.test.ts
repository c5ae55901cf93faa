/**
 * The TLS policy as a matrix: certificate shape x flags x direction. Upstream runs against the same
 * expectations, so it is the oracle.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { get } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { after, describe, type TestContext, test } from "node:test";
import { createServer, type TlsOptions } from "node:tls";
import { CertificateDirectory, Member, ours, runCommand, upstream, withoutUpstream } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";

const directory = new CertificateDirectory();
after(() => directory.remove());

const root = new TestAuthority("root");
const intermediate = new TestAuthority("intermediate", root);
const SUBJECT = { commonNames: ["member"], names: ["127.0.0.1", "localhost"], usage: "both" } as const;
const SHAPES = {
  plain: root.issue(SUBJECT),
  chained: intermediate.issue(SUBJECT),
  tls12: { ...root.issue(SUBJECT), maxVersion: "TLSv1.2" as const },
  otherCn: root.issue({ ...SUBJECT, commonNames: ["app"] }),
  cnOnly: root.issue({ ...SUBJECT, commonNames: ["localhost"], names: [] }),
  otherAddress: root.issue({ ...SUBJECT, names: ["192.0.2.1"] }),
  clientOnly: root.issue({ ...SUBJECT, usage: "client" }),
  serverOnly: root.issue({ ...SUBJECT, usage: "server" }),
  noSignatureUsage: root.issue({ ...SUBJECT, usage: "client", enciphermentOnly: true }),
  expired: root.issue({ ...SUBJECT, expired: true }),
  expiredIssuer: new TestAuthority("expired", root, true).issue(SUBJECT),
  untrusted: new TestAuthority("other").issue(SUBJECT),
};
type Shape = keyof typeof SHAPES;
const ALL = Object.keys(SHAPES) as Shape[];
const VALID: readonly Shape[] = ["plain", "chained", "tls12", "otherCn"];
/** The accepted shapes when only the root CA is configured. */
const CLIENTS: readonly Shape[] = [...VALID, "cnOnly", "otherAddress", "clientOnly", "noSignatureUsage"];
const PEERS: readonly Shape[] = [...VALID, "cnOnly", "clientOnly", "noSignatureUsage"];
const SERVERS: readonly Shape[] = [...VALID, "serverOnly"];

const rootFile = directory.write("root.pem", root.cert);
const intermediateFile = directory.write("intermediate.pem", intermediate.cert);
const crl = root.revoke([intermediate, SHAPES.otherCn]).replace(/-----.*/g, "");
const crlFile = directory.write("crl.der", Buffer.from(crl, "base64"));
const own = intermediate.issue(SUBJECT);
const [certFile, keyFile] = [directory.write("own.pem", own.cert), directory.write("own.key", own.key)];

interface Row {
  readonly flags?: readonly string[];
  readonly caFile?: string;
  /** The shapes that these flags reject in addition, and the direction that they do not affect. */
  readonly rejects: readonly Shape[];
  readonly except?: "client" | "dial";
}

const ROWS: Readonly<Record<string, Row>> = {
  "a root CA, with auto TLS ignored": { flags: ["--auto-tls", "--peer-auto-tls"], rejects: [] },
  "an intermediate CA": { caFile: intermediateFile, rejects: ALL.filter((shape) => shape !== "chained") },
  "an allowed CN": {
    flags: ["--peer-cert-allowed-cn=member"],
    rejects: ["otherCn", "cnOnly"],
    except: "client",
  },
  "an allowed host name and TLS 1.3": {
    flags: [
      "--peer-cert-allowed-hostname=localhost",
      "--client-cert-allowed-hostname=localhost",
      "--tls-min-version=TLS1.3",
    ],
    rejects: ["cnOnly", "otherAddress", "tls12"],
  },
  "a CRL": {
    flags: [`--peer-crl-file=${crlFile}`, `--client-crl-file=${crlFile}`],
    rejects: ["chained", "otherCn"],
    except: "dial",
  },
};

for (const [name, program, skip] of [
  ["ours", ours, false],
  ["upstream", upstream, withoutUpstream("etcd", "etcdctl")],
] as const) {
  describe(name, { skip }, () => {
    for (const [title, row] of Object.entries(ROWS)) {
      const expected = (shapes: readonly Shape[], direction: string) =>
        shapes.filter((shape) => row.except === direction || !row.rejects.includes(shape));

      test(`listeners enforce the TLS policy with ${title}`, async (t) => {
        const member = await createMember(t, program("etcd"), row);
        await member.start();
        assert.deepEqual(
          await accepted((shape) => isServed(member.clientUrl, shape)),
          expected(CLIENTS, "client"),
        );
        assert.deepEqual(await accepted((shape) => isServed(member.peerUrl, shape)), expected(PEERS, "peer"));
      });

      test(`peer dialing enforces the TLS policy with ${title}`, async (t) => {
        const member = await createMember(t, program("etcd"), row);
        const peers = await Promise.all(ALL.map((shape) => listen(t, SHAPES[shape])));
        member.initialCluster += peers.map(({ url }, i) => `,${ALL[i]}=${url}`).join("");
        member.launch();
        const exited = member.ended().then(() => member.log);
        assert.deepEqual(
          await Promise.race([accepted((_, i) => peers[i]!.isTrusted), exited]),
          expected(SERVERS, "dial"),
        );
      });
    }

    for (const version of ["TLS1.2", "TLS1.3"]) {
      test(`a peer that we reject over ${version} logs the alert`, async (t) => {
        const flags = ["--peer-cert-allowed-cn=other", `--tls-max-version=${version}`];
        const strict = await createMember(t, ours("etcd"), { flags });
        await strict.start();
        const joiner = await createMember(t, program("etcd"), {
          flags: ["--initial-cluster-state=existing"],
        });
        joiner.initialCluster += `,strict=${strict.peerUrl}`;
        joiner.launch();
        await joiner.logged("remote error: tls: bad certificate");
      });
    }

    test("a Unix socket needs a certificate for its file name", async (t) => {
      const cwd = dirname(rootFile);
      const peer = createServer(root.issue({ ...SUBJECT, names: ["peer.test"] })).listen(
        `${cwd}/peer.test:1`,
      );
      t.after(() => peer.close());
      const requested = new Promise((resolve, reject) => {
        peer.on("secureConnection", (socket) => {
          socket.on("error", () => {}).on("data", () => resolve(socket.destroy()));
          if (socket.servername !== "peer.test") reject(new Error(`server name: ${socket.servername}`));
        });
      });
      const flags = ["--listen-client-urls=unixs://localhost:1,unixs://other:1"];
      const member = await createMember(t, program("etcd"), { flags });
      await member.start();
      const files = [`--cacert=${rootFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
      const etcdctl = (name: string, timeout: string, ...args: string[]) =>
        runCommand(
          program("etcdctl"),
          [
            `--endpoints=unixs://${name}:1`,
            `--dial-timeout=${timeout}`,
            `--command-timeout=${timeout}`,
            ...files,
            ...args,
          ],
          { cwd },
        );
      assert.notEqual((await etcdctl("other", "1s", "get", "k")).code, 0);
      const added = await etcdctl(
        "localhost",
        "1m",
        "member",
        "add",
        "peer",
        "--learner",
        "--peer-urls=unixs://peer.test:1",
      );
      assert.equal(added.code, 0, added.stderr);
      await requested;
    });

    for (const [title, flags, env, expected] of [
      ["an intermediate CA", [`--cacert=${intermediateFile}`], {}, ["chained"]],
      ["SSL_CERT_FILE", [], { SSL_CERT_FILE: rootFile }, SERVERS],
    ] as const) {
      test(`etcdctl enforces the TLS policy with ${title}`, async (t) => {
        const trusted = await accepted(async (shape) => {
          const { url, isTrusted } = await listen(t, { ...SHAPES[shape], ALPNProtocols: ["h2"] });
          const args = [
            `--endpoints=${url}`,
            "--dial-timeout=5m",
            "--command-timeout=5m",
            ...flags,
            "get",
            "k",
          ];
          const child = spawn(program("etcdctl"), args, {
            env: { PATH: process.env.PATH, ...env },
            stdio: "ignore",
          });
          return isTrusted.finally(() => child.kill("SIGKILL"));
        });
        assert.deepEqual(trusted, expected);
      });
    }
  });
}

test("auto TLS does not override a trusted CA, in either direction", async (t) => {
  const flags = ["--peer-auto-tls", "--peer-cert-file=", "--peer-key-file="];
  const member = await createMember(t, ours("etcd"), { flags });
  const { url, isTrusted } = await listen(t, SHAPES.untrusted);
  member.initialCluster += `,other=${url}`;
  member.launch();
  await member.logged("peers cannot verify the certificate of --peer-auto-tls");
  assert.equal(await isTrusted, false);
  const request = get(`${member.peerUrl}/version`, { agent: false, rejectUnauthorized: false });
  await assert.rejects(once(request, "response"), /certificate required/);
});

async function createMember(
  t: TestContext,
  program: string,
  { flags = [], caFile = rootFile }: Partial<Row>,
) {
  const files = [`cert-file=${certFile}`, `key-file=${keyFile}`, `trusted-ca-file=${caFile}`];
  return await Member.createIn(t, {
    program,
    cwd: dirname(rootFile),
    clientScheme: "https",
    peerScheme: "https",
    flags: [...files.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]), ...flags],
  });
}

async function accepted(probe: (shape: Shape, index: number) => Promise<boolean>): Promise<Shape[]> {
  const shapes: Shape[] = [];
  for (const [i, shape] of ALL.entries()) if (await probe(shape, i)) shapes.push(shape);
  return shapes;
}

function isServed(url: string, shape: Shape): Promise<boolean> {
  return new Promise((resolve) => {
    get(`${url}/version`, { agent: false, ca: root.cert, ...SHAPES[shape] })
      .on("response", (response) => resolve(response.resume().statusCode === 200))
      .on("error", () => resolve(false));
  });
}

/** A single connection may end without a request because it timed out on a busy machine. */
const ATTEMPTS = 2;

/** Starts a TLS server. It is trusted if a client sends it data. */
async function listen(t: TestContext, options: TlsOptions) {
  const server = createServer(options).listen(0, "127.0.0.1");
  t.after(() => server.close());
  let attemptsLeft = options.ALPNProtocols === undefined ? ATTEMPTS : 1; // etcdctl has no timeout.
  const isTrusted = new Promise<boolean>((resolve) => {
    server.on("connection", (socket) => socket.on("close", () => --attemptsLeft === 0 && resolve(false)));
    server.on("secureConnection", (socket) =>
      socket
        .on("error", () => {})
        .on("data", () => {
          resolve(true);
          socket.destroy();
        }),
    );
  });
  await once(server, "listening");
  return { url: `https://localhost:${(server.address() as AddressInfo).port}`, isTrusted };
}
