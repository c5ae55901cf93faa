/**
 * The self-contained archive must need nothing but a kernel and /bin/sh, and must take nothing from
 * the C library of the system. `package.test.ts` checks its packed form.
 */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import {
  condaPath,
  LONG_TIMEOUTS,
  Member,
  mustRun,
  NEWEST_LTS_NODE,
  ROOT,
  runCommand,
  runInSandbox,
  scratch,
  withoutFiles,
  withoutSandbox,
} from "@etcd-ts/harness";

const OLD_SYSTEM = condaPath("glibc-2.17/x86_64-conda-linux-gnu/sysroot");
const STATIC_SHELL = "/bin/bash-static";
const CLUSTER = [1, 2, 3].map((i) => `m${i}=https://m${i}.etcd.test:${i}380`).join();

/**
 * The directories of RHEL 7, and a module for host names where our loader would find it. Any
 * library will do for that, because one that was loaded stays mapped.
 */
const OLD_ROOT = `cp -a ${OLD_SYSTEM}/{lib64,sbin} . && mkdir -p etc proc usr/lib
  cp lib64/libBrokenLocale.so.1 usr/lib/libnss_myhostname.so.2
  printf '%s\\n' 'passwd: sss files' 'hosts: files myhostname nis resolve [!UNAVAIL=return] dns' >etc/nsswitch.conf
  echo nameserver 127.0.0.1 >etc/resolv.conf
  chroot . /sbin/ldconfig
  chroot . /lib64/libc.so.6 | grep 'version 2.17'
  proc=--mount-proc`;

/** Each program is PID 1 and unprivileged, and sees the archive read-only under an awkward path. */
const scenario = (archive: string, prepareRoot: string) => `
  mkdir "$SCRATCH/root" && cd "$SCRATCH/root"
  home='/opt/etcd ts:1' proc=
  mkdir -p bin data ".$home" && cp ${STATIC_SHELL} bin/sh && mount --bind -o ro ${archive} ".$home"
  ${prepareRoot}
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout data/key -out data/crt -subj /CN=etcd \
    -addext subjectAltName=DNS:m1.etcd.test,DNS:m2.etcd.test,DNS:m3.etcd.test 2>/dev/null
  chown -R 65534 data
  dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --address=/etcd.test/127.0.0.1 --local=/#/
  inside=(env -i TMPDIR=/data unshare --pid --fork --root=. --wd=/data --setuid=65534 --setgid=65534 $proc)
  run() { "\${inside[@]}" "$home/$1" "\${@:2}"; }
  etcdctl() { run etcdctl ${LONG_TIMEOUTS.join(" ")} --cacert=crt --endpoints=https://m3.etcd.test:3379 "$@"; }
  trap 'echo "failed: $BASH_COMMAND" >&2; tail -n 5 ../*.log >&2' ERR

  run etcdutl backup init /data/backup > /dev/null
  for i in 1 2 3; do
    "\${inside[@]}" "$home/etcd" --name=m$i --console --backup-url=/data/backup --backup-interval=1s \
      --{,peer-}cert-file=crt --{,peer-}key-file=key --peer-trusted-ca-file=crt --peer-client-cert-auth \
      --listen-client-urls=https://127.0.0.1:\${i}379 --advertise-client-urls=https://m$i.etcd.test:\${i}379 \
      --listen-peer-urls=https://127.0.0.1:\${i}380 --initial-advertise-peer-urls=https://m$i.etcd.test:\${i}380 \
      --initial-cluster=${CLUSTER} \
      2>../m$i.log &
  done
  for i in 1 2 3; do wait_for "ready to serve client requests" ../m$i.log; done
  etcdctl put key value
  etcdctl snapshot save snapshot.db
  run etcdctl snapshot restore snapshot.db --data-dir=restored && test -f data/restored/member/snap/db
  # The first snapshot can be taken before or after the put.
  until run etcdutl backup list /data/backup | grep 'to  *revision 2 ' > /dev/null; do ((SECONDS < 240)); sleep 0.1; done
  run etcdutl backup check /data/backup --depth=all
  curl -sSfL --noproxy '*' --cacert data/crt --resolve m1.etcd.test:1379:127.0.0.1 https://m1.etcd.test:1379/console
  echo
  # As with upstream's etcdctl, the input of a command is this device.
  mkdir dev && touch dev/null && mount --bind /dev/null dev/null
  etcdctl lock name -- /bin/sh -c 'echo "variables of the loader: [\${!LD_*}]"'
  for job in $(jobs -p); do
    member=$(pgrep -P $job)
    grep -Eq '^NSpid:.*\\s1$' /proc/$member/status
    grep -o ' /.*' /proc/$member/maps | grep -Fv -e "$home" -e /data/ | sed 's/^/foreign:/' || true
    kill -TERM $member
    wait $job && echo "stopped with 0"
  done`;

