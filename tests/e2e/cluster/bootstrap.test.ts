/** How members without data find their cluster, beside upstream members. */
import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import {
  CertificateDirectory,
  Member,
  type MemberOptions,
  mustRun,
  NameServer,
  ours,
  upstream,
  withoutSandbox,
  withoutUpstream,
} from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";

const PROGRAMS = [ours("etcd"), upstream("etcd")];
const READY = "ready to serve client requests";
const MIXED = { skip: withoutUpstream("etcd", "etcdctl") };
const WITH_DNS = { skip: MIXED.skip || withoutSandbox() };

const files = new CertificateDirectory();
after(() => files.remove());
const authority = new TestAuthority("authority");
const issued = authority.issue({ names: ["127.0.0.1", "node.etcd.test"], usage: "both" });
const [ca, cert, key] = [authority.cert, issued.cert, issued.key].map((pem, i) =>
  files.write(`${i}.pem`, pem),
);
const serverTls = (prefix: string) =>
  [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${ca}`].map((flag) => prefix + flag);
const clientTls = (prefix: string) =>
  [`cert=${cert}`, `key=${key}`, `cacert=${ca}`].map((flag) => prefix + flag);
const byName = (url: string) => url.replace("127.0.0.1", "node.etcd.test");

async function create(t: TestContext, options: MemberOptions): Promise<Member> {
  const member = await Member.createIn(t, options);
  member.initialCluster = "";
  return member;
}

/** One of ours and one of upstream's: neither has a quorum unless both find the same cluster. */
function createPair(t: TestContext, options: Partial<MemberOptions>): Promise<Member[]> {
  return Promise.all(PROGRAMS.map((program, i) => create(t, { ...options, program, name: `m${i}` })));
}

async function startDns(t: TestContext) {
  const dns = new NameServer();
  t.after(() => dns.close());
  return { services: dns.services, wrapper: await dns.start(files.pathOf("resolv.conf")) };
}

function etcdctl({ clientUrl }: Member, ...args: string[]): Promise<string> {
  const tls = clientUrl.startsWith("https") ? clientTls("--") : [];
  return mustRun(upstream("etcdctl"), [
    `--endpoints=${clientUrl}`,
    "--command-timeout=60s",
    "--dial-timeout=60s",
    ...tls,
    ...args,
  ]);
}

async function assertOneCluster(members: Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.logged(READY)));
  await etcdctl(members[0]!, "put", "k", "v");
  assert.equal(await etcdctl(members[1]!, "get", "k"), "k\nv\n");
}

async function assertBothFail(t: TestContext, options: Partial<MemberOptions>, text: RegExp): Promise<void> {
  for (const member of await createPair(t, options)) {
    member.launch();
    assert.equal((await member.ended()).code, 1);
    assert.match(member.log, text);
  }
}

for (const scheme of ["http", "https"] as const) {
  const isTls = scheme === "https";

  test(`a cluster forms from SRV records over ${scheme}`, WITH_DNS, async (t) => {
    const { services, wrapper } = await startDns(t);
    const flags = [
      "--discovery-srv=etcd.test",
      ...(isTls ? ["--discovery-srv-name=blue", ...serverTls("--peer-")] : []),
    ];
    const options = { wrapper, flags, peerScheme: scheme };
    const members = await createPair(t, options);
    if (!isTls)
      await assertBothFail(
        t,
        options,
        /initial cluster: error querying DNS SRV records for _etcd-server-ssl lookup .*no such host/,
      );
    services.set(
      `_etcd-server${isTls ? "-ssl-blue" : ""}._tcp.etcd.test`,
      members.map(({ peerUrl }) => byName(peerUrl)),
    );
    for (const member of members) member.launch();
    await assertOneCluster(members);
    if (isTls) return;
    await assertBothFail(t, options, /cannot find local etcd member \\"m\d\\" in SRV records/);
    services.clear();
    await members[0]!.stop();
    await members[0]!.start();
    services.set("_etcd-client._tcp.etcd.test", [byName(members[0]!.clientUrl)]);
    const get = [ours("etcdctl"), "--discovery-srv=etcd.test", "--command-timeout=60s", "get", "k"];
    assert.equal(await mustRun(wrapper[0]!, [...wrapper.slice(1), ...get]), "k\nv\n");
  });

  test(`a cluster forms through a discovery service over ${scheme}`, MIXED, async (t) => {
    const service = await create(t, {
      program: PROGRAMS[Number(isTls)]!,
      clientScheme: scheme,
      flags: isTls ? serverTls("--") : [],
    });
    await service.start();
    const flags = ["--discovery-token=t", `--discovery-endpoints=${service.clientUrl}`];
    const setSize = (size: string) => etcdctl(service, "put", "/_etcd/registry/t/_config/size", size);
    if (!isTls) {
      await assertBothFail(
        t,
        { flags },
        /failed to join discovery cluster \(discovery: size key not found\)/,
      );
      await setSize("0");
      await assertBothFail(t, { flags }, /discovery: size key is bad/);
    }
    await setSize("2");
    if (isTls) {
      await etcdctl(service, "user", "add", "root:secret");
      await etcdctl(service, "auth", "enable");
      flags.push(...clientTls("--discovery-"), "--discovery-user=root");
      await assertBothFail(t, { flags: [...flags, "--discovery-password=wrong"] }, /authentication failed/);
      flags.push("--discovery-password=secret");
    }
    const members = await createPair(t, { flags });
    members[0]!.launch();
    await members[0]!.logged("waiting for peers from discovery service");
    members[1]!.launch();
    await assertOneCluster(members);
    if (isTls) return;
    await assertBothFail(t, { flags }, /discovery: cluster is full.*do not reuse discovery token/s);
    await service.end();
    await members[0]!.stop();
    await members[0]!.start();
  });
}

test("a joining member waits for the cluster, and may spell its URLs differently", WITH_DNS, async (t) => {
  const { wrapper } = await startDns(t);
  const [joiner, first] = (await createPair(t, { wrapper })) as [Member, Member];
  await first.start();
  await etcdctl(first, "member", "add", joiner.name, "--learner", `--peer-urls=${joiner.peerUrl}`);
  await first.stop();
  joiner.initialCluster = [first, joiner].map(({ name, peerUrl }) => `${name}=${byName(peerUrl)}`).join();
  joiner.flags.push("--initial-cluster-state=existing");
  joiner.launch();
  await joiner.logged("failed to get cluster response");
  await first.start();
  await joiner.logged(READY);
});

test("proxies use only the discovered endpoints that TLS verifies", WITH_DNS, async (t) => {
  const { services, wrapper } = await startDns(t);
  const member = await create(t, {
    program: upstream("etcd"),
    clientScheme: "https",
    flags: serverTls("--"),
  });
  await member.start();
  services.set("_etcd-client-ssl._tcp.node.etcd.test", [byName(member.clientUrl)]);
  services.set("_etcd-client._tcp.node.etcd.test", ["http://plain.etcd.test:1"]);
  for (const options of [
    { proxy: "gateway", clientScheme: "https", flags: [`--trusted-ca-file=${ca}`] },
    { proxy: "grpc-proxy", flags: clientTls("--") },
  ] as const) {
    const proxy = await create(t, { program: ours("etcd"), wrapper, ...options });
    proxy.flags.push("--discovery-srv=node.etcd.test");
    await proxy.start();
    assert.match(proxy.log, /plain.etcd.test:1\S+ is insecure/);
    assert.equal(await etcdctl(proxy, "put", "k", "v"), "OK\n");
  }
});
