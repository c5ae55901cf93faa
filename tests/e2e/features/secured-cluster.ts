/** A cluster with authentication and with mutual TLS on all ports, and its root user. */
import type { TestContext } from "node:test";
import { connect } from "@etcd-ts/client";
import { CertificateDirectory, Cluster, LONG_TIMEOUTS, type Member, mustRun, ours } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";

/** Starts one member for each program. All of it ends with the test. */
export async function securedCluster(
  t: TestContext,
  programs: readonly string[],
  env: Record<string, string> = {},
) {
  const directory = new CertificateDirectory();
  const authority = new TestAuthority("test");
  const tls = { ca: authority.cert, ...authority.issue({ names: ["127.0.0.1"], usage: "both" }) };
  const [ca, cert, key] = (["ca", "cert", "key"] as const).map((name) => directory.write(name, tls[name]));
  const flags = ["--", "--peer-"].flatMap((flag) => [
    `${flag}cert-file=${cert}`,
    `${flag}key-file=${key}`,
    `${flag}trusted-ca-file=${ca}`,
    `${flag}client-cert-auth`,
  ]);
  flags.push("--bcrypt-cost=4", "--election-timeout=3000");
  const cluster = await Cluster.create(programs.length, {
    program: ours("etcd"),
    clientScheme: "https",
    peerScheme: "https",
    flags,
    env,
  });
  t.after(() => cluster.dispose().finally(() => directory.remove()));
  await Promise.all(cluster.members.map((member, i) => member.start(programs[i])));

  const ctlFlags = ({ clientUrl }: Member) => [
    ...LONG_TIMEOUTS,
    `--endpoints=${clientUrl}`,
    `--cacert=${ca}`,
    `--cert=${cert}`,
    `--key=${key}`,
    "--user=root:r",
  ];
  const ctl = (member: Member, words: string) =>
    mustRun(ours("etcdctl"), [...ctlFlags(member), ...words.split(" ")]);
  for (const words of ["user add root:r", "auth enable"]) await ctl(cluster.members[0]!, words);
  const client = async (members: readonly Member[]) => {
    const endpoints = members.map(({ clientUrl }) => clientUrl);
    const etcd = await connect({
      endpoints,
      tls: { ca: tls.ca, cert: tls.cert, key: tls.key },
      credentials: { user: "root", password: "r" },
      timeoutMs: 60_000,
    });
    t.after(() => etcd.close());
    return etcd;
  };
  return { cluster, ctl, ctlFlags, client };
}
