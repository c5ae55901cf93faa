/**
 * Runs the chart's containers without a kubelet. Each is PID 1, has its pod's user, variables and
 * volumes, and listens on its own loopback address in place of 0.0.0.0. Apart from our programs, it
 * finds only sleep, timeout and a substitute for wget.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { LONG_TIMEOUTS, ROOT, runInSandbox, withoutSandbox } from "@etcd-ts/harness";
import { fromGuide, HELM, type Manifest, ofKind, podOf, render, without } from "./chart.ts";

const skip = withoutSandbox() || without(HELM);
const quote = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;
const RECIPIENT = "age1placeholder";

/**
 * The working directory has a directory for each secret and claim. A secret or ConfigMap that is
 * used for variables is a file of assignments.
 */
const SHELL = `mkdir /var/lib/{image,objects,etcd,backup,scratch}
  mount --bind ${ROOT} /var/lib/image
  ln -sf /var/lib/image/bin/etcd{,ctl,utl} /usr/local/bin
  cd /var/lib/objects; mkdir bin; cp ${process.execPath} bin/node
  ln -s $(command -v sleep timeout) bin
  printf '#!/bin/sh\\nfor url; do :; done; exec %s -sfm 5 -o /dev/null "$url"' $(command -v curl) > bin/wget
  chmod a+rx bin/wget
  for i in {0..4}; do echo 127.0.2.$((i + 1)) etcd-$i.etcd.ns.svc; done >> /etc/hosts
  echo 127.0.2.1 etcd-{client,rollout}.ns.svc >> /etc/hosts
  trap 'echo "failed: $BASH_COMMAND"; tail -n 8 *.log | cut -c-400' ERR; set -E
  retry() {
    local deadline=$((SECONDS + 120))
    until "$@"; do ((SECONDS < deadline)) || return; sleep 0.2; done
  }
  start() { for i; do member_$i 2> $i.log & pids[i]=$!; done; }
  stop() { for i; do kill $(pgrep -P \${pids[i]}); done; for i; do wait \${pids[i]}; done; }
  ready() { for i; do retry readiness $i; done; }
  fails() { if wait \${pids[$1]}; then false; fi; grep -q "$2" $1.log; }
  in_pod() { (exec_0 "$@"); }
  ctl() { in_pod etcdctl ${LONG_TIMEOUTS.join(" ")} --endpoints=etcd-\${pod:-0}.etcd.ns.svc:2379 "$@"; }`;

/** A command that replaces the shell with the pod's container, or runs `command` in its place. */
function container(workload: Manifest, index: number, command?: string): string {
  const { containers, volumes, securityContext } = podOf(workload).spec;
  const [{ env = [], envFrom = [], volumeMounts = [], command: own }] = containers;
  const name = `${workload.metadata.name}-${index}`;
  const expand = (text: string) =>
    quote(text.replaceAll("$(POD)", name).replace("0.0.0.0", `127.0.2.${index + 1}`));
  const variables = env.map(({ name: variable, value, valueFrom }: Manifest) => {
    const secret = valueFrom?.secretKeyRef;
    // Unlike $(...), Kubernetes keeps a final newline.
    return `${variable}=${secret ? `"$(<${secret.name}/${secret.key})"$'\\n'` : expand(value ?? name)}`;
  });
  const files = envFrom.map(({ configMapRef, secretRef }: Manifest) => (configMapRef ?? secretRef).name);
  const mounts = volumeMounts.map(({ name: volume, mountPath }: Manifest) => {
    const { secret, persistentVolumeClaim } = volumes?.find((each: Manifest) => each.name === volume) ?? {};
    const source = secret?.secretName ?? persistentVolumeClaim?.claimName ?? `${volume}-${name}`;
    return `mkdir -p ${source} ${mountPath}; chgrp ${securityContext.fsGroup} ${source}
      chmod g+w ${source}; mount --bind ${source} ${mountPath}`;
  });
  const script = `${mounts.join("\n")}
    mount -t tmpfs -o ro tmpfs /tmp; cd /var/lib/etcd
    exec setpriv --reuid=${securityContext.runAsUser} --regid=${securityContext.runAsGroup} --clear-groups \
      env -i PATH=/var/lib/objects/bin "$@"`;
  return `exec unshare --pid --fork --mount-proc sh -ec ${quote(script)} - \
    $(grep -hs . /dev/null ${files.join(" ")} || true) ${variables.join(" ")} ${command ?? own.map(expand).join(" ")}`;
}

