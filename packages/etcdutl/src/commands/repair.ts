/** `repair`: replaces the database of a stopped member, and keeps its WAL. */

import { createReadStream, lchownSync, lstatSync, readdirSync, readFileSync, statSync } from "node:fs";
import { humanBytes } from "@etcd-ts/base";
import {
  CommandError,
  command,
  EXIT_BAD_ARGUMENTS,
  EXIT_ERROR,
  Progress,
  type ValuesOf,
} from "@etcd-ts/command-line";
import type { Provenance, Repair } from "@etcd-ts/repair";
import { hex } from "@etcd-ts/server";
import { type DataDirectory, dataDirectory, RealDisk, WalError } from "@etcd-ts/storage";
import { databaseIsLocked, waitFor } from "../file/locks.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { connectTo } from "./live-cluster.ts";

const IDLE_TIMEOUT_MS = 30_000;

const FLAGS = {
  "data-dir": ["string", "", "Required. The data directory of the stopped member", { required: true }],
  "wal-dir": ["string", "", "The member's WAL directory, if it has a separate one"],
  "from-peer": ["string", "", "Client URL of a healthy member of the same cluster"],
  "from-backup": ["string", "", "Location of the continuous backup (etcd --backup-url)"],
  "from-snapshot": ["string", "", "A snapshot file of this cluster"],
  "dry-run": ["bool", false, "Fetch and check the source, and print the plan, but replace nothing"],
  "trust-snapshot": ["bool", false, "Use a snapshot file although the WAL cannot prove its origin"],
  "identity-file": ["string", "", "File with the age private keys of an encrypted backup"],
  cacert: ["string", "", "Verify the peer with this CA bundle"],
  cert: ["string", "", "Client certificate for the peer"],
  key: ["string", "", "Private key of --cert"],
  user: ["string", "", "username:password of a user with the root role (default: $ETCDCTL_USER)"],
  "max-learners": ["uint", 1, "The member's --max-learners, which the replay of its WAL depends on"],
} as const;

type Flags = ValuesOf<typeof FLAGS>;
type Library = typeof import("@etcd-ts/repair");

/** Each source, and the flags that only it uses. */
const SOURCES = [
  ["from-peer", ["cacert", "cert", "key", "user"]],
  ["from-backup", ["identity-file"]],
  ["from-snapshot", ["trust-snapshot"]],
] as const;

export const repairCommand = command({
  name: "repair",
  text: "Replaces the damaged database of a stopped member, without losing writes",
  more: `The member keeps its ID and its WAL, and the old database is kept as member/db.damaged.N. The command can be
interrupted and repeated. Without a source, it rebuilds the database from the WAL, if that is still complete.

  etcdutl repair --data-dir /var/lib/etcd --from-peer http://10.0.0.2:2379
  etcdutl repair --data-dir /var/lib/etcd --from-backup s3://bucket/prefix
  etcdutl repair --data-dir /var/lib/etcd --from-snapshot backup.db`,
  flags: FLAGS,
  inherits: GLOBAL_FLAGS,
  isOwn: true,
  validateArgs: ({ length }) => (length === 0 ? undefined : `accepts 0 arg(s), received ${length}`),
  async run({ flags }) {
    mustHaveOneSource(flags);
    const library = await import("@etcd-ts/repair");
    const directory = dataDirectory(flags["data-dir"], flags["wal-dir"]);
    let repair: Repair | undefined;
    try {
      repair = waitFor(flags.timeout, () => library.Repair.open(new RealDisk(), directory));
      if (repair === undefined) throw databaseIsLocked(directory.database);
      await run(library, repair, flags);
    } catch (error) {
      if (error instanceof library.UnprovenSourceError)
        throw new CommandError(
          EXIT_ERROR,
          `${error.message}. If you are certain, and the cluster was not restored since, pass --trust-snapshot`,
        );
      if (!(error instanceof WalError) || error.code === "locked") throw error;
      const advice = 'Run "etcdctl member replace NAME --dead", or if no quorum is left, restore a backup';
      throw new CommandError(EXIT_ERROR, `${error.message}. A WAL cannot be repaired. ${advice}`);
    } finally {
      repair?.close();
      if (repair !== undefined && process.geteuid?.() === 0) returnToOwner(directory);
    }
  },
});

