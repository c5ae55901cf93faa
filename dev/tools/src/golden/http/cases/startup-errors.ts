/**
 * Servers that do not start, and warnings of those that do: exit code and what is printed. Each
 * with a few flags only.
 */

import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import net from "node:net";
import { join } from "node:path";
import type { ServerProcess } from "@etcd-ts/harness";
import { freePort } from "@etcd-ts/harness";
import type { CaseRun } from "../../case-run.ts";
import type { Json, Mask } from "../../mask.ts";
import type { Flags } from "../../sandbox.ts";
import { parseLog } from "../logs.ts";

const IN_PARALLEL = 2;

/** One start of a server. The transcript omits the `hidden` arguments. */
interface Plan {
  readonly title: string;
  readonly args: string[];
  readonly env: NodeJS.ProcessEnv | undefined;
  readonly port: number;
  readonly hidden: Set<string>;
  result?: { process: ServerProcess; serves: boolean };
}

type Urls = ReturnType<typeof urls>;

export default async function run(t: CaseRun) {
  const dir = t.sandbox.dir;
  const planned: Plan[] = [];
  const file = (name: string, text: string) => {
    writeFileSync(join(dir, name), text);
    return name;
  };

  /** Plans a server with these arguments alone. */
  const attempt = (
    title: string,
    args: string[],
    { env, port = 0, hidden = new Set() }: Partial<Plan> = {},
  ) => planned.push({ title, args, env, port, hidden });

  /**
   * Plans a server with the usual flags, of its own ports and directory, and `more`, which may
   * depend on them.
   */
  const bad = async (
    title: string,
    more: Flags | ((urls: Urls) => Flags) = {},
    { env }: { env?: NodeJS.ProcessEnv } = {},
  ) => {
    const usual = await usualFlags(t, planned.length);
    const flags = { ...usual, ...(typeof more === "function" ? more(urls(usual)) : more) };
    const args = (from: Flags) =>
      Object.entries(from)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => `--${name}=${value}`);
    attempt(title, args(flags), { env, port: urls(usual).client, hidden: new Set(args(usual)) });
  };

  // The command line.
  attempt("an unknown flag", ["--nothing"]);
  attempt("an unknown flag with a value", ["--nothing=1"]);
  attempt("a flag of one dash", ["-nothing"]);
  attempt("a positional argument", ["nothing"]);
  attempt("an unknown command word", ["gatewayx"]);
  attempt("a flag without its value", ["--name"]);
  attempt("a number that is none", ["--snapshot-count=x"]);
  attempt("a negative unsigned number", ["--max-wals=-1"]);
  attempt("a bool that is none", ["--pre-vote=maybe"]);
  attempt("a bool in two words", ["--pre-vote", "false"]);
  attempt("a duration that is none", ["--backend-batch-interval=5"]);
  await bad("a removed flag", { "enable-v2": "true" });
  await bad("a removed experimental flag", { "experimental-initial-corrupt-check": "true" });
  await bad("discovery of version 2", { "initial-cluster": undefined, discovery: "http://127.0.0.1:1/x" });
  attempt("version", ["--version"]);
  attempt("help", ["--help"]);
  attempt("help, short", ["-h"]);
  for (const [flag, value] of [
    ["initial-cluster-state", "maybe"],
    ["auto-compaction-mode", "maybe"],
    ["auto-compaction-retention", "x"],
    ["discovery-fallback", "maybe"],
    ["discovery-fallback", "proxy"],
    ["v2-deprecation", "maybe"],
    ...["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"].map((value) => [
      "v2-deprecation",
      value,
    ]),
    ["feature-gates", "Nothing=true"],
    ["feature-gates", "CompactHashCheck"],
    ["feature-gates", "CompactHashCheck=maybe"],
    ["feature-gates", "LeaseCheckpointPersist=true"],
    ["cors", "nonsense"],
    ["cors", ""],
    ["log-level", "loud"],
    ["log-format", "xml"],
    ["logger", "capnslog"],
    ["logger", "nothing"],
    ["log-outputs", "default,stdout"],
    ["log-outputs", "systemd/journal,default"],
    ["metrics", "nothing"],
    ["quota-backend-bytes", "x"],
    ["tls-min-version", "TLS1.0"],
    ["tls-min-version", "nonsense"],
    ["cipher-suites", "NOTHING"],
    ["auth-token", "nothing"],
    ["auth-token", "jwt"],
    ["auth-token", "jwt,sign-method=RS256"],
    ["auth-token", "jwt,sign-method=nothing,pub-key=x"],
    ["auth-token", "jwt,sign-method=HS256,priv-key=/missing"],
    ["max-txn-ops", "-1"],
    ["bcrypt-cost", "3"],
    ["max-learners", "0"],
    ["backend-bbolt-freelist-type", "nothing"],
    ["distributed-tracing-sampling-rate", "1"],
  ] as const) {
    await bad(`--${flag}=${value}`, { [flag]: value });
  }
  for (const flag of ["force", "v", "snapshot", "max-retry-attempts"])
    await bad(`an old flag that is ignored: --${flag}`, { [flag]: "x" });

  // URLs.
  for (const flag of [
    "listen-client-urls",
    "listen-peer-urls",
    "advertise-client-urls",
    "initial-advertise-peer-urls",
    "listen-metrics-urls",
    "listen-client-http-urls",
  ]) {
    const names = flag.startsWith("listen") ? ["http://host.example:1"] : []; // others would be looked up
    const none = flag.startsWith("listen-client-urls") || flag.startsWith("listen-peer") ? [] : [""]; // an empty value means the default ports
    for (const url of [
      ...none,
      "nonsense",
      "ftp://127.0.0.1:1",
      "http://127.0.0.1",
      "http://127.0.0.1:1/path",
      ...names,
      "http://127.0.0.1:x",
      "https://127.0.0.1:1",
    ])
      await bad(`--${flag}=${url}`, { [flag]: url });
  }
  await bad("the same URL for client and HTTP", ({ clientUrl }) => ({
    "listen-client-http-urls": clientUrl,
  }));
  await bad("the same URL for clients and peers", ({ clientUrl }) => ({ "listen-peer-urls": clientUrl }));
  await bad("listen-client-urls without advertise-client-urls", { "advertise-client-urls": undefined });
  const blocker = net.createServer();
  await new Promise((resolve) => {
    blocker.listen(0, "127.0.0.1", () => resolve(undefined));
  });
  const taken = `http://127.0.0.1:${(blocker.address() as net.AddressInfo).port}`;
  t.mask.literal(`127.0.0.1:${(blocker.address() as net.AddressInfo).port}`, "<taken>");
  await bad("the client port is in use", { "listen-client-urls": taken });
  await bad("the peer port is in use", { "listen-peer-urls": taken });
  await bad("the HTTP port is in use", { "listen-client-http-urls": taken });
  await bad("the metrics port is in use", { "listen-metrics-urls": taken });

  // The cluster.
  await bad("own name missing in initial-cluster", ({ peerUrl }) => ({ "initial-cluster": `m2=${peerUrl}` }));
  await bad("initial-cluster without a name", ({ peerUrl }) => ({ "initial-cluster": peerUrl }));
  await bad("initial-cluster with an empty URL", { "initial-cluster": "m1=" });
  await bad("initial-cluster with another URL", { "initial-cluster": "m1=http://127.0.0.1:1" });
  await bad("initial-cluster with a duplicate URL", ({ peerUrl }) => ({
    "initial-cluster": `m1=${peerUrl},m2=${peerUrl}`,
  }));
  await bad("initial-cluster with a second URL that is not advertised", ({ peerUrl }) => ({
    "initial-cluster": `m1=${peerUrl},m1=http://127.0.0.1:1`,
  }));
  await bad("initial-cluster empty", { "initial-cluster": "" });
  await bad("join of a cluster that does not answer", ({ peerUrl }) => ({
    "initial-cluster": `m1=${peerUrl},m2=http://127.0.0.1:1`,
    "initial-cluster-state": "existing",
  }));
  await bad("join of oneself", { "initial-cluster-state": "existing" });
  await bad("initial-cluster and discovery-srv", { "discovery-srv": "nowhere.invalid" });
  await bad("discovery-token without endpoints", { "initial-cluster": undefined, "discovery-token": "x" });
  await bad("discovery-endpoints without a token", {
    "initial-cluster": undefined,
    "discovery-endpoints": "http://127.0.0.1:1",
  });

  // Timing.
  for (const [heartbeat, election] of [
    [0, 1000],
    [100, 0],
    [100, 499],
    [100, 500],
    [100, 50001],
    [1000, 1000],
  ] as const) {
    await bad(`heartbeat ${heartbeat} ms, election ${election} ms`, {
      "heartbeat-interval": heartbeat,
      "election-timeout": election,
    });
  }
  await bad("compact-hash-check-time of 0", { "compact-hash-check-time": "0s" });
  await bad("tracing with a rate that is too large", {
    "enable-distributed-tracing": "true",
    "distributed-tracing-sampling-rate": 1_000_001,
  });
  await bad("tracing with a negative rate", {
    "enable-distributed-tracing": "true",
    "distributed-tracing-sampling-rate": -1,
  });
  await bad("TLS versions the wrong way round", { "tls-min-version": "TLS1.3", "tls-max-version": "TLS1.2" });
  await bad("cipher suites with TLS 1.3 only", {
    "tls-min-version": "TLS1.3",
    "tls-max-version": "TLS1.3",
    "cipher-suites": "TLS_AES_128_GCM_SHA256",
  });
  await bad("log rotation without a file", { "enable-log-rotation": "true" });
  await bad("log rotation with a bad configuration", {
    "enable-log-rotation": "true",
    "log-outputs": join(dir, "log"),
    "log-rotation-config-json": '{"maxsize": true}',
  });

  // TLS files.
  await bad("TLS files that are missing", ({ client }) => ({
    "listen-client-urls": `https://127.0.0.1:${client}`,
    "cert-file": "/missing.crt",
    "key-file": "/missing.key",
  }));
  await bad("a certificate without a key", ({ client }) => ({
    "listen-client-urls": `https://127.0.0.1:${client}`,
    "cert-file": "/missing.crt",
  }));
  await bad("peer TLS files that are missing", ({ peer }) => ({
    "listen-peer-urls": `https://127.0.0.1:${peer}`,
    "initial-advertise-peer-urls": `https://127.0.0.1:${peer}`,
    "initial-cluster": `m1=https://127.0.0.1:${peer}`,
    "peer-cert-file": "/missing.crt",
    "peer-key-file": "/missing.key",
  }));
  await bad("TLS files that are no certificates", ({ client }) => ({
    "listen-client-urls": `https://127.0.0.1:${client}`,
    "cert-file": file("no.crt", "no"),
    "key-file": file("no.key", "no"),
  }));
  await bad("TLS files on a plain URL", { "cert-file": "no.crt", "key-file": "no.key" });
  await bad("a CA file that is missing", { "trusted-ca-file": "/missing.ca", "client-cert-auth": "true" });

  // Directories.
  file("a-file", "");
  await bad("the data directory is a file", { "data-dir": "a-file" });
  await bad("the data directory lies below a file", { "data-dir": "a-file/data" });
  await bad("the WAL directory is a file", { "data-dir": "fresh", "wal-dir": "a-file" });
  mkdirSync(join(dir, "open-dir"));
  chmodSync(join(dir, "open-dir"), 0o755);
  await bad("the data directory is open to others", { "data-dir": "open-dir" });
  mkdirSync(join(dir, "both/member"), { recursive: true });
  mkdirSync(join(dir, "both/proxy"), { recursive: true });
  chmodSync(join(dir, "both"), 0o700);
  await bad("member and proxy in the data directory", { "data-dir": "both" });
  mkdirSync(join(dir, "odd/something"), { recursive: true });
  chmodSync(join(dir, "odd"), 0o700);
  await bad("something else in the data directory", { "data-dir": "odd" });
  mkdirSync(join(dir, "torn/member/wal"), { recursive: true });
  chmodSync(join(dir, "torn"), 0o700);
  file("torn/member/wal/0000000000000000-0000000000000000.wal", "garbage");
  await bad("a WAL of garbage", { "data-dir": "torn" });

  // Environment.
  const env = (title: string, variables: NodeJS.ProcessEnv, more: Flags = {}) =>
    bad(title, { ...more }, { env: variables });
  await env("a flag and its variable", { ETCD_NAME: "m1" });
  await env("a flag and its empty variable", { ETCD_NAME: "" });
  await env("an unknown variable", { ETCD_NOTHING: "1" });
  await env("a bad value in a variable", { ETCD_SNAPSHOT_COUNT: "x" });
  await env("a bad URL in a variable", { ETCD_LISTEN_METRICS_URLS: "nonsense" });
  await env("a variable that is used", { ETCD_MAX_TXN_OPS: "5" });
  await env("the variable of the version", { ETCD_VERSION: "9" });
  await env("a variable of a removed flag", { ETCD_ENABLE_V2: "true" });

  // Config files: the usual flags as YAML, changed.
  const config = async (title: string, change: (yaml: string, urls: Urls) => string, more: string[] = []) => {
    const usual = await usualFlags(t, planned.length);
    const yaml = Object.entries(usual)
      .map(([name, value]) => `${name}: ${value}`)
      .join("\n");
    const name = `config-${title.replace(/\W/g, "")}.yml`;
    attempt(
      `config file: ${title}`,
      [`--config-file=${file(name, change(`${yaml}\n`, urls(usual)))}`, ...more],
      { port: urls(usual).client },
    );
  };
  attempt("config file: missing", ["--config-file=missing.yml"]);
  await config("not YAML", () => ": : :\n  - [");
  await config("an unknown field", (yaml) => `${yaml}nothing: 1\n`);
  await config("a field given twice", (yaml) => `${yaml}name: m2\n`);
  await config("a string where a number belongs", (yaml) => `${yaml}snapshot-count: many\n`);
  await config("a duration as text", (yaml) => `${yaml}warning-apply-duration: 5s\n`);
  await config("a bad URL", (yaml, { clientUrl }) => yaml.replace(clientUrl, "nonsense"));
  await config("a bad cluster state", (yaml) => `${yaml}initial-cluster-state: maybe\n`);
  await config("a bad feature gate", (yaml) => `${yaml}feature-gates: Nothing=true\n`);
  await config("peer-transport-security that is no map", (yaml) => `${yaml}peer-transport-security: 1\n`);
  await config("with flags besides", (yaml) => `${yaml}`, ["--name=other"]);
  await config("with a bad flag besides", (yaml) => yaml, ["--nothing"]);
  await config("old v2 fields", (yaml) => `${yaml}enable-v2: true\nproxy: 'off'\n`);

  // Flags that still work and warn.
  for (const [flag, value] of [
    ["max-snapshots", "3"],
    ["max-request-bytes", 20_000_000],
    ["quota-backend-bytes", 10_000_000_000],
    ["snapshot-count", "10"],
    ["unsafe-no-fsync", "true"],
    ["force-new-cluster", "true"],
    ["feature-gates", "LeaseCheckpoint=true"],
    ["initial-election-tick-advance", "false"],
    ["max-wals", "0"],
    ["enable-pprof", "true"],
    ["strict-reconfig-check", "false"],
    ["enable-grpc-gateway", "false"],
  ] as const) {
    await bad(`warnings of --${flag}=${value}`, { [flag]: value });
  }
  await bad("without a name", ({ peerUrl }) => ({
    name: undefined,
    "initial-cluster": `default=${peerUrl}`,
  }));

  await runAll(t, planned);
  blocker.close();
}