/** Defines the functions that stand for the objects. */
function functionsOf(objects: readonly Manifest[]): string {
  const [members, verify] = [ofKind(objects, "StatefulSet"), ofKind(objects, "CronJob")];
  const [etcd] = podOf(members).spec.containers;
  const probes = ["startup", "liveness", "readiness"].map((kind) => {
    const { path, port } = etcd[`${kind}Probe`].httpGet;
    const { containerPort } = etcd.ports.find(({ name }: Manifest) => name === port);
    return `${kind}() { curl -sfm 5 -o /dev/null "http://127.0.2.$(($1 + 1)):${containerPort}${path}"; }`;
  });
  const jobs = objects
    .filter(({ kind }) => kind === "Job")
    .map((job) => `${job.metadata.name.split("-").at(-1)}() ( ${container(job, 0)} )`);
  const create = (name: string) => {
    const assignments = Object.entries(ofKind(objects, "ConfigMap", name).data).map((pair) => pair.join("="));
    return `echo ${assignments.join(" ")} > ${name}`;
  };
  const pods = Array.from(
    { length: members.spec.replicas },
    (_, i) => `member_${i}() { ${container(members, i)}; }`,
  );
  return `${[...pods, ...jobs, ...probes].join("\n")}
    exec_0() { ${container(members, 0, '/usr/local/bin/"$@"')}; }
    hooks() { retry setup; ${create("etcd-bootstrapped")}; rollout; }
    ${verify ? `verify() ( ${container(verify, 0)} )` : ""}
    ${create("etcd-members")}`;
}

/** The guide's `kubectl exec` command that contains `text`. */
function guide(text: string): string {
  const command = fromGuide(text)
    .replace("exec etcd-0 -- ", "")
    .replace("URL", "/var/lib/backup/etcd")
    .replace("POD", "etcd-2");
  // The default endpoint, 127.0.0.1, is the member only where each pod has its own network.
  const endpoint = `--endpoints=etcd-0.etcd.ns.svc:2379 ${LONG_TIMEOUTS.join(" ")}`;
  return `in_pod ${command.replace(/^etcdctl/, `$& ${endpoint}`)}`;
}

async function run(script: string): Promise<void> {
  const { code, stdout, stderr } = await runInSandbox(`${SHELL}\n${script}`);
  assert.equal(code, 0, stdout.slice(-12_000) + stderr.slice(-3000));
}

test("without a backup, a pod that has lost its volume starts only as a new member", { skip }, async () => {
  await run(`${functionsOf(await render({}))}
    # A member without a quorum is not restarted, and gets no clients.
    start 0; retry startup 0; liveness 0; if readiness 0; then false; fi
    start 1 2; ready 0 1 2; hooks; retry ctl put key 1

    # It reaches no peer that could tell it that it has run before.
    stop 0 1 2; rm -r data-etcd-2
    start 2; wait_for "failed to get cluster response" 2.log
    start 0 1; fails 2 "has already been bootstrapped"; ready 0 1

    retry ${guide("member replace --dry-run")}
    stop 1; if ${guide("member replace --dry-run")} --command-timeout=1s --dial-timeout=1s; then false; fi
    start 1; ready 0 1

    # The hook of an upgrade waits for this pod.
    rollout > rollout.log & rollout=$!; wait_for "waiting for etcd-2" rollout.log

    ${guide("member replace POD")} --stable-time=1s > replace.log &
    replace=$!; wait_for ETCD_INITIAL_CLUSTER_STATE replace.log
    start 2; wait $replace; wait $rollout; ready 2
    [[ $(pod=2 ctl get key --print-value-only) == 1 ]]

    # After growth, three empty pods are a majority, but form no cluster.
    stop 0 1 2; rm -r data-etcd-2
    ${functionsOf(await render({ size: 5 }))}
    start 2 3 4; for i in 2 3 4; do wait_for "failed to get cluster response" $i.log; done
    [[ -z $(find data-etcd-{2,3,4} -name '*.wal') ]]`);
});

