/**
 * The parts of upstream's interfaces that a running member has, as tables for
 * docs/reference/compatibility.md. `coverage.test.ts` makes a member show all of them.
 */
import { METHODS } from "../../fixtures/methods.ts";
import { OWN_METRIC_FAMILIES, SERVER_METRIC_FAMILIES } from "../../fixtures/metric-families.ts";

const BEGIN = "<!-- surface: begin (made by tests/e2e/compat/write-coverage.ts) -->";
const END = "<!-- surface: end -->";
const TOUR = "`tests/e2e/compat/coverage.test.ts`";

/** Paths of the client port, and what their responses contain. */
export const ENDPOINTS: Readonly<Record<string, RegExp>> = {
  "/version": /"etcdserver":"3\.7\.1"/,
  "/health": /"health":"true"/,
  "/livez": /^ok$/m,
  "/livez/serializable_read": /^ok$/m,
  "/readyz": /^ok$/m,
  "/readyz/data_corruption": /^ok$/m,
  "/readyz/serializable_read": /^ok$/m,
  "/readyz/linearizable_read": /^ok$/m,
  "/readyz/non_learner": /^ok$/m,
  "/metrics": /^etcd_server_has_leader 1$/m,
  "/debug/vars": /"raft\.status":/,
  "/debug/pprof/": /profile/,
  "/debug/pprof/cmdline": /--data-dir/,
  "/debug/pprof/heap": /"selfSize":/,
  "/debug/pprof/profile?seconds=1": /"samples":/,
  "/debug/requests": /etcdserverpb\.KV/,
  "/debug/events": /<html|<!DOCTYPE/i,
};

/** Paths of the peer port, and the tests in which they do their work, if there are any. */
const PEER_ENDPOINTS: Readonly<Record<string, string | undefined>> = {
  "/version": "tests/e2e/cluster/peer-port.test.ts",
  "/members": "tests/e2e/cluster/peer-port.test.ts",
  "/members/promote/ID": "tests/e2e/compat/coverage.test.ts",
  "/members/hashkv": "tests/e2e/cluster/peer-port.test.ts",
  "/downgrade/enabled": "tests/e2e/cluster/peer-port.test.ts",
  "/leases": "tests/e2e/cluster/peer-port.test.ts",
  "/leases/internal": "tests/e2e/cluster/peer-port.test.ts",
  "/raft": undefined,
  "/raft/probing": "tests/e2e/cluster/peer-port.test.ts",
  "/raft/snapshot": "tests/e2e/cluster/three-members.test.ts",
  "/raft/stream/message/ID": "tests/e2e/cluster/three-members.test.ts",
  "/raft/stream/msgapp/ID": "tests/e2e/cluster/three-members.test.ts",
};

export function withSurface(document: string): string {
  const [lo, hi] = [document.indexOf(BEGIN), document.indexOf(END)];
  return `${document.slice(0, lo + BEGIN.length)}\n\n${surfaceTables()}\n\n${document.slice(hi)}`;
}

function surfaceTables(): string {
  const paths = METHODS.flatMap(({ gatewayPaths }) => gatewayPaths);
  const metrics = SERVER_METRIC_FAMILIES.map(({ family, untested }) => [
    family,
    untested === undefined ? "works" : `untested: ${untested}`,
  ]);
  const own = OWN_METRIC_FAMILIES.map((family) => [family, "added, or replaces a Go runtime metric"]);
  return [
    chapter("RPCs", `${TOUR} tests each of them.`, allWork(METHODS.map(({ path }) => path.slice(1)))),
    chapter("Gateway paths", `${TOUR} tests each of them.`, allWork(paths)),
    chapter("Endpoints of the client port", `${TOUR} tests each of them.`, allWork(Object.keys(ENDPOINTS))),
    chapter(
      "Endpoints of the peer port",
      "The table names the tests.",
      Object.entries(PEER_ENDPOINTS).map(([path, file]) => [
        path,
        file === undefined ? "untested: receives messages while there is no stream" : `works: \`${file}\``,
      ]),
    ),
    chapter(
      "Metric families",
      `${TOUR} checks that their values change, \`tests/e2e/features/metrics.test.ts\` checks the histograms, and \`tests/e2e/cluster/alert-metrics.test.ts\` those that need a fault.`,
      [...metrics, ...own],
    ),
  ].join("\n\n");
}

function allWork(names: readonly string[]): string[][] {
  return names.map((name) => [name, "works"]);
}

function chapter(title: string, text: string, rows: readonly (readonly string[])[]): string {
  const lines = rows.map(([name, state]) => `| \`${name}\` | ${state} |`);
  return [
    `## ${title}`,
    "",
    `${rows.length} rows. ${text}`,
    "",
    "| what | state |",
    "|---|---|",
    ...lines,
  ].join("\n");
}
