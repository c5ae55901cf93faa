/** `backup`: the commands for the archive of `etcd --backup-url`. */

import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { basename } from "node:path";
import type { Change, Target } from "@etcd-ts/backup";
import { humanBytes, MILLISECOND, MINUTE, parseDuration, utf8Bytes, utf8String } from "@etcd-ts/base";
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
import { GLOBAL_FLAGS, type GlobalFlags } from "./global-flags.ts";
import { connectTo, liveCluster } from "./live-cluster.ts";

const TIME_FORMS = "a time such as 2030-01-31T12:00:00Z, or an age such as 10m";
const BUMP = 1_000_000_000;
/** Permanent. 1 means that the check itself failed. */
const CHECK_EXIT_CODES = { ok: 0, "too-old": 2, "not-restorable": 3 };

const READ_FLAGS = {
  timeline: ["string", "", 'Timeline to read, or "latest" (default: the current one)'],
  "identity-file": ["string", "", "File with the age private keys of an encrypted backup"],
} as const;

const CHANGES_FLAGS = {
  ...READ_FLAGS,
  prefix: ["string", "", "Only keys with this prefix"],
  deletes: ["bool", false, "Only revisions that deleted keys"],
  since: ["string", "", `Only changes after ${TIME_FORMS}`],
  limit: ["uint", 50, "Number of most recent revisions to show"],
} as const;

const RESTORE_FLAGS = {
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

const VERIFY_FLAGS = {
  ...READ_FLAGS,
  record: [
    "bool",
    false,
    "Record the outcome in the backup, for the members' metrics; a failure suspends retention",
  ],
} as const;

const CHECK_FLAGS = {
  "identity-file": READ_FLAGS["identity-file"],
  "max-age": ["duration", MINUTE, "Fail if a restore could lose a write that is older than this"],
  endpoints: ["string", "", "Client URLs of the cluster, separated by commas, to compare the backup with"],
  cacert: ["string", "", "Verify the endpoints with this CA bundle"],
  cert: ["string", "", "Client certificate for the endpoints"],
  key: ["string", "", "Private key of --cert"],
  user: ["string", "", "username:password of a user with the root role (default: $ETCDCTL_USER)"],
} as const;

const SNAPSHOT_FLAGS = { wait: ["duration", 10 * MINUTE, "How long to wait for the snapshot"] } as const;

const PRUNE_FLAGS = {
  retention: ["duration", 0, "Keep what a restore to any time within this period needs"],
  "keep-daily": ["uint", 0, "Also keep the last snapshot of this many days"],
  "keep-weekly": ["uint", 0, "Also keep the last snapshot of this many weeks"],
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
    subcommand("list <url>", "Lists the revisions and times that can be restored", list, {}),
    subcommand("prune <url>", "Removes expired files and old timelines", prune, PRUNE_FLAGS),
    subcommand(
      "restore <url> <filename>",
      "Writes a snapshot of the latest or an earlier state",
      restore,
      RESTORE_FLAGS,
    ),
    subcommand("snapshot <url>", "Has the cluster add a snapshot to its backup", snapshot, SNAPSHOT_FLAGS),
    subcommand(
      "verify <url>",
      "Replays a backup and compares it with the recorded state",
      verify,
      VERIFY_FLAGS,
    ),
  ],
});

type Context<T extends FlagTable> = Invocation<ValuesOf<T>> & Awaited<ReturnType<typeof openArchive>>;

interface Output {
  readonly json: unknown;
  readonly text: string;
  /** Thrown after the output is printed. */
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
  const flags = { ...defaultsOf(READ_FLAGS), ...given }; // `list` does not have them
  const backup = await import("@etcd-ts/backup");
  const identities = flags["identity-file"]
    ? backup.identitiesIn(readFileSync(flags["identity-file"], "utf8"))
    : [];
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
  return { backup, archive: await backup.Archive.open(url, { identities }), options, warn };
}

async function list({ backup, archive }: Context<Record<never, never>>): Promise<Output> {
  const pointOf = (file: { revision: number; timeMs: number }) => ({
    revision: file.revision,
    time: timeText(file.timeMs),
  });
  const json = (await archive.catalogs()).flatMap((catalog) =>
    backup.chainsOf(catalog).map(({ snapshots, segments, end }) => ({
      timeline: catalog.timeline,
      clusterId: catalog.origin?.clusterId ?? null,
      member: catalog.origin?.name ?? null,
      parent: catalog.origin?.parent ?? null,
      from: snapshots[0] ? pointOf(snapshots[0]) : null,
      to: pointOf(end),
      snapshots: snapshots.length,
      snapshotFiles: snapshots.map(({ path }) => basename(path)),
      segments: segments.length,
      bytes: backup.totalBytes([...snapshots, ...segments]),
    })),
  );
  const lines = json.flatMap(({ timeline, clusterId, member, parent, from, to, bytes, snapshotFiles }, i) => [
    timeline === json[i - 1]?.timeline
      ? "  gap"
      : `Timeline ${timeline}${clusterId ? ` of cluster ${clusterId}, started by ${member}` : ""}${parent ? `, from ${parent.timeline} at index ${parent.index}` : ""}`,
    from ? `  from revision ${from.revision} at ${from.time}` : "  no snapshot: not restorable",
    `  to   revision ${to.revision} at ${to.time} (${humanBytes(bytes)})`,
    ...snapshotFiles.map((name) => `  snapshot ${name}`),
  ]);
  return { json, text: `${lines.join("\n")}\n` };
}

