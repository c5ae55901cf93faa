/** Checks the chart's values, and installs it on a real API server, which has no controllers. */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { eventually, freePort, Member, mustRun, ours, ROOT, ServerProcess, scratch } from "@etcd-ts/harness";
import { parse } from "yaml";
import { API_SERVER, CHART, HELM, helm, KUBECTL, ofKind, podOf, render, without } from "./chart.ts";

const skip = without(HELM);
const TLS = { client: { secret: "server" }, peer: { secret: "peer" } };
const url = "s3://bucket/prod?region=eu-west-1&endpoint=http://s3:9000";
const EVERYTHING = {
  imagePullSecrets: [{ name: "pull" }],
  storage: { size: "20Gi", className: "ssd" },
  antiAffinity: "preferred",
  nodeSelector: { disk: "nvme" },
  tolerations: [{ key: "dedicated", operator: "Exists" }],
  priorityClassName: "system-cluster-critical",
  serviceAccountName: "uploader",
  extraArgs: ["--quota-backend-bytes=8589934592"],
  tls: {
    client: { secret: "tls-server", issuerRef: { name: "client-ca" } },
    peer: { secret: "tls-peer", issuerRef: { name: "peer-ca", kind: "ClusterIssuer" } },
  },
  auth: { rootPasswordSecret: "root-password" },
  backup: {
    url,
    credentialsSecret: "s3-credentials",
    recipients: ["age1example"],
    identitySecret: "age-key",
    retention: "96h",
    checkSchedule: "0 3 * * *",
    authenticationSecret: "backup-mac",
  },
  monitoring: { podMonitor: true, rules: true, dashboard: true, labels: { release: "prometheus" } },
};

test("the chart has the version of the package, and passes helm lint", { skip }, async () => {
  const versionIn = (path: string) => parse(readFileSync(path, "utf8")).version;
  assert.equal(versionIn(join(CHART, "Chart.yaml")), versionIn(join(ROOT, "package.json")));
  for (const values of [{}, EVERYTHING]) await helm(["lint", "--strict", CHART], values);
});

test("every value reaches an object", { skip }, async () => {
  const objects = await render(EVERYTHING);
  const stringsIn = (value: unknown): string[] =>
    typeof value === "string" ? [value] : Object.values(value as object).flatMap(stringsIn);
  for (const text of stringsIn(EVERYTHING)) assert.ok(JSON.stringify(objects).includes(text), text);
  const [{ replacement: job }] = ofKind(objects, "PodMonitor").spec.podMetricsEndpoints[0].relabelings;
  const file = (name: string) => readFileSync(join(CHART, "monitoring", name), "utf8");
  const rules = parse(file("alerts.yaml").replaceAll('job=~".+"', `job="${job}"`));
  assert.deepEqual(ofKind(objects, "PrometheusRule").spec, rules);
  assert.equal(ofKind(objects, "ConfigMap").data["etcd-ts.json"], file("dashboard.json"));
});

test("the switches that are on by default can be turned off", { skip }, async () => {
  const flagsOf = async (values: object) =>
    podOf(ofKind(await render(values), "StatefulSet")).spec.containers[0].command as string[];
  const client = { ...TLS.client, requireCertificate: false };
  const remaining = await flagsOf({ tls: { ...TLS, client } });
  assert.deepEqual(
    (await flagsOf({ tls: TLS })).filter((flag) => !remaining.includes(flag)),
    ["--trusted-ca-file=/etc/etcd/client/ca.crt", "--client-cert-auth"],
  );
  assert.ok(!(await flagsOf({})).includes("--auto-repair"), "nothing repairs by default");
});

