/** `backup`: the commands for the archive of `etcd --backup-url`. */

import { constants } from "node:os";
import { basename } from "node:path";
import {
  humanBytes,
  MILLISECOND,
  MINUTE,
  parseDuration,
  shellWord,
  utf8Bytes,
  utf8String,
} from "@etcd-ts/base";
import {
  type Command,
  CommandError,
  command,
  defaultsOf,
  EXIT_BAD_ARGUMENTS,
  EXIT_BAD_FEATURE,
  type FlagTable,
  type Invocation,
  Progress,
  type ValuesOf,
  writeOutOf,
} from "@etcd-ts/command-line";
import { parseInitialCluster } from "@etcd-ts/peer";
import type { Restored, RevisionSummary, Target } from "@etcd-ts/recovery";
import { GLOBAL_FLAGS, type GlobalFlags } from "./global-flags.ts";
import { connectTo, liveCluster } from "./live-cluster.ts";

const TIME_FORMS = "a time such as 2030-01-31T12:00:00Z, or an age such as 10m";
const BUMP = 1_000_000_000;
/** The exit codes of a check, which are permanent. Code 1 means that the check itself failed. */
const CHECK_EXIT_CODES = { ok: 0, "too-old": 2, "not-restorable": 3 };

const KEY_FLAGS = {
  "secret-file": ["string", "", "File with the secret that authenticates the backup"],
} as const;

const READ_FLAGS = {
  ...KEY_FLAGS,
  timeline: ["string", "", "Timeline to read (default: the current one)"],
  "identity-file": ["string", "", "File with the age private keys of an encrypted backup"],
} as const;

const UNVERIFIED_FLAG = {
  "insecure-skip-verify": [
    "bool",
    false,
    'Accept forged and missing files, if the secret or the file "head" is lost',
  ],
} as const;

const INIT_FLAGS = {
  ...KEY_FLAGS,
  "cluster-id": [
    "string",
    "",
    "Create a timeline for this cluster, which replaces that of an existing backup",
  ],
  "rebuild-head": ["bool", false, 'Replace a lost file "head", although the newest files may be lost too'],
} as const;

const LIST_FLAGS = { ...KEY_FLAGS, ...UNVERIFIED_FLAG } as const;

const CHANGES_FLAGS = {
  ...READ_FLAGS,
  prefix: ["string", "", "Only keys with this prefix"],
  deletes: ["bool", false, "Only revisions that deleted keys"],
  since: ["string", "", `Only changes after ${TIME_FORMS}`],
  limit: ["uint", 50, "Number of most recent revisions to show"],
} as const;

const POINT_FLAGS = {
  ...READ_FLAGS,
  revision: ["uint", 0, "Restore the state at this revision"],
  time: ["string", "", `Restore the state at ${TIME_FORMS}`],
  "from-snapshot": ["string", "", 'Replay from this snapshot file of "backup list" instead of the newest'],
  "bump-revision": [
    "uint",
    BUMP,
    "Amount to add to the highest archived revision before compacting (0: keep revision and history)",
  ],
} as const;

const RESTORE_FLAGS = { ...POINT_FLAGS, ...UNVERIFIED_FLAG } as const;

const RESTORE_CLUSTER_FLAGS = {
  ...POINT_FLAGS,
  "initial-cluster": ["string", "", "The members' --initial-cluster (default: the voters in the backup)"],
  "dry-run": ["bool", false, "Print what would be restored, but give no consent"],
} as const;

const CHECK_FLAGS = {
  ...READ_FLAGS,
  depth: [
    "string",
    "latest",
    '"latest" restores the latest state; "all" replays every file, and compares the snapshots',
  ],
  record: [
    "bool",
    false,
    "Record damage, which suspends retention, or a pass of --depth=all, which resumes it",
  ],
  "max-age": [
    "duration",
    0,
    "Fail if a restore could lose a write that is older than this (default: 1m with --endpoints)",
  ],
  endpoints: ["string", "", "Client URLs of the cluster, separated by commas, to compare the backup with"],
  cacert: ["string", "", "Verify the endpoints with this CA bundle"],
  cert: ["string", "", "Client certificate for the endpoints"],
  key: ["string", "", "Private key of --cert"],
  user: ["string", "", "username:password of a user with the root role (default: $ETCDCTL_USER)"],
} as const;