async function verify({ backup, archive, options, flags }: Context<typeof VERIFY_FLAGS>): Promise<Output> {
  const { timeMs, ...result } = await backup.verify(archive, { ...options, records: flags.record });
  const json = { ...result, time: timeText(timeMs) };
  const ranges = json.ranges.map(({ from, to }) => `${from} to ${to}`).join(", and after a gap ");
  return { json, text: `Verified timeline ${json.timeline}: revisions ${ranges}, until ${json.time}\n` };
}

async function check({ backup, archive, options, flags }: Context<typeof CHECK_FLAGS>): Promise<Output> {
  const ageMsMax = flags["max-age"] / MILLISECOND;
  if (ageMsMax <= 0) throw new CommandError(EXIT_BAD_ARGUMENTS, "--max-age must be positive");
  const unused = !flags.endpoints && (["cacert", "cert", "key", "user"] as const).find((name) => flags[name]);
  if (unused) throw new CommandError(EXIT_BAD_ARGUMENTS, `--${unused} requires --endpoints`);
  const etcd = flags.endpoints ? await connectTo(flags.endpoints.split(","), flags) : undefined;
  const json = await backup
    .check(archive, { ...options, ageMsMax, cluster: etcd && liveCluster(etcd) })
    .finally(() => etcd?.close());
  if (json.status !== "ok") {
    const message = `${json.status.replace("-", " ")}: ${json.problem}`;
    return { json, text: "", failure: new CommandError(CHECK_EXIT_CODES[json.status], message) };
  }
  const text = `Restorable: revision ${json.revision} of timeline ${json.timeline}, at most ${json.ageSeconds} s old
Compared with the cluster: ${json.compared!.join(", ") || "nothing (see --endpoints)"}\n`;
  return { json, text };
}

async function snapshot({ backup, archive, flags }: Context<typeof SNAPSHOT_FLAGS>): Promise<Output> {
  const { timeline, snapshot } = await backup.requestSnapshot(archive, flags.wait / MILLISECOND);
  const json = { timeline, revision: snapshot.revision, file: basename(snapshot.path) };
  return { json, text: `Archived a snapshot of revision ${json.revision} in timeline ${timeline}\n` };
}

async function prune({ backup, archive, flags }: Context<typeof PRUNE_FLAGS>): Promise<Output> {
  const {
    retention,
    "keep-daily": keepDaily,
    "keep-weekly": keepWeekly,
    "remove-timeline": timeline,
  } = flags;
  if (timeline ? retention || keepDaily || keepWeekly : retention <= 0)
    throw new CommandError(
      EXIT_BAD_ARGUMENTS,
      "pass either a positive --retention, or only --remove-timeline",
    );
  const sinceMs = Date.now() - retention / MILLISECOND;
  const paths = timeline
    ? await backup.timelinePaths(archive, timeline)
    : await backup.prunablePaths(archive, { sinceMs, keepDaily, keepWeekly });
  if (!flags["dry-run"]) await archive.store.remove(paths);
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
  const recent: Change[] = [];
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
  // Quoting keeps the control characters of keys and names from the terminal.
  const lines = json.map(({ revision, time, request, user, puts, deletes, firstKey }) => {
    const counts = [deletes && `${deletes} deleted`, puts && `${puts} put`].filter(Boolean).join(", ");
    return `${revision} ${time} ${request}${user && ` by ${JSON.stringify(user)}`}: ${counts}, first ${JSON.stringify(firstKey)}\n`;
  });
  return { json, text: lines.join("") };
}

async function restore({
  backup,
  archive,
  options,
  args,
  flags,
  given,
  warn,
}: Context<typeof RESTORE_FLAGS>): Promise<Output> {
  if (given.has("revision") && given.has("time"))
    throw new CommandError(EXIT_BAD_ARGUMENTS, "--revision and --time are mutually exclusive");
  let target: Target | undefined;
  if (given.has("revision")) target = { by: "revision", value: flags.revision };
  if (given.has("time")) target = { by: "timeMs", value: parseTime("time", flags.time) };
  const {
    timeMs,
    index: _,
    ...result
  } = await backup.restore(archive, args[1]!, {
    ...options,
    target,
    fromSnapshot: given.has("from-snapshot") ? flags["from-snapshot"] : undefined,
    bump: flags["bump-revision"],
  });
  const json = { ...result, time: timeText(timeMs) };
  if (json.authRevision > 1) warn("passwords and permissions are restored too; repeat later changes");
  if (json.hasCorruptAlarm)
    warn(
      'a CORRUPT alarm is restored too, so the cluster will reject writes; check the data with "backup verify", and then run "etcdctl alarm disarm"',
    );
  const text = `Restored revision ${json.revision} (about ${json.time}) to ${args[1]}
Keys: ${json.keys}, leases: ${json.leases}, revision of the snapshot: ${json.newRevision}\n`;
  return { json, text };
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