test("with TLS, authentication and a backup, only an operator's command restores", { skip }, async () => {
  const objects = await render({
    tls: {
      client: { secret: "server", issuerRef: { name: "ca" } },
      peer: { secret: "peer", issuerRef: { name: "ca" } },
    },
    auth: { rootPasswordSecret: "root" },
    autoRepair: true,
    backup: {
      claim: "archive",
      recipients: [RECIPIENT],
      identitySecret: "age",
      checkSchedule: "@daily",
      authenticationSecret: "mac",
    },
    extraArgs: ["--backup-interval=200ms", "--bcrypt-cost=4"],
  });
  const certificates = objects
    .filter(({ kind }) => kind === "Certificate")
    .map(({ spec }) => `issue ${spec.secretName} ${spec.commonName} 'DNS:${spec.dnsNames.join(",DNS:")}'`);
  await run(`new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "$@" 2> /dev/null; }
    issue() {
      mkdir $1; cp ca.crt $1
      new -keyout $1/tls.key -out $1/tls.crt -subj /CN=$2 -CA ca.crt -CAkey ca.key -addext "subjectAltName=$3" \
        -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth
    }
    new -keyout ca.key -out ca.crt -subj /CN=ca
    ${certificates.join("\n")}
    issue app app DNS:app
    mkdir root age mac; openssl rand -hex 16 > mac/secret; printf '%s\\r\\n' 'a:$b*' > root/password; age-keygen -o age/key.txt; chmod -R a+r .
    recipient=$(age-keygen -y age/key.txt)
    ${functionsOf(objects).replaceAll(RECIPIENT, () => "'$recipient'")}
    root() { ctl --user='root:a:$b*' "$@"; }
    holds() { [[ $(root get key --print-value-only) == $1 ]]; }

    init
    # An earlier job has left the user behind.
    start 0 1 2; ready 0 1 2; retry ctl user add root:other; hooks; setup
    if ctl get key; then false; fi
    retry root put key 1
    for i in 0 1 2; do liveness $i; readiness $i; done
    curl -sf 127.0.2.1:2381/metrics > metrics; grep -q ^etcd_backup_lag_seconds metrics
    # Even with one CA, only the peers' certificate opens the peer port.
    peer() { curl -sf --cacert ca.crt --cert $1/tls.crt --key $1/tls.key https://etcd-0.etcd.ns.svc:2380/version; }
    peer peer; if peer app || peer server; then false; fi

    for each in 2 1 0; do stop $each; start $each; ready $each; done
    stop 1; dd if=/dev/urandom of=data-etcd-1/data/member/snap/db bs=4096 seek=2 count=16 conv=notrunc status=none
    start 1; ready 1; grep -q "repaired the database" 1.log
    repaired() { curl -sf 127.0.2.$(($1 + 1)):2381/metrics | awk '/^etcd_server_repair_timestamp/ { print ($2 > 0) }'; }
    [[ $(repaired 0) == 0 && $(repaired 1) == 1 ]]
    grep -q "sending the database for a repair" 0.log 2.log
    retry root put key 2
    revision=$(root get key -w fields | awk '/"Revision"/ { print $3 }')
    verified() { verify > verify.log && grep -q "to $revision of" verify.log; }
    retry verified

    # The root is read-only, so these need the scratch volume.
    identity='--identity-file /etc/etcd/identity/key.txt'
    root del key; root compact $((revision + 1))
    deleted() { ${guide("backup changes")} $identity > changes.log && grep -q "^ *$((revision + 1)) " changes.log; }
    retry deleted
    ${guide("etcdctl undo").replace("REVISION", "$((revision + 1))")} $identity --user='root:a:$b*'; holds 2
    revision=$((revision + 2)); retry verified
    stop 1 2; ${guide("backup check")} $identity
    ${guide("restore-cluster --dry-run")} $identity

    stop 0; rm -r data-etcd-{0,1,2}; init
    start 0 1 2; for i in 0 1 2; do wait_for "waiting for an operator" $i.log; done
    in_pod $(grep -om1 'etcdutl backup restore-cluster [^\\]*' 0.log); ready 0 1 2
    grep -q "restored from the backup" 0.log; retry holds 2; setup

    # The backup lacks this write, because it is read-only from here on.
    chmod -R a-w archive/etcd; retry root put key 3
    stop 0 1 2; start 0 1 2; ready 0 1 2; retry holds 3
    stop 2; rm -r data-etcd-2; start 2; fails 2 "has already been bootstrapped"`);
});