const SNAPSHOT_FLAGS = {
  ...KEY_FLAGS,
  wait: ["duration", 10 * MINUTE, "How long to wait for the snapshot"],
} as const;

const PRUNE_FLAGS = {
  ...KEY_FLAGS,
  retention: ["duration", 0, "Keep what a restore to any time within this period needs"],
  "remove-timeline": ["string", "", "Remove this whole timeline instead"],
  "dry-run": ["bool", false, "Count the files, but remove nothing"],
} as const;

export const backupCommand = command({
  name: "backup",
  text: "Reads and maintains a continuous backup (etcd --backup-url)",
  isOwn: true,
  commands: [
    subcommand(
      "changes <url>",
      "Lists changes to keys, for example to find an accidental delete",
      changes,
      CHANGES_FLAGS,
    ),
    subcommand(
      "check <url>",
      "Checks that a restore works now, and would lose only recent writes",
      check,
      CHECK_FLAGS,
    ),
    subcommand("init <url>", "Prepares a location for a backup", init, INIT_FLAGS),
    subcommand("list <url>", "Lists the revisions and times that have been archived", list, LIST_FLAGS),
    subcommand("prune <url>", "Removes expired files and old timelines", prune, PRUNE_FLAGS),
    subcommand(
      "restore <url> <filename>",
      "Writes a snapshot of the latest or an earlier state",
      restore,
      RESTORE_FLAGS,
    ),
    subcommand(
      "restore-cluster <url>",
      "Lets the members of a lost cluster restore the latest or an earlier state, once",
      restoreCluster,
      RESTORE_CLUSTER_FLAGS,
    ),
    subcommand("snapshot <url>", "Has the cluster add a snapshot to its backup", snapshot, SNAPSHOT_FLAGS),
  ],
});

type Context<T extends FlagTable> = Invocation<ValuesOf<T>> & Awaited<ReturnType<typeof openArchive>>;

interface Output {
  readonly json: unknown;
  readonly text: string;
  /** An error that is thrown after the output is printed. */
  readonly failure?: CommandError | undefined;
}

function subcommand<T extends FlagTable>(
  use: string,
  text: string,
  run: (context: Context<T>) => Promise<Output>,
  flags: T,
): Command {
  const [name, ...parameters] = use.split(" ");
  return command({
    name: name!,
    use: `${use} [flags]`,
    text,
    flags,
    inherits: GLOBAL_FLAGS,
    isOwn: true,
    validateArgs: ({ length }) =>
      length === parameters.length ? undefined : `accepts ${parameters.length} arg(s), received ${length}`,
    async run(invocation) {
      const form = writeOutOf(invocation.flags["write-out"]);
      if (form !== "simple" && form !== "json")
        throw new CommandError(EXIT_BAD_FEATURE, `${form} not supported as output format`);
      // Unlike the default action, an exit removes the temporary database.
      for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const)
        if (process.listenerCount(signal) === 0)
          process.once(signal, () => process.exit(128 + constants.signals[signal]));
      const progress = new Progress("Replaying", humanBytes);
      const opened = await openArchive(invocation.args[0]!, invocation.flags, progress);
      const output = await run({ ...invocation, ...opened }).finally(() => progress.end());
      process.stdout.write(form === "json" ? `${JSON.stringify(output.json)}\n` : output.text);
      if (output.failure) throw output.failure;
    },
  });
}

async function openArchive(url: string, given: GlobalFlags, progress: Progress) {
  const flags = { ...defaultsOf(RESTORE_FLAGS), ...given }; // Not every command has them.
  const backup = await import("@etcd-ts/recovery");
  const keys = await backup.readKeys(flags["secret-file"], flags["identity-file"]);
  const isUnverified = flags["insecure-skip-verify"];
  const warned = new Set<string>();
  const warn = (message: string) => {
    if (warned.has(message)) return;
    warned.add(message);
    progress.end();
    process.stderr.write(`Warning: ${message}\n`);
  };
  const options = {
    timeline: flags.timeline,
    onProgress: progress.show.bind(progress),
    onDamage: warn,
    onWarning: warn,
  };
  if (isUnverified) warn("nothing is authenticated, and the newest files may be missing");
  return { backup, archive: await backup.Archive.open(url, { ...keys, isUnverified }), options, warn };
}

