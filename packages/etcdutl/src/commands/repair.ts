/** `repair`: replaces the database of a stopped member, and keeps its WAL. */

import { createReadStream, lchownSync, lstatSync, readdirSync, statSync } from "node:fs";
import { humanBytes, shellWord } from "@etcd-ts/base";
import {
  CommandError,
  command,
  EXIT_BAD_ARGUMENTS,
  EXIT_ERROR,
  Progress,
  type ValuesOf,
} from "@etcd-ts/command-line";
import {
  Archive,
  examineBackup,
  fetchBackup,
  isWalComplete,
  type Provenance,
  planText,
  Repair,
  RepairError,
  startEmpty,
  storeSnapshot,
  withScratch,
} from "@etcd-ts/recovery";
import { hex } from "@etcd-ts/server";
import { type DataDirectory, dataDirectory, RealDisk, WalError } from "@etcd-ts/storage";
import { databaseIsLocked, waitFor } from "../file/locks.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { connectTo, examinePeers } from "./live-cluster.ts";

const IDLE_TIMEOUT_MS = 30_000;
const TLS_ADVICE = ", with the --cacert, --cert and --key, or the variables, that etcdctl needs";

const FLAGS = {
  "data-dir": ["string", "", "Required. The data directory of the stopped member", { required: true }],
  "wal-dir": ["string", "", "The member's WAL directory, if it has a separate one"],
  "from-peer": ["string", "", "Client URL of a healthy member of the same cluster"],
  "from-backup": ["string", "", "Location of the continuous backup (etcd --backup-url)"],
  "from-snapshot": ["string", "", "A snapshot file of this cluster"],
  "dry-run": ["bool", false, "Fetch the source into $TMPDIR and print the plan, but change nothing"],
  "trust-source": [
    "bool",
    false,
    "Use a source although nothing proves that it is sound and of this cluster",
  ],
  "accept-data-loss": [
    "bool",
    false,
    "Repair although the member may have lost acknowledged writes or votes",
  ],
  "secret-file": ["string", "", "File with the secret that authenticates the backup"],
  "identity-file": ["string", "", "File with the age private keys of an encrypted backup"],
  cacert: ["string", "", "Verify the peer with this CA bundle"],
  cert: ["string", "", "Client certificate for the peer"],
  key: ["string", "", "Private key of --cert"],
  user: ["string", "", "username:password of a user with the root role (default: $ETCDCTL_USER)"],
  "max-learners": ["uint", 1, "The member's --max-learners, which the replay of its WAL depends on"],
} as const;

type Flags = ValuesOf<typeof FLAGS>;

/** Each source, and the flags that only it uses. */
const SOURCES = [
  ["from-peer", ["cacert", "cert", "key", "user"]],
  ["from-backup", ["secret-file", "identity-file"]],
  ["from-snapshot", []],
] as const;

export const repairCommand = command({
  name: "repair",
  text: "Replaces the damaged database of a stopped member",
  more: `The member keeps its ID and its WAL, and the old database is kept as member/db.damaged.N. The command can be
interrupted and repeated. Without a source, it uses another voter, or for the only voter the WAL alone.
It stops unless it can prove that nothing is lost, and then says what it does not know.

  etcdutl repair --data-dir /var/lib/etcd --from-peer http://10.0.0.2:2379
  etcdutl repair --data-dir /var/lib/etcd --from-backup s3://bucket/prefix
  etcdutl repair --data-dir /var/lib/etcd --from-snapshot backup.db --trust-source`,
  flags: FLAGS,
  inherits: GLOBAL_FLAGS,
  isOwn: true,
  validateArgs: ({ length }) => (length === 0 ? undefined : `accepts 0 arg(s), received ${length}`),
  async run({ flags }) {
    mustHaveOneSource(flags);
    const directory = dataDirectory(flags["data-dir"], flags["wal-dir"]);
    let repair: Repair | undefined;
    try {
      repair = waitFor(flags.timeout, () => Repair.open(new RealDisk(), directory));
      if (repair === undefined) throw databaseIsLocked(directory.database);
      await run(repair, flags);
    } catch (error) {
      if (error instanceof RepairError && repair !== undefined)
        throw new CommandError(EXIT_ERROR, `${error.message}. ${adviceFor(error, repair, flags)}`);
      if (!(error instanceof WalError) || error.code === "locked") throw error;
      const advice =
        "A WAL cannot be repaired: replace the member, or if no quorum is left, restore the cluster";
      throw new CommandError(EXIT_ERROR, `${error.message}. ${advice}`);
    } finally {
      repair?.close();
      if (repair !== undefined && !flags["dry-run"] && process.geteuid?.() === 0) returnToOwner(directory);
    }
  },
});

