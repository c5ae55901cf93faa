/**
 * `npm run bench`: compares this server with upstream on this machine. The two alternate in
 * each row, so that other work on the machine affects both. The median of the rounds counts. Prints
 * the table and writes docs/bench/results.json.
 *
 *     npm run bench -- [--rows put-hot,get-hot] [--seconds 5] [--alternations 5] [--keys 1000000]
 *                      [--quick] [--contenders upstream,ours] [--no-write]
 *     npm run bench -- --nodes 5000,25000 [--members 3] …
 *
 * The second form models a large Kubernetes cluster. `--nodes --help` lists its flags.
 *
 * `--rows` also takes the scenarios of `scenarios/index.ts`, such as `failover`.
 * They run only when named, scale with `--keys` and `--seconds`, and print a table each.
 *
 * A contender is `upstream`, `ours`, or the path of an etcd. `npm run upstream` installs
 * upstream's programs. h2load comes from Debian's package nghttp2-client.
 *
 * `--costs all`, or some of `light,start,burst,container`, prints the table of `costs.ts` instead.
 * `container` needs the permission to create a control group.
 *
 * A run of all rows or all costs replaces its table in docs/reference/benchmarks.md, except with
 * `--quick`, `--no-write` or other contenders.
 *
 * In the output, "target" is the ratio that the project aims for. "Of its rate alone" is the share
 * of its rate that a load keeps while another one runs beside it.
 */
import { fileURLToPath } from "node:url";

if (process.argv.some((word) => /^--nodes(=|$)/.test(word))) {
  // `--help` prints the header of the file that this names.
  process.argv[1] = fileURLToPath(new URL("large-cluster/main.ts", import.meta.url));
  await import("./large-cluster/main.ts");
} else {
  await import("./comparison.ts");
}