async function init({ backup, archive, flags, warn }: Context<typeof INIT_FLAGS>): Promise<Output> {
  const clusterId = flags["cluster-id"];
  if (flags["rebuild-head"]) {
    if (clusterId !== "")
      throw new CommandError(EXIT_BAD_ARGUMENTS, "--rebuild-head and --cluster-id are mutually exclusive");
    const { revision, timeMs } = await backup.rebuildHead(archive);
    const json = { revision, time: timeText(timeMs) };
    return { json, text: `The backup now ends at revision ${revision} (${json.time})\n` };
  }
  if (clusterId !== "") {
    if (!/^[1-9a-f][0-9a-f]{0,15}$/.test(clusterId))
      throw new CommandError(EXIT_BAD_ARGUMENTS, "--cluster-id must be hexadecimal, as the members log it");
    const { timeline, superseded } = await backup.adopt(archive, clusterId);
    if (superseded !== undefined)
      warn(
        `once that cluster uploads, a restore of timeline ${superseded.timeline}, which ends at revision ${superseded.head.revision}, needs --timeline`,
      );
    return { json: { timeline }, text: `Created timeline ${timeline} for cluster ${clusterId}\n` };
  }
  const isCreated = await backup.initialize(archive);
  if (isCreated && flags["secret-file"] === "")
    warn("without --secret-file, whoever can write to the backup controls a restored cluster");
  const text = isCreated ? "Initialized the location" : "The location is already initialized";
  return { json: { isCreated }, text: `${text}\n` };
}

async function list({ backup, archive, warn }: Context<typeof LIST_FLAGS>): Promise<Output> {
  const pointOf = (file: { revision: number; timeMs: number }) => ({
    revision: file.revision,
    time: timeText(file.timeMs),
  });
  const catalogs = await archive.catalogs();
  for (const { head, segments, ignored } of catalogs) {
    if (head && head !== segments.at(-1)) warn(`${head.path} is missing, or is not listed`);
    if (ignored.length > 0)
      warn(`${ignored.length} file(s) are not authentic, such as ${printable(ignored[0]!)}`);
  }
  const { head, origin } = catalogs.at(-1) ?? {};
  if (head === undefined && origin?.consent !== undefined)
    warn(`a restore got consent at ${timeText(origin.consent.givenAtMs)}, and its cluster has not uploaded`);
  const json = catalogs.flatMap((catalog) =>
    backup.chainsOf(catalog).map(({ snapshots, segments, end }) => ({
      timeline: catalog.timeline,
      clusterId: end.clusterId,
      restoredFrom: catalog.origin?.consent?.timeline ?? null,
      from: snapshots[0] ? pointOf(snapshots[0]) : null,
      to: pointOf(snapshots.findLast(({ last }) => last === end.last) ?? end),
      snapshots: snapshots.length,
      snapshotFiles: snapshots.map(({ path }) => basename(path)),
      segments: segments.length,
      bytes: backup.totalBytes([...snapshots, ...segments]),
    })),
  );
  const lines = json.flatMap(({ timeline, clusterId, restoredFrom, from, to, bytes, snapshotFiles }, i) => [
    timeline === json[i - 1]?.timeline
      ? "  gap"
      : `Timeline ${timeline} of cluster ${clusterId}${restoredFrom ? `, restored from ${restoredFrom}` : ""}`,
    from ? `  from revision ${from.revision} at ${from.time}` : "  no snapshot: not restorable",
    `  to   revision ${to.revision} at ${to.time} (${humanBytes(bytes)})`,
    ...snapshotFiles.map((name) => `  snapshot ${name}`),
  ]);
  const note =
    lines.length > 0 ? 'No file was read; "backup check" does that.' : "No cluster has uploaded yet.";
  return { json, text: `${[...lines, note].join("\n")}\n` };
}