/** The member could not open the files that root has created. */
function returnToOwner({ member, snap, wal }: DataDirectory): void {
  const { uid, gid } = statSync(wal);
  if (uid === 0) return;
  // Only these names, because the owner could make a directory a link to any other.
  const isOwn = (name: string) => /^(db|[0-9a-f-]+\.(snap|snap\.db|wal|wal\.broken|tmp))$/.test(name);
  const files = [snap, wal].flatMap((path) =>
    readdirSync(path)
      .filter(isOwn)
      .map((name) => `${path}/${name}`),
  );
  for (const path of [member, snap, ...files]) if (lstatSync(path).uid === 0) lchownSync(path, uid, gid);
}

function mustHaveOneSource(flags: Flags): void {
  if (SOURCES.filter(([source]) => flags[source] !== "").length > 1)
    throw new CommandError(
      EXIT_BAD_ARGUMENTS,
      "pass only one of --from-peer, --from-backup and --from-snapshot",
    );
  for (const [source, options] of SOURCES) {
    const unused = flags[source] === "" && options.find((name) => flags[name]);
    if (unused) throw new CommandError(EXIT_BAD_ARGUMENTS, `--${unused} requires --${source}`);
  }
}

async function run(library: Library, repair: Repair, flags: Flags): Promise<void> {
  const print = (line: string) => process.stdout.write(`${line}\n`);
  const { nodeId, clusterId } = repair.log.metadata;
  print(`Member ${hex(nodeId)} of cluster ${hex(clusterId)}`);
  const torn = repair.opened.repair;
  if (torn !== undefined) print(`Truncated a torn last record in ${torn.segment}, as a start would.`);
  const progress = new Progress("Fetching", humanBytes);
  const plan = repair.plan(await fetch(library, repair, flags, progress).finally(() => progress.end()));
  for (const [i, line] of library.planText(repair.log, plan).entries())
    print(i === 0 ? line : `  ${i}. ${line}`);
  if (flags["dry-run"]) return void print("Nothing was replaced (--dry-run).");
  // The timeouts only set the least TTL of a lease, in which members may differ.
  const kept = repair.install(plan, {
    heartbeatMs: 100,
    electionMs: 1000,
    learnersMax: flags["max-learners"],
  });
  print(`Repaired. Start the member with its usual flags.${kept ? ` The old database is ${kept}.` : ""}`);
}

async function fetch(
  library: Library,
  repair: Repair,
  flags: Flags,
  progress: Progress,
): Promise<Provenance> {
  if (flags["from-peer"] !== "") return fetchPeer(library, repair, flags, progress);
  if (flags["from-snapshot"] !== "") {
    await library.fetchStream(
      repair,
      createReadStream(flags["from-snapshot"], { highWaterMark: 1 << 20 }),
      false,
    );
    return { kind: "file", isTrusted: flags["trust-snapshot"] };
  }
  if (flags["from-backup"] !== "") {
    const { Archive, identitiesIn } = await import("@etcd-ts/backup");
    const identities = flags["identity-file"]
      ? identitiesIn(readFileSync(flags["identity-file"], "utf8"))
      : [];
    return library.fetchBackup(repair, await Archive.open(flags["from-backup"], { identities }), {
      onProgress: (done, total) => progress.show(done, total),
      onDamage: (message) => process.stderr.write(`Warning: ${message}\n`),
    });
  }
  try {
    return library.startEmpty(repair);
  } catch (error) {
    if (!(error instanceof library.RepairError)) throw error;
    throw new CommandError(
      EXIT_ERROR,
      `${error.message}. Pass --from-peer, --from-backup or --from-snapshot`,
    );
  }
}

async function fetchPeer(
  library: Library,
  repair: Repair,
  flags: Flags,
  progress: Progress,
): Promise<Provenance> {
  const etcd = await connectTo([flags["from-peer"]], flags);
  const stalled = new AbortController();
  const timer = setTimeout(() => stalled.abort(new Error("the peer has stopped sending")), IDLE_TIMEOUT_MS);
  try {
    const { header, dbSize } = await etcd.maintenance.status();
    const peer = { kind: "peer", memberId: header!.memberId, clusterId: header!.clusterId } as const;
    async function* chunks() {
      let bytes = 0;
      for await (const chunk of etcd.maintenance.snapshot({ signal: stalled.signal })) {
        timer.refresh();
        bytes += chunk.length;
        progress.show(bytes, dbSize);
        yield chunk;
      }
    }
    await library.fetchStream(repair, chunks(), true);
    return peer;
  } finally {
    clearTimeout(timer);
    await etcd.close();
  }
}
