/**
 * Upstream's `etcdctl` with three members that have users, and certificates on every
 * connection.
 */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { request } from "node:https";
import { test } from "node:test";
import {
  CertificateDirectory,
  Cluster,
  type CommandResult,
  LONG_TIMEOUTS,
  type Member,
  mustRun,
  ours,
  runCommand,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { TestAuthority, type TestCertificate } from "@etcd-ts/transport/testing";

const skip = withoutUpstream("etcdctl");
const FIRST = new TestAuthority("the first");
const SECOND = new TestAuthority("the second");
const BOTH = FIRST.cert + SECOND.cert;

/** A client with a certificate of one authority. It trusts both. */
class Client {
  private readonly certificate: TestCertificate;
  private readonly flags: readonly string[];

  constructor(directory: CertificateDirectory, authority: TestAuthority) {
    this.certificate = authority.issue({});
    const name = authority === FIRST ? "first" : "second";
    this.flags = [
      `--cert=${directory.write(`${name}.pem`, this.certificate.cert)}`,
      `--key=${directory.write(`${name}.key`, this.certificate.key)}`,
      `--cacert=${directory.write("both.pem", BOTH)}`,
      ...LONG_TIMEOUTS,
    ];
  }

  run(member: Member, command: string): Promise<CommandResult> {
    return runCommand(upstream("etcdctl"), this.words(member, command));
  }

  mustRun(member: Member, command: string): Promise<string> {
    return mustRun(upstream("etcdctl"), this.words(member, command));
  }

  /** The token that this member issues. */
  logIn(member: Member, name: string, password: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const options = { method: "POST", agent: false, ca: BOTH, ...this.certificate };
      const sent = request(`${member.clientUrl}/v3/auth/authenticate`, options, async (response) => {
        const text = (await response.setEncoding("utf8").toArray()).join("");
        if (response.statusCode === 200) resolve((JSON.parse(text) as { readonly token: string }).token);
        else reject(new Error(`${member.name}: ${text}`));
      });
      sent.on("error", reject).end(JSON.stringify({ name, password }));
    });
  }

  private words({ clientUrl }: Member, command: string): readonly string[] {
    return [...this.flags, `--endpoints=${clientUrl}`, ...command.split(" ")];
  }
}

/**
 * Writes what members show to clients and to each other. A certificate is written before its key:
 * members use the former pair until both are there.
 */
function writeIdentity(directory: CertificateDirectory, authority: TestAuthority): void {
  for (const usage of ["server", "client"] as const) {
    const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage });
    directory.write(`${usage}.pem`, cert);
    directory.write(`${usage}.key`, key);
  }
}

/** The cluster's users are `root` and `alice`, who may read and write keys that begin with `a`. */
async function withSecureCluster(
  tokens: (directory: CertificateDirectory) => string,
  then: (cluster: Cluster, client: Client, directory: CertificateDirectory) => Promise<void>,
): Promise<void> {
  const directory = new CertificateDirectory();
  writeIdentity(directory, FIRST);
  directory.write("ca.pem", FIRST.cert);
  const flags = ["--", "--peer-"].flatMap((flag) => [
    `${flag}cert-file=${directory.pathOf("server.pem")}`,
    `${flag}key-file=${directory.pathOf("server.key")}`,
    `${flag}trusted-ca-file=${directory.pathOf("ca.pem")}`,
    `${flag}client-cert-auth`,
  ]);
  flags.push(`--peer-client-cert-file=${directory.pathOf("client.pem")}`);
  flags.push(`--peer-client-key-file=${directory.pathOf("client.key")}`);
  flags.push("--bcrypt-cost=4", `--auth-token=${tokens(directory)}`);
  const cluster = await Cluster.create(3, {
    program: ours("etcd"),
    clientScheme: "https",
    peerScheme: "https",
    flags,
  });
  try {
    await cluster.start();
    const client = new Client(directory, FIRST);
    for (const command of [
      "user add root:r",
      "user grant-role root root",
      "role add a",
      "role grant-permission a readwrite a --prefix",
      "user add alice:a",
      "user grant-role alice a",
      "auth enable",
    ])
      await client.mustRun(cluster.members[0]!, command);
    await then(cluster, client, directory);
  } finally {
    await cluster.dispose();
    directory.remove();
  }
}

/** Every member accepts a token at once, whichever member issued it. */
async function mustServeTokens({ members }: Cluster, client: Client): Promise<void> {
  for (const issuer of members) {
    const token = await client.logIn(issuer, "alice", "a");
    for (const member of members)
      assert.equal(
        await client.mustRun(member, `--auth-jwt-token=${token} put a${issuer.name} ${member.name}`),
        "OK\n",
      );
  }
}

test("users and roles work on three members, while certificates and CAs rotate under load", {
  skip,
}, async () => {
  await withSecureCluster(
    () => "simple",
    async (cluster, before, directory) => {
      const { members } = cluster;
      await mustServeTokens(cluster, before);
      for (const member of members) {
        const { code, stderr } = await before.run(member, "--user=alice:a get b");
        assert.deepEqual([code, /permission denied/.test(stderr)], [1, true], stderr);
      }

      // Members trust both authorities, then get new certificates, then stop trusting the first
      // one.
      const after = new Client(directory, SECOND);
      const steps = [
        () => directory.write("ca.pem", BOTH),
        () => writeIdentity(directory, SECOND),
        () => directory.write("ca.pem", SECOND.cert),
      ];
      for (const [i, step] of steps.entries()) {
        const client = i === 2 ? after : before;
        const puts = members.map((member) => client.mustRun(member, `--user=alice:a put a${i} ${i}`));
        step();
        await Promise.all(puts);
      }
      await assert.rejects(before.logIn(members[0]!, "alice", "a"));
      for (const member of members) await member.logged("TLS files have changed and were read again");

      // A member that starts joins the others with the new certificates.
      await members[2]!.stop("SIGKILL");
      await members[2]!.start();
      assert.equal(await after.mustRun(members[2]!, "--user=alice:a get a2"), "a2\n2\n");
    },
  );
});

test("JWTs are valid at members that did not issue them", { skip }, async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const pem = privateKey.export({ type: "pkcs8", format: "pem" }) as string;
  await withSecureCluster(
    (directory) => `jwt,sign-method=ES256,priv-key=${directory.write("token.key", pem)},ttl=10m`,
    mustServeTokens,
  );
});