async function check({
  backup,
  archive,
  options,
  flags,
  given,
}: Context<typeof CHECK_FLAGS>): Promise<Output> {
  const { depth } = flags;
  if (depth !== "latest" && depth !== "all")
    throw new CommandError(EXIT_BAD_ARGUMENTS, "--depth must be latest or all");
  if (given.has("max-age") && flags["max-age"] <= 0)
    throw new CommandError(EXIT_BAD_ARGUMENTS, "--max-age must be positive");
  const ageMsMax = (flags["max-age"] || (flags.endpoints ? MINUTE : 0)) / MILLISECOND || undefined;
  const unused = !flags.endpoints && (["cacert", "cert", "key", "user"] as const).find((name) => flags[name]);
  if (unused) throw new CommandError(EXIT_BAD_ARGUMENTS, `--${unused} requires --endpoints`);
  const etcd = flags.endpoints ? await connectTo(flags.endpoints.split(","), flags) : undefined;
  const checking = {
    ...options,
    depth,
    ageMsMax,
    records: flags.record,
    cluster: etcd && liveCluster(etcd),
  } as const;
  const json = await backup
    .withScratch((scratch) => backup.check(archive, scratch, checking))
    .finally(() => etcd?.close());
  if (json.status !== "ok") {
    const message = `${json.status.replace("-", " ")}: ${json.problem}`;
    return { json, text: "", failure: new CommandError(CHECK_EXIT_CODES[json.status], message) };
  }
  const ranges = json.ranges!.map(({ from, to }) => `${from} to ${to}`).join(", and after a gap ");
  const lines = [
    `Restorable: revisions ${ranges} of timeline ${json.timeline}, until ${json.time}`,
    ...json.unchecked!.map((text) => `Not checked: ${text}`),
  ];
  return { json, text: `${lines.join("\n")}\n` };
}

async function snapshot({ backup, archive, flags }: Context<typeof SNAPSHOT_FLAGS>): Promise<Output> {
  const { timeline, snapshot } = await backup.requestSnapshot(archive, flags.wait / MILLISECOND);
  const json = { timeline, revision: snapshot.revision, file: basename(snapshot.path) };
  return { json, text: `Archived a snapshot of revision ${json.revision} in timeline ${timeline}\n` };
}

async function prune({ backup, archive, flags }: Context<typeof PRUNE_FLAGS>): Promise<Output> {
  const { retention, "remove-timeline": timeline } = flags;
  if (timeline ? retention : retention <= 0)
    throw new CommandError(
      EXIT_BAD_ARGUMENTS,
      "pass either a positive --retention, or only --remove-timeline",
    );
  const sinceMs = Date.now() - retention / MILLISECOND;
  const paths = timeline
    ? await backup.timelinePaths(archive, timeline)
    : await backup.prunablePaths(archive, sinceMs);
  if (!flags["dry-run"]) await backup.removePaths(archive, paths);
  const text = `${flags["dry-run"] ? "Would remove" : "Removed"} ${paths.length} files\n`;
  return { json: { isRemoved: !flags["dry-run"], files: paths }, text };
}

async function changes({
  backup,
  archive,
  options,
  flags,
  given,
  warn,
}: Context<typeof CHANGES_FLAGS>): Promise<Output> {
  const limit = flags.limit;
  if (limit === 0) throw new CommandError(EXIT_BAD_ARGUMENTS, "--limit must be positive");
  const recent: RevisionSummary[] = [];
  let count = 0;
  await backup.findChanges(archive, {
    ...options,
    prefix: utf8Bytes(flags.prefix),
    sinceMs: given.has("since") ? parseTime("since", flags.since) : 0,
    onChange(change) {
      if (change.deletes > 0 || !flags.deletes) recent[count++ % limit] = change;
    },
  });
  if (count > limit) warn(`showing the last ${limit} of ${count} revisions; see --limit`);
  const json = recent
    .sort((a, b) => a.revision - b.revision)
    .map(({ timeMs, firstKey, ...change }) => ({
      ...change,
      time: timeText(timeMs),
      firstKey: utf8String(firstKey),
    }));
  const lines = json.map(({ revision, time, request, user, puts, deletes, firstKey }) => {
    const counts = [deletes && `${deletes} deleted`, puts && `${puts} put`].filter(Boolean).join(", ");
    return `${revision} ${time} ${request}${user && ` by ${printable(user)}`}: ${counts}, first ${printable(firstKey)}\n`;
  });
  return { json, text: lines.join("") };
}

