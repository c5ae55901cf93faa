/** What a person sees at a terminal, and that tools on a pseudo-terminal see upstream's output. */

import { test } from "node:test";
import { withoutSandbox } from "@etcd-ts/harness";
import { followGuide } from "../packaging/guide-runner.ts";

const skip = withoutSandbox();
const follow = (session: string) => followGuide(`\`\`\`console${session}\`\`\``);

test("the server's log is brief, unless a flag or the kind of terminal says otherwise", { skip }, () =>
  follow(`
$ etcd & eventually etcdctl put k v &>/dev/null; kill $!; wait
12:00:00 starting an etcd server
...
12:00:00 ready to serve client requests
...
etcd ... is serving as "default"
...
12:00:00 received signal; shutting down
...
12:00:00 closed etcd server
$ ! etcd --data-dir /etc/d
12:00:00 starting an etcd server
12:00:00 fatal: cannot start: ... permission denied
$ ! etcd --data-dir /etc/d --log-level info
... warning: Running http and grpc server on single port ...
$ ! etcd --data-dir /etc/d --log-format json
{"level":"warn", ... "msg":"discovery failed" ...}
$ echo '{data-dir: /etc/d, log-outputs: [file]}' > etcd.yml; ! etcd --config-file etcd.yml; tail -1 file
... {"level":"fatal", ...}
$ ! env -u TERM etcd --data-dir /etc/d
{"level":"warn", ...}
$ stty cols 0 rows 0; ! etcd --data-dir /etc/d
{"level":"warn", ...}
`),
);

test("etcdctl says where and why it cannot connect, and prints no JSON", { skip }, () =>
  follow(`
$ ETCDCTL_COMMAND_TIMEOUT=1s TERM=dumb etcdctl get k
{"level":"warn", ...}
Error: context deadline exceeded
$ waiting() { spawn ctl script -qc "stty cols 80; etcdctl $*" /dev/null; wait_for '\\.\\s$' ctl.log; cat ctl.log; kill_member ctl; }
$ waiting watch k
cannot connect to 127.0.0.1:2379: connection refused
Is etcd running there? --endpoints selects another address.
$ waiting --endpoints 10.0.0.7 get k
cannot connect to 10.0.0.7: missing port in address
Add the client port, which is usually 2379.
$ waiting --endpoints unix://absent.sock get k
cannot connect to absent.sock: no such file or directory
Is etcd running there? --endpoints selects another address.
$ start_member --auto-tls --{listen,advertise}-client-urls=http://127.0.0.1:2379,https://127.0.0.1:2479
$ waiting --endpoints https://127.0.0.1:2479 get k
cannot connect to 127.0.0.1:2479: TLS handshake failed: ... unknown authority
Pass the certificate of the server's CA with --cacert.
$ waiting --endpoints 127.0.0.1:2380 get k
cannot connect to 127.0.0.1:2380: it responds with HTTP/1.1, not gRPC
This is not a client port. Clients usually use 2379; 2380 is for members.
$ etcdctl --endpoints 127.0.0.1:3379,127.0.0.1:2379 get k --rev 9
Error: etcdserver: mvcc: required revision is a future revision
$ etcdctl snapshot save backup.db
... Snapshot saved at backup.db ...
$ etcdctl get k --dial-timeout 1s
Error: ETCDCTL_DIAL_TIMEOUT and its flag are both set; use only one of them
`),
);

test("txn -i survives a mistake, but drops no condition without consent", { skip }, () =>
  follow(`
$ start_member
$ typed() { printf "$1" | script -qec 'stty cols 80; etcdctl txn -i' /dev/null; }
$ typed 'oops\\n\\nput k v\\n\\n\\n\\n' || etcdctl get k --count-only -w fields
... for example: value("key") ... malformed comparison: oops ... txn canceled ... "Count" : 0
$ typed 'oops\\nver("k") = "0"\\n\\nput k v\\n\\n\\ny\\n'
... SUCCESS ...
`),
);

test("an interrupted check removes its keys", { skip }, () =>
  follow(`
$ start_member
$ keys() { etcdctl get / --prefix --keys-only --limit 1 | grep -ac check; }
$ interrupt() { spawn check etcdctl check "$@"; eventually keys >/dev/null; kill_member check INT; keys || true; }
$ interrupt perf
0
$ interrupt datascale --load l
0
`),
);

test("the hints of npm run cluster work, and closing its terminal stops the members", { skip }, () =>
  follow(`
$ spawn cluster "$CHECKOUT/scripts/run" --no-build "$CHECKOUT/dev/tools/src/cluster/main.ts"; wait_for "back up" cluster.log
$ grep -c "^console of m[123]: http://.*/console/#cluster$" cluster.log
3
$ hint() { eval "$(sed -n "s/^  $1  *//p" cluster.log | tail -1)"; }
$ hint first; eventually hint "back up"
... Snapshot saved at backup.db ...
$ kill_member cluster HUP; ss -Hltn
`),
);