/** A peer is the only source that needs no override in a cluster, so it is named first. */
function adviceFor({ needs }: RepairError, repair: Repair, flags: Flags): string {
  const { otherVoters } = repair.evidence;
  const url = peerUrlOf(repair) ?? "CLIENT_URL";
  const directories = (["data-dir", "wal-dir"] as const).flatMap((name) =>
    flags[name] ? `--${name} ${shellWord(flags[name])}` : [],
  );
  const advice = [];
  if (flags["from-peer"] !== "" && needs.includes("acceptsDataLoss"))
    advice.push("Start all other voters, and repeat this command");
  if (flags["from-peer"] === "" && otherVoters?.length !== 0)
    advice.push(
      `While all other voters run, run "etcdutl repair ${directories.join(" ")} --from-peer ${shellWord(url)}"${url.startsWith("https") ? TLS_ADVICE : ""}`,
    );
  if (needs.includes("trustsSource"))
    advice.push(
      otherVoters?.length === 0 && SOURCES.every(([source]) => flags[source] === "")
        ? "Name a backup with --from-backup, or if only this release has run the member, add --trust-source"
        : "If you know that the source is sound, and that the cluster was not restored since, add --trust-source",
    );
  if (needs.includes("acceptsDataLoss"))
    advice.push(
      otherVoters?.length === 0
        ? "If no backup has more, add --accept-data-loss; the present files are kept"
        : "As a last resort, add --accept-data-loss: the cluster may then lose writes that other members still have",
    );
  return advice.join(". ") || "Choose another source with --from-peer, --from-backup or --from-snapshot";
}

/** The client URL of another voter, as the WAL has it. */
function peerUrlOf({ evidence: { id, membership } }: Repair): string | undefined {
  const peers = membership?.members.filter((member) => member.id !== id && !member.isLearner);
  return peers?.flatMap(({ clientUrls }) => clientUrls)[0];
}

/**
 * Gives the files that root has created to the WAL's owner. Otherwise the member could not open
 * them.
 */
function returnToOwner({ member, snap, wal }: DataDirectory): void {
  const { uid, gid } = statSync(wal);
  if (uid === 0) return;
  // Only files with a member's names change owner, because the owner could replace a directory with
  // a link to any other.
  const isOwn = (name: string) => /^(db|[0-9a-f-]+\.(snap|snap\.db|wal|wal\.broken|tmp))$/.test(name);
  const files = [snap, wal].flatMap((path) =>
    readdirSync(path)
      .filter(isOwn)
      .map((name) => `${path}/${name}`),
  );
  for (const path of [member, snap, ...files]) if (lstatSync(path).uid === 0) lchownSync(path, uid, gid);
}

function mustHaveOneSource(flags: Flags): void {
  const sources = SOURCES.filter(([source]) => flags[source] !== "");
  if (sources.length > 1)
    throw new CommandError(
      EXIT_BAD_ARGUMENTS,
      "pass only one of --from-peer, --from-backup and --from-snapshot",
    );
  for (const [source, options] of SOURCES) {
    // Without a source, a peer is the default.
    const isUsed = flags[source] !== "" || (source === "from-peer" && sources.length === 0);
    const unused = !isUsed && options.find((name) => flags[name]);
    if (unused) throw new CommandError(EXIT_BAD_ARGUMENTS, `--${unused} requires --${source}`);
  }
}