async function restore(context: Context<typeof RESTORE_FLAGS>): Promise<Output> {
  const { backup, archive, args } = context;
  const json = describe(await backup.restore(archive, args[1]!, restoreOptions(context)), context.warn);
  const text = `Restored revision ${json.revision} (about ${json.time}) to ${args[1]}
Keys: ${json.keys}, leases: ${json.leases}, revision of the snapshot: ${json.newRevision}\n`;
  return { json, text };
}

async function restoreCluster(context: Context<typeof RESTORE_CLUSTER_FLAGS>): Promise<Output> {
  const { backup, archive, flags } = context;
  const cluster = flags["initial-cluster"] === "" ? undefined : parseInitialCluster(flags["initial-cluster"]);
  if (cluster?.ok === false) throw new CommandError(EXIT_BAD_ARGUMENTS, cluster.reason);
  const members =
    cluster && [...cluster.value].map(([name, urls]) => ({ name, peerUrls: urls.map(({ text }) => text) }));
  const options = { ...restoreOptions(context), members, isDryRun: flags["dry-run"] };
  const { peerUrls, newTimeline, ...restored } = await backup.withScratch((scratch) =>
    backup.consentToRestore(archive, scratch, options),
  );
  const json = { ...describe(restored, context.warn), peerUrls };
  const secret = flags["secret-file"] && ` --secret-file ${shellWord(flags["secret-file"])}`;
  const withdrawal = `etcdutl backup prune ${shellWord(context.args[0]!)}${secret} --remove-timeline ${newTimeline}`;
  const text = `Revision ${json.revision} (about ${json.time}) of timeline ${json.timeline} ${flags["dry-run"] ? "would" : "will"} be restored; later writes are lost
Keys: ${json.keys}, leases: ${json.leases}, new revision: ${json.newRevision}
Each of these members restores it once, if it runs without data within an hour: ${peerUrls.join(", ")}
${flags["dry-run"] ? "No consent was given (--dry-run)" : `To withdraw the consent, run "${withdrawal}"`}\n`;
  return { json, text };
}

function restoreOptions({ options, flags, given }: Context<typeof POINT_FLAGS>) {
  if (given.has("revision") && given.has("time"))
    throw new CommandError(EXIT_BAD_ARGUMENTS, "--revision and --time are mutually exclusive");
  let target: Target | undefined;
  if (given.has("revision")) target = { by: "revision", value: flags.revision };
  if (given.has("time")) target = { by: "timeMs", value: parseTime("time", flags.time) };
  const fromSnapshot = given.has("from-snapshot") ? flags["from-snapshot"] : undefined;
  return { ...options, target, fromSnapshot, bump: flags["bump-revision"] };
}

function describe(restored: Restored, warn: (message: string) => void) {
  const { timeline, revision, newRevision, keys, leases, authRevision, hasCorruptAlarm, checkFailure } =
    restored;
  if (authRevision > 1) warn("passwords and permissions are restored too; repeat later changes");
  if (checkFailure !== undefined) warn(`the last check of this timeline failed: ${checkFailure}`);
  if (hasCorruptAlarm)
    warn(
      'a CORRUPT alarm is restored too, so the cluster will reject writes until you run "etcdctl alarm disarm"',
    );
  const time = timeText(restored.timeMs);
  return { timeline, revision, time, newRevision, keys, leases, authRevision, hasCorruptAlarm };
}

/** Quotes a text, and keeps its control and formatting characters from the terminal. */
function printable(text: string): string {
  return JSON.stringify(text).replace(
    /\p{C}/gu,
    (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`,
  );
}

/** Returns Unix milliseconds. A time without a zone is rejected, because it is ambiguous. */
function parseTime(flag: string, text: string): number {
  const age = parseDuration(text);
  if (age.ok && age.value >= 0) return Date.now() - age.value / MILLISECOND;
  const timeMs = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs)) throw new CommandError(EXIT_BAD_ARGUMENTS, `--${flag} must be ${TIME_FORMS}`);
  return timeMs;
}

function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
