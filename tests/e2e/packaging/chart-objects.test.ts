/** Checks the chart's values, and installs it on a real API server, whose pods never run. */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { eventually, freePort, Member, mustRun, ours, ROOT, ServerProcess, scratch } from "@etcd-ts/harness";
import { parse } from "yaml";
import {
  API_SERVER,
  CHART,
  CONTROLLERS,
  fromGuide,
  GUIDE,
  HELM,
  helm,
  KUBECTL,
  type Manifest,
  ofKind,
  podOf,
  render,
  without,
} from "./chart.ts";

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
  podLabels: { team: "platform" },
  podAnnotations: { "sidecar.istio.io/inject": "never" },
  extraEnv: [{ name: "AWS_CA_BUNDLE", value: "/etc/roots/ca.crt" }],
  extraVolumes: [{ name: "roots", configMap: { name: "company-roots" } }],
  extraVolumeMounts: [{ name: "roots", mountPath: "/etc/company-roots" }],
  compactionRetention: "45m",
  networkPolicy: {
    clients: [{ podSelector: { matchLabels: { app: "gateway" } } }],
    metrics: [{ ipBlock: { cidr: "10.1.0.0/16" } }],
  },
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
  assert.equal(ofKind(objects, "ConfigMap", "etcd-dashboard").data["etcd-ts.json"], file("dashboard.json"));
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
  assert.ok((await flagsOf({})).includes("--auto-compaction-retention=1h"));
  assert.ok((await flagsOf({ compactionRetention: 0 })).includes("--auto-compaction-retention=0"));
  assert.equal(ofKind(await render({ networkPolicy: { enabled: false } }), "NetworkPolicy"), undefined);
});

test("with empty lists, the NetworkPolicy admits only the chart's pods, and only members as peers", {
  skip,
}, async () => {
  const objects = await render({ ...EVERYTHING, networkPolicy: { clients: [], metrics: [] } });
  const labelsOf = (kind: string, name: string) => podOf(ofKind(objects, kind, name)).metadata.labels;
  const portsFor = (labels: Record<string, string>) =>
    ofKind(objects, "NetworkPolicy")
      .spec.ingress.filter(
        ({ from }: Manifest) =>
          from.length === 0 ||
          from.some(({ podSelector }: Manifest) =>
            Object.entries(podSelector.matchLabels).every(([name, value]) => labels[name] === value),
          ),
      )
      .map(({ ports }: Manifest) => ports[0].port);
  const member = labelsOf("StatefulSet", "etcd");
  assert.deepEqual(portsFor(member), [2379, 2380, 2381]);
  for (const job of ["etcd-setup", "etcd-rollout"])
    assert.deepEqual(portsFor(labelsOf("Job", job)), [2379, 2381]);
  assert.deepEqual(portsFor({ ...member, "app.kubernetes.io/instance": "other" }), []);
});

test("the notes warn of open access and of a missing or unencrypted backup", { skip }, async () => {
  const warningsOf = async (values: object) =>
    (await helm(["install", "etcd", CHART, "--dry-run=client"], values)).match(/(?<=^Warning: )[^,\n]+/gm);
  const tls = { ...TLS, client: { ...TLS.client, requireCertificate: false } };
  assert.deepEqual(await warningsOf({}), ["without tls", "there is no backup."]);
  assert.deepEqual(await warningsOf({ tls, backup: { url, authenticationSecret: "mac" } }), [
    "without requireCertificate or auth",
    "without backup.recipients",
  ]);
  assert.equal(await warningsOf({ ...EVERYTHING, tls }), null);
  assert.equal(await warningsOf({ ...EVERYTHING, auth: {} }), null);
});