describe("the self-contained archive", { skip: withoutFiles(NEWEST_LTS_NODE) }, () => {
  const archive = join(scratch(), "archive");
  const read = (path: string) => readFileSync(join(archive, path), "utf8");
  const runtime = () => readdirSync(archive).find((name) => name.startsWith("etcd-runtime"))!;
  const assemble = (directory: string) =>
    mustRun(join(ROOT, "scripts/run"), [
      "--no-build",
      join(ROOT, "dev/tools/src/release/assemble.ts"),
      NEWEST_LTS_NODE,
      directory,
    ]);
  before(() => assemble(archive));

  const skip = withoutSandbox() || withoutFiles(OLD_SYSTEM, STATIC_SHELL);
  for (const [system, prepareRoot] of Object.entries({ "an empty root": "", "glibc 2.17": OLD_ROOT }))
    test(`three members serve with TLS and DNS names, back up and stop: ${system}`, { skip }, async () => {
      const { code, stdout, stderr } = await runInSandbox(scenario(archive, prepareRoot));
      assert.equal(code, 0, stdout + stderr);
      for (const expected of [
        /^OK$/m,
        /^variables of the loader: \[\]$/m,
        /Restorable: revisions [12] to 2 /,
        /<script/,
      ])
        assert.match(stdout, expected);
      assert.doesNotMatch(stdout, /^foreign:/m);
      assert.equal(stdout.match(/^stopped with 0$/gm)?.length, 3);
    });

  test("the programs run through links, the PATH and relative paths, but not when copied alone", async () => {
    const cwd = scratch();
    mkdirSync(join(cwd, "some links"));
    symlinkSync(join(archive, "etcdutl"), join(cwd, "first"));
    symlinkSync("../first", join(cwd, "some links/etcdutl"));
    writeFileSync(join(cwd, "readlink"), "#!/bin/sh\nexit 9", { mode: 0o755 });
    const script = `(PATH="$PWD/some links"; etcdutl version)
      PATH= ./first version
      (cd "$0"; ./etcdutl version; sh etcdutl version)
      cp first copy; ./copy`;
    const { code, stdout, stderr } = await runCommand("sh", ["-ec", script, archive], { cwd });
    assert.equal(stdout.match(/^etcdutl version/gm)?.length, 4, stderr);
    assert.match(stderr, /^etcdutl needs the directory etcd-runtime-v\S+ beside it;[^\n]*\n$/);
    assert.equal(code, 1);
  });

  test("a member is found by its name, and reads no configuration of OpenSSL", async () => {
    const config = join(scratch(), "openssl.cnf");
    writeFileSync(config, "[ invalid");
    const member = await Member.create({ program: join(archive, "etcd"), env: { OPENSSL_CONF: config } });
    try {
      await member.start();
      for (const [program, ...words] of [["pidof"], ["pgrep", "-x"]])
        assert.match(await mustRun(program!, [...words, "etcd"]), new RegExp(`\\b${member.pid}\\b`));
      assert.doesNotMatch(member.log, /OpenSSL/);
    } finally {
      await member.dispose();
    }
  });

  test("each program comes with its compiled code", () => {
    const caches = readdirSync(join(archive, runtime(), "dist/compile-cache"));
    assert.deepEqual(caches.map((name) => name.split("-")[0]).sort(), ["etcd", "etcdctl", "etcdutl"]);
  });

  test("another build in another directory has the same files", async () => {
    const other = join(scratch(), "other");
    await assemble(other);
    await mustRun("diff", ["--recursive", "--brief", archive, other]);
  });

  test("each file of the runtime is in the SBOM, and has a license and a source", () => {
    type Component = { name: string; components?: Component[] };
    const packages: Component[] = JSON.parse(read("sbom.cdx.json")).components;
    const files = readdirSync(join(archive, runtime(), "lib"), { withFileTypes: true })
      .filter((file) => file.isFile() && file.name !== "openssl.cnf")
      .map(({ name }) => name);
    const listed = packages.flatMap(({ components = [] }) => components.map(({ name }) => name));
    assert.deepEqual(listed.sort(), files.sort());
    for (const { name } of packages.filter(({ components }) => components)) {
      assert.ok(read("licenses/SOURCES.txt").includes(`\n${name} `), name);
      assert.ok(existsSync(join(archive, "licenses", name)) || name === "libsqlite", name);
    }
    assert.match(
      read("licenses/SOURCES.txt"),
      /^libc6 .*\n.* libc\.so\.6 .*\n {2}Source: https:.*\/glibc\//m,
    );
    assert.match(read("licenses/libc6/LGPL-2.1"), /GNU LESSER GENERAL PUBLIC LICENSE/);
    assert.match(read("licenses/libstdcxx/GPL-3"), /GNU GENERAL PUBLIC LICENSE/);
    assert.match(read("licenses/npm.txt"), /^koffi \d/m);
    assert.ok(packages.some(({ name }) => name === "koffi"));
  });
});