test("the values in the guide are accepted", { skip }, async () => {
  const guide = readFileSync(join(ROOT, "docs/guides/kubernetes.md"), "utf8");
  await render(parse(/^# values\.yaml\n([^`]+)/m.exec(guide)![1]!));
});

test("unknown, contradictory and unsafe values are rejected", { skip }, async () => {
  const rejected: [values: object, error: RegExp][] = [
    [{ image: "" }, /image is required/],
    [{ size: 4 }, /\/size/],
    [{ replicas: 5 }, /'replicas' not allowed/],
    [{ backup: { url, autoRestore: true } }, /'autoRestore' not allowed/],
    [{ tls: { client: TLS.client } }, /'peer' required/],
    [{ tls: { client: TLS.peer, peer: TLS.peer } }, /must differ/],
    [{ auth: EVERYTHING.auth }, /auth requires tls/],
    [{ backup: { retention: "1h" } }, /missing property 'url'/],
    [{ backup: { url } }, /missing property 'authenticationSecret'/],
    [{ backup: { url: "/var/lib/etcd/backup" } }, /\/backup\/url/],
    [{ backup: { url, claim: "shared" } }, /oneOf/],
    [{ backup: { claim: "shared", credentialsSecret: "s3" } }, /'url' required/],
    [{ backup: { url, recipients: ["age1example"] } }, /identitySecret/],
    [{ backup: { url, recipients: ["age1a\n            - --force-new-cluster"] } }, /\/backup\/recipients/],
    [{ monitoring: { rules: true } }, /podMonitor/],
    [{ monitoring: { labels: { release: "prometheus" } } }, /podMonitor/],
    [{ extraArgs: ["--force-new-cluster"] }, /cannot have --force-new-cluster/],
    [{ extraArgs: ["--initial-cluster-state=new"] }, /cannot have --initial-cluster-state/],
    [{ extraArgs: ["--backup-interval=1s"] }, /backup is not set/],
  ];
  for (const [values, error] of rejected) await assert.rejects(render(values), error);
});

test("an API server accepts the chart as restricted, and its members cannot change", {
  skip: without(HELM, API_SERVER),
}, async (t) => {
  const env = await startApiServer(t);
  const kubectl = (command: string, input?: object) =>
    mustRun(KUBECTL, ["--namespace=ns", ...command.split(" ")], { env, input: JSON.stringify(input) });
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "ns", labels } };
  const definitions = [
    definition("cert-manager.io", "Certificate"),
    definition("monitoring.coreos.com", "PodMonitor"),
    definition("monitoring.coreos.com", "PrometheusRule"),
  ];
  const list = (items: object[]) => ({ apiVersion: "v1", kind: "List", items });
  await kubectl("create -f -", list([namespace, ...definitions]));
  await kubectl("wait crd --all --for=condition=Established --timeout=2m");

  // Pod Security rejects only pods, and no controller creates them.
  const tryCreate = (items: object[]) =>
    kubectl("create --dry-run=server --validate=strict -f -", list(items));
  const pod = (spec: object) => ({ apiVersion: "v1", kind: "Pod", metadata: { name: "pod" }, spec });
  await assert.rejects(tryCreate([pod({ containers: [{ name: "a", image: "a" }] })]), /violates PodSecurity/);
  const claim = { name: "data", persistentVolumeClaim: { claimName: "data" } };
  const shared = {
    size: 5,
    backup: { claim: "shared", authenticationSecret: "mac", checkSchedule: "@daily" },
  };
  for (const values of [{}, shared, EVERYTHING]) {
    const objects = await render(values);
    const pods = objects
      .filter(({ kind }) => /StatefulSet|Job/.test(kind))
      .map((each) => podOf(each).spec)
      .map((spec) => pod({ ...spec, volumes: [...(spec.volumes ?? []), claim] }));
    await tryCreate([...objects, ...pods]);
  }

  const deploy = (values: object, ...flags: string[]) =>
    helm(["upgrade", "--install", "etcd", CHART, ...flags], { ...EVERYTHING, ...values }, env);
  const marker = () => kubectl("get configmap etcd-bootstrapped --ignore-not-found -o name");
  async function completeHooks(): Promise<void> {
    for (const job of ["etcd-backup-init", "etcd-setup"]) {
      await eventually(() => kubectl(`get job ${job}`));
      assert.equal(await marker(), "");
      const now = new Date().toISOString();
      const conditions = ["SuccessCriteriaMet", "Complete"].map((type) => ({ type, status: "True" }));
      const status = { startTime: now, completionTime: now, succeeded: 1, conditions };
      await kubectl(`patch job ${job} --subresource=status --type=merge -p ${JSON.stringify({ status })}`);
    }
  }
  await Promise.all([deploy({}), completeHooks()]);
  assert.notEqual(await marker(), "");

  await deploy({ image: "etcd-ts:next" }, "--no-hooks");
  await assert.rejects(deploy({ size: 5 }), /cannot change/);
  await assert.rejects(deploy({ tls: {}, auth: {} }), /cannot change/);
  // Tools that apply the output of `helm template` skip that check.
  const larger = ofKind(await render({ ...EVERYTHING, size: 5 }), "StatefulSet");
  await assert.rejects(kubectl("replace -f -", larger), /updates to statefulset spec .* are forbidden/);

  await mustRun(HELM, ["uninstall", "etcd", "--namespace=ns"], { env });
  await assert.rejects(deploy({ size: 5 }), /cannot change/);

  // An installation whose hooks did not finish leaves only its volumes.
  const [{ metadata, spec }] = ofKind(await render(EVERYTHING), "StatefulSet").spec.volumeClaimTemplates;
  const volume = { metadata: { ...metadata, name: "data-etcd-2" }, spec };
  await kubectl("create -f -", { apiVersion: "v1", kind: "PersistentVolumeClaim", ...volume });
  await kubectl("delete configmap etcd-bootstrapped");
  for (const size of [1, 7]) await assert.rejects(deploy({ size }, "--no-hooks"), /cannot change/);
  await deploy({}, "--no-hooks");
});

/** Returns the environment for its clients. */
async function startApiServer(t: TestContext) {
  const [directory, port] = [scratch(), await freePort()];
  const write = (name: string, text: string) => writeFileSync(join(directory, name), text);
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  write("key", privateKey.export({ type: "sec1", format: "pem" }).toString());
  write("tokens", "secret,admin,1,system:masters\n");
  const cluster = { server: `https://127.0.0.1:${port}`, "insecure-skip-tls-verify": true };
  const config = {
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token: "secret" } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  };
  write("config", JSON.stringify(config));
  const env = { HOME: directory, KUBECONFIG: join(directory, "config") };

  const store = await Member.startIn(t, { program: ours("etcd") });
  const flags = `--etcd-servers=${store.clientUrl} --bind-address=127.0.0.1 --secure-port=${port}
    --advertise-address=10.0.0.1 --service-cluster-ip-range=10.96.0.0/24 --cert-dir=. --token-auth-file=tokens
    --service-account-issuer=test --service-account-key-file=key --service-account-signing-key-file=key
    --disable-admission-plugins=ServiceAccount`;
  const start = () => new ServerProcess(API_SERVER, flags.split(/\s+/), { cwd: directory });
  let server = start();
  t.after(() => server.stop("SIGKILL"));
  await eventually(
    () => {
      // On an overloaded machine, it can exceed its own startup deadlines.
      if (server.exit) server = start();
      return mustRun(KUBECTL, ["get", "--raw=/readyz"], { env });
    },
    { intervalMs: 500 },
  );
  return env;
}

/** Accepts any object of the kind. The operators' own definitions are not available here. */
function definition(group: string, kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
  };
}