async function run(repair: Repair, flags: Flags): Promise<void> {
  const print = (line: string) => process.stdout.write(`${line}\n`);
  const { id, clusterId } = repair.evidence;
  print(`Member ${hex(id)} of cluster ${hex(clusterId)}`);
  async function plan() {
    const progress = new Progress("Fetching", humanBytes);
    const from = await fetch(repair, flags, progress).finally(() => progress.end());
    const overrides = { trustsSource: flags["trust-source"], acceptsDataLoss: flags["accept-data-loss"] };
    // The timeouts only set the least TTL of a lease, in which members may differ.
    const settings = { heartbeatMs: 100, electionMs: 1000, learnersMax: flags["max-learners"] };
    const plan = repair.plan(from, overrides, settings);
    for (const line of planText(repair.evidence, plan)) print(`  ${line}`);
    return plan;
  }
  if (flags["dry-run"]) {
    await withScratch(({ path }) => {
      repair.sourcePath = path;
      return plan();
    });
    return void print("The data directory was not changed (--dry-run).");
  }
  const kept = repair.install(await plan());
  print(`Repaired. Start the member with its usual flags.${kept ? ` The old database is ${kept}.` : ""}`);
}

async function fetch(repair: Repair, flags: Flags, progress: Progress): Promise<Provenance> {
  if (flags["from-peer"] !== "") return fetchPeer(repair, flags["from-peer"], flags, progress);
  if (flags["from-snapshot"] !== "") {
    const chunks = createReadStream(flags["from-snapshot"], { highWaterMark: 1 << 20 });
    await storeSnapshot(repair.disk, repair.prepareSource(), chunks, false);
    return { kind: "file" };
  }
  if (flags["from-backup"] === "") {
    // A repair from a peer needs all other voters, so any of them will do.
    const url = flags["accept-data-loss"] ? undefined : peerUrlOf(repair);
    return url === undefined ? startEmpty(repair) : fetchPeer(repair, url, flags, progress);
  }
  const archive = await Archive.openWithKeyFiles(
    flags["from-backup"],
    flags["secret-file"],
    flags["identity-file"],
  );
  const match = await examineBackup(repair, archive);
  // The WAL is checked first, since a download can take long and would not change this verdict.
  const isComplete = isWalComplete(repair.evidence);
  if (isComplete.value === "no")
    throw new WalError("damaged", repair.directory.wal, undefined, isComplete.reason);
  if (isComplete.value === "unknown" && !flags["accept-data-loss"])
    throw new RepairError(isComplete.reason, ["acceptsDataLoss"]);
  const warn = (message: string) => void process.stderr.write(`Warning: ${message}\n`);
  return fetchBackup(repair, archive, match, {
    onProgress: (done, total) => progress.show(done, total),
    onDamage: warn,
    onWarning: warn,
  });
}

async function fetchPeer(repair: Repair, url: string, flags: Flags, progress: Progress): Promise<Provenance> {
  const etcd = await connectTo([url], flags);
  const stalled = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  try {
    const peer = await examinePeers(etcd);
    const { dbSize } = await etcd.maintenance.status();
    timer = setTimeout(() => stalled.abort(new Error("the peer has stopped sending")), IDLE_TIMEOUT_MS);
    async function* chunks() {
      let bytes = 0;
      for await (const chunk of etcd.maintenance.snapshot({ signal: stalled.signal })) {
        timer!.refresh();
        bytes += chunk.length;
        progress.show(bytes, dbSize);
        yield chunk;
      }
    }
    await storeSnapshot(repair.disk, repair.prepareSource(), chunks(), true);
    return peer;
  } finally {
    clearTimeout(timer);
    await etcd.close();
  }
}