test("three members grow to five despite an interruption and two lost volumes", { skip }, async () => {
  const values = {
    backup: { claim: "archive", authenticationSecret: "mac" },
    extraArgs: ["--backup-interval=200ms"],
  };
  const add = (name: string) => `retry ${guide(`member add ${name}`).replace("https", "http")}`;
  const withId = (text: string, name: string) => `retry ${guide(text).replace(/ID\w*/, `$(id_of ${name})`)}`;
  await run(`${functionsOf(await render(values))}
    id_of() { ctl member list | grep "//$1\\." | cut -d, -f1; }
    voters() { [[ $(ctl member list | grep -c 'false$') == $1 ]]; }
    mkdir mac; openssl rand -hex 16 > mac/secret
    init; start 0 1 2; ready 0 1 2; hooks; retry ctl put key 1

    # The operator forgets the second learner, and upgrades.
    ${add("etcd-3")}
    ${functionsOf(await render({ ...values, size: 5 }))}
    start 3 4; for i in 3 4; do fails $i "member count is unequal"; done

    # The new pods and an old one that has lost its volume are a majority of five, and reach nobody else.
    stop 0 1 2; rm -r data-etcd-2; start 2 3 4
    for i in 2 3 4; do wait_for "waiting for an operator" $i.log; done
    start 0 1; for i in 2 3 4; do fails $i "member count is unequal"; done
    ready 0 1; voters 3; retry ctl put key 2

    ${guide("member replace POD")} --stable-time=1s > replace.log &
    replace=$!; wait_for ETCD_INITIAL_CLUSTER_STATE replace.log
    ${add("etcd-4")}
    start 2 3 4; wait $replace; hooks; voters 3
    if readiness 3; then false; fi

    # The probes can pass before a member has published its attributes, by which peers know that it has run.
    published() { [[ $(ctl member list) != *unstarted* ]]; }
    retry published
    stop 4; rm -r data-etcd-4; start 4; fails 4 "has already been bootstrapped"
    ${withId("member promote", "etcd-3")}
    retry ctl member remove $(id_of etcd-4); ${add("etcd-4")}; start 4
    ${withId("member promote", "etcd-4")}
    ready 0 1 2 3 4; voters 5
    stop 1 2; retry ctl put key 3
    archived() { ${guide("backup check")} --endpoints 127.0.2.1:2379 --max-age 1ms; }
    retry archived

    stop 0 3 4; rm -r data-etcd-{0..4}; start {0..4}
    ${guide("restore-cluster URL")}; ready {0..4}; voters 5
    [[ $(pod=4 ctl get key --print-value-only) == 3 ]]`);
});