async function usualFlags(t: CaseRun, n: number) {
  const [client, peer] = [await freePort(), await freePort()];
  t.mask.literal(`127.0.0.1:${client}`, "<client>");
  t.mask.literal(`127.0.0.1:${peer}`, "<peer>");
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
  return {
    name: "m1",
    "data-dir": `d${n}`,
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    "initial-cluster": `m1=${peerUrl}`,
  };
}

function urls(usual: Flags) {
  const [clientUrl, peerUrl] = [String(usual["listen-client-urls"]), String(usual["listen-peer-urls"])];
  return {
    clientUrl,
    peerUrl,
    client: Number(new URL(clientUrl).port),
    peer: Number(new URL(peerUrl).port),
  };
}

/** Runs the planned servers, some at a time, and writes them down in their order. */
async function runAll(t: CaseRun, planned: Plan[]) {
  const waiting = [...planned];
  const worker = async () => {
    for (let plan = waiting.shift(); plan; plan = waiting.shift())
      plan.result = await t.sandbox.attempt("etcd", plan.args, { env: plan.env, port: plan.port });
  };
  await Promise.all(Array.from({ length: IN_PARALLEL }, worker));
  for (const plan of planned) write(t, plan);
}

function write(t: CaseRun, { title, args, env, hidden, result }: Plan) {
  const { process, serves } = result!;
  const out = t.file();
  out.title(title);
  for (const [name, value] of Object.entries(env ?? {})) out.line(t.mask.text(`${name}=${value}`));
  out.line(t.mask.text(args.filter((arg) => !hidden.has(arg)).join(" ")) || "(usual flags)");
  out.line(
    `---- ${serves ? "serves" : process.exit!.code === null ? "runs, but does not serve" : `exit ${process.exit!.code}`}`,
  );
  if (process.stdout) out.line(`stdout: ${t.mask.text(process.stdout.split("\n").find(Boolean) ?? "")} ...`);
  const entries = parseLog(process.stderr);
  const plain = entries
    .filter((entry) => entry.text !== undefined)
    .map((entry) => entry.text)
    .filter((text: string) => !TRACE.test(text));
  if (plain.length > 0) out.line(`stderr: ${t.mask.text(plain[0])}${plain.length > 1 ? " ..." : ""}`);
  const logged = entries.filter(
    (entry) =>
      entry.level && !/info|debug/.test(entry.level) && entry.logger !== "raft" && !NOISE.test(entry.msg),
  );
  for (const line of new Set(logged.map((entry) => describe(entry, t.mask)))) out.line(line);
}

// Lines of a stack trace.
const TRACE = /^(goroutine|\t|\s*$|created by|main\.|runtime|go\.etcd|\[signal|exit status)/;

// Lines that come with every server, or by chance.
const NOISE =
  /closing client listener|publish local member|stopped publish|detect schema version|update storage version|single port|simple token|request stats|apply request|took too long|setting up serving from embedded|insecure grpc server|slow fdatasync|stalled|failed to find remote|leader/i;

function describe({ level, msg, ts, caller, stacktrace, ...fields }: Json, mask: Mask) {
  const shown = Object.entries(fields).map(
    ([name, value]) => `${name}=${mask.text(typeof value === "string" ? value : JSON.stringify(value))}`,
  );
  return [`${level} ${JSON.stringify(mask.text(msg ?? ""))}`, ...shown]
    .join(" ")
    .replace(/took=\S+/, "took=<duration>");
}