test("the values in the guide are accepted", { skip }, async () => {
  await render(parse(/^# values\.yaml\n([^`]+)/m.exec(GUIDE)![1]!));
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
    [
      { extraEnv: [{ name: "ETCD_INITIAL_CLUSTER_STATE", value: "new" }] },
      /cannot have --initial-cluster-state/,
    ],
    [{ podLabels: { "app.kubernetes.io/component": "other" } }, /podLabels cannot have/],
    [{ compactionRetention: "1 hour" }, /\/compactionRetention/],
  ];
  for (const [values, error] of rejected) await assert.rejects(render(values), error);
});

test("an API server accepts the chart as restricted, and it grows only as in the guide", {
  skip: without(HELM, API_SERVER, CONTROLLERS),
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
  const get = (what: string, path: string) => kubectl(`get ${what} --ignore-not-found -o jsonpath=${path}`);
  const patchStatus = (what: string, status: object) =>
    kubectl(`patch ${what} --subresource=status --type=merge -p ${JSON.stringify({ status })}`);
  const marker = () => get("configmap etcd-bootstrapped", "{.metadata.uid}");
  async function complete(job: string, check?: () => Promise<void>): Promise<void> {
    await eventually(() => kubectl(`get job ${job}`), { intervalMs: 300 });
    await check?.();
    const now = new Date().toISOString();
    const conditions = ["SuccessCriteriaMet", "Complete"].map((type) => ({ type, status: "True" }));
    await patchStatus(`job ${job}`, { startTime: now, completionTime: now, succeeded: 1, conditions });
  }
  /** Completes the hooks after an installation or an upgrade, and checks what the last one waits for. */
  async function completeHooks(markerBefore: string, updated: string): Promise<void> {
    await complete("etcd-setup", async () => assert.equal(await marker(), markerBefore));
    await complete("etcd-rollout", async () => {
      const selector = Object.entries(JSON.parse(await get("service etcd-rollout", "{.spec.selector}")));
      const labels = selector.map((pair) => pair.join("=")).join();
      assert.equal(await get(`pods -l ${labels}`, "{..metadata.name}"), updated);
    });
  }
  const podIds = (count: number) =>
    eventually(
      async () => {
        const ids = (await get("pods", "{.items[*].metadata.uid}")).split(" ");
        return ids.length === count && ids;
      },
      { intervalMs: 300 },
    );

  // An installation whose hooks did not finish has pods that may still bootstrap.
  const flags = `--kubeconfig=${env.KUBECONFIG} --secure-port=0 --leader-elect=false
    --controllers=statefulset,garbagecollector,pvc-protection`;
  const controllers = new ServerProcess(CONTROLLERS, flags.split(/\s+/));
  t.after(() => controllers.stop("SIGKILL"));
  await deploy({}, "--no-hooks");
  const original = await podIds(3);
  await assert.rejects(deploy({ size: 5 }), /before the installation is complete/);
  await Promise.all([deploy({}), completeHooks("", "etcd-0")]);
  const markerId = await marker();
  assert.notEqual(markerId, "");

  for (const values of [{ size: 1 }, { size: 7 }, { tls: {}, auth: {} }])
    await assert.rejects(deploy(values), /cannot change/);
  const grown = { size: 5, storage: { ...EVERYTHING.storage, size: "32Gi" } };
  for (const values of [{ size: 5 }, { storage: grown.storage }])
    await assert.rejects(deploy(values), /follow "Grow"/);

  await kubectl(fromGuide("--cascade=orphan"));
  await deploy({ size: 5 }, "--no-hooks");
  await podIds(5);
  // A rollback skips the chart's checks, and would stop two voters.
  await assert.rejects(
    mustRun(HELM, ["rollback", "etcd", "--namespace=ns"], { env }),
    /updates to statefulset spec .* are forbidden/,
  );

  const provisioned = { provisioner: "none", allowVolumeExpansion: true, metadata: { name: "ssd" } };
  await kubectl("create -f -", { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", ...provisioned });
  for (const i of [0, 1, 2, 3, 4]) await patchStatus(`pvc data-etcd-${i}`, { phase: "Bound" });
  await kubectl(
    fromGuide("patch pvc")
      .replaceAll("'", "")
      .replace(/\S+\{0\.\.2\}/, "data-etcd-0 data-etcd-1 data-etcd-2"),
  );
  await kubectl(fromGuide("--cascade=orphan"));
  await deploy(grown, "--no-hooks");
  // The claim of a replaced member has the new size too.
  await kubectl("delete pvc/data-etcd-3 pod/etcd-3 --wait=false");
  await eventually(
    async () => assert.equal(await get("pvc", "{..requests.storage}"), "32Gi 32Gi 32Gi 32Gi 20Gi"),
    { intervalMs: 300 },
  );
  assert.deepEqual((await podIds(5)).slice(0, 3), original, "growth restarts no member");

  // No pod becomes ready here, so the rolling update never reaches the first one.
  await Promise.all([deploy({ ...grown, image: "etcd-ts:next" }), completeHooks(markerId, "")]);
  assert.equal(await marker(), markerId);

  const hasImage = (image: string) =>
    eventually(async () => assert.equal(await get("pod etcd-4", "{.spec.containers[0].image}"), image), {
      intervalMs: 300,
    });
  const partition = "{.spec.updateStrategy.rollingUpdate.partition}";
  await hasImage("etcd-ts:next");
  await kubectl(fromGuide('"partition":99').replaceAll("'", ""));
  await kubectl(fromGuide("delete pod POD").replace("POD", "etcd-4 --wait=false"));
  await hasImage("etcd-ts:test");
  await mustRun(HELM, ["rollback", "etcd", "--namespace=ns"], { env });
  assert.equal(await get("statefulset etcd", partition), "99");
  await kubectl(fromGuide('"partition":0').replaceAll("'", ""));

  await mustRun(HELM, ["uninstall", "etcd", "--namespace=ns"], { env });
  await assert.rejects(deploy({}), /cannot change/);
  await Promise.all([
    deploy(grown),
    complete("etcd-backup-init")
      .then(() => complete("etcd-setup"))
      .then(() => complete("etcd-rollout")),
  ]);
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
