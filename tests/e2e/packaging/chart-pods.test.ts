/**
 * Runs the chart's containers without a kubelet. Each is PID 1, has its pod's user, variables and
 * volumes, finds no program but ours, and listens on its own loopback address in place of 0.0.0.0.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { LONG_TIMEOUTS, ROOT, runInSandbox, withoutSandbox } from "@etcd-ts/harness";
import { HELM, type Manifest, ofKind, podOf, render, without } from "./chart.ts";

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
  for i in 0 1 2; do echo 127.0.2.$((i + 1)) etcd-$i.etcd.ns.svc; done >> /etc/hosts
  echo 127.0.2.1 etcd-client.ns.svc >> /etc/hosts
  trap 'echo "failed: $BASH_COMMAND"; tail -n 8 *.log | cut -c-400' ERR; set -E
  retry() {
    local deadline=$((SECONDS + 120))
    until "$@"; do ((SECONDS < deadline)) || return; sleep 0.2; done
  }
  start() { for i; do member_$i 2> $i.log & pids[i]=$!; done; }
  stop() { for i; do kill $(pgrep -P \${pids[i]}); done; for i; do wait \${pids[i]}; done; }
  ready() { for i; do retry readiness $i; done; }
  fails() { if wait \${pids[$1]}; then false; fi; grep -q "$2" $1.log; }
  ctl() { (exec_0 etcdctl ${LONG_TIMEOUTS.join(" ")} --endpoints=etcd-\${pod:-0}.etcd.ns.svc:2379 "$@"); }`;

/** A command that replaces the shell with the pod's container, or runs `command` in its place. */
function container(workload: Manifest, index: number, command?: string): string {
  const { containers, volumes, securityContext } = podOf(workload).spec;
  const [{ env, envFrom = [], volumeMounts = [], command: own }] = containers;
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
  const jobs = objects.filter(({ kind }) => kind === "Job");
  const marker = ofKind(objects, "ConfigMap");
  const assignments = Object.entries(marker.data).map((pair) => pair.join("="));
  return `${[0, 1, 2].map((i) => `member_${i}() { ${container(members, i)}; }`).join("\n")}
    exec_0() { ${container(members, 0, '/usr/local/bin/"$@"')}; }
    ${jobs.map((job) => `${job.metadata.name.endsWith("init") ? "init" : "job"}() ( ${container(job, 0)} )`).join("\n")}
    hooks() { retry job; echo ${assignments.join(" ")} > ${marker.metadata.name}; }
    ${verify ? `verify() ( ${container(verify, 0)} )` : ""}
    ${probes.join("\n")}`;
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

    ctl member replace etcd-2 --dead --stable-time=1s > replace.log &
    replace=$!; wait_for ETCD_INITIAL_CLUSTER_STATE replace.log
    start 2; wait $replace; ready 2
    [[ $(pod=2 ctl get key --print-value-only) == 1 ]]`);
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
    start 0 1 2; ready 0 1 2; retry ctl user add root:other; hooks; job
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
    grep -q "sending the database for a repair" 0.log 2.log
    retry root put key 2
    revision=$(root get key -w fields | awk '/"Revision"/ { print $3 }')
    verified() { verify > verify.log && grep -q "to $revision of" verify.log; }
    retry verified

    stop 0 1 2; rm -r data-etcd-{0,1,2}; init
    start 0 1 2; for i in 0 1 2; do wait_for "waiting for an operator" $i.log; done
    (exec_0 $(grep -om1 'etcdutl backup restore-cluster [^\\]*' 0.log)); ready 0 1 2
    grep -q "restored from the backup" 0.log; retry holds 2; job

    # The backup lacks this write, because it is read-only from here on.
    chmod -R a-w archive/etcd; retry root put key 3
    stop 0 1 2; start 0 1 2; ready 0 1 2; retry holds 3
    stop 2; rm -r data-etcd-2; start 2; fails 2 "has already been bootstrapped"`);
});
