/** `undo [KEY]`: shows a plan of `@etcd-ts/ops/undo`, and applies it after a confirmation. */

import { errorText, RequestError, rawApi } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  EXIT_BAD_FEATURE,
  EXIT_ERROR,
  Progress,
  type ValuesOf,
} from "@etcd-ts/command-line";
import {
  applyUndo,
  type Cluster,
  EVERYTHING,
  kubernetesRisks,
  planUndo,
  revisionsName,
  type UndoChange,
  type UndoPlan,
} from "@etcd-ts/ops/undo";
import { nextLine } from "../input/lines.ts";
import { quoted } from "../output/text.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments, keyRange } from "./arguments.ts";
import { openSource } from "./undo-source.ts";

const FLAGS = {
  revision: ["uint", 0, "revert the changes of this revision"],
  "last-revision": ["uint", 0, "with --revision, also revert the following revisions up to this one"],
  "to-revision": ["uint", 0, "bring back the keys that existed at this revision"],
  prefix: ["bool", false, "select the keys with this prefix"],
  overwrite: ["bool", false, "also revert later changes, and with --to-revision delete newer keys"],
  "from-snapshot": ["string", "", "read the old keys from this snapshot file"],
  "from-backup": ["string", "", "read the old keys from the continuous backup at this URL"],
  timeline: ["string", "", "timeline of the backup (required if several match)"],
  "secret-file": ["string", "", "file with the secret that authenticates the backup"],
  "identity-file": ["string", "", "file with the age private keys of an encrypted backup"],
  "dry-run": ["bool", false, "print the plan and change nothing"],
  yes: ["bool", false, "apply the plan without asking"],
  "show-all": ["bool", false, "list all keys instead of the first ten of each kind"],
} as const;

type Flags = ValuesOf<typeof FLAGS>;

const KEYS_SHOWN = 10;
const KINDS = {
  create: "Create",
  update: "Revert",
  delete: "Delete",
  changed: "Skip, changed later",
  leaseGone: "Skip, lease is gone",
  tooLarge: "Skip, too large for a transaction",
};
const INCOMPLETE =
  "Warning: a part of the history cannot be read. A key that was created and deleted again in it returns too.\n";
const ADVICE: Partial<Record<NonNullable<RequestError["errorName"]>, string>> = {
  compacted: "Read the old keys with --from-backup or --from-snapshot.",
  noSpace:
    'A NOSPACE alarm blocks writes. A compaction discards the old keys, so run "etcdctl snapshot save" before you free space and run "etcdctl alarm disarm". Then repeat this command with --from-snapshot.',
  corrupt: 'A CORRUPT alarm blocks writes. Run "etcdctl doctor", and repair the cluster first.',
  permissionDenied:
    "The user must be able to read and write the selected keys, and to write the other keys of their leases.",
};

export const undoCommand: Command = command({
  name: "undo",
  use: "undo [options] [key] [flags]",
  text: "Reverts a revision, or a key or prefix to a revision",
  more: "Prints its plan first. Keys that were changed later are skipped, unless --overwrite is set.",
  group: "Key-value commands",
  isOwn: true,
  flags: FLAGS,
  run: action(async (session, args) => {
    validate(session, args);
    const cluster = { raw: rawApi(await session.client()), options: { timeoutMs: session.timeoutMs } };
    try {
      await confirmAndApply(cluster, await makePlan(cluster, session.flags, args), session.flags);
    } catch (error) {
      if (error instanceof CommandError) throw error;
      const advice = error instanceof RequestError && error.errorName && ADVICE[error.errorName];
      throw new CommandError(EXIT_ERROR, `${errorText(error)}${advice ? `\n${advice}` : ""}`);
    }
  }),
});

function validate({ flags, format }: Session<Flags>, args: readonly string[]): void {
  const { revision, "to-revision": to, "from-snapshot": snapshot, "from-backup": backup } = flags;
  if (format !== "simple")
    throw new CommandError(EXIT_BAD_FEATURE, `${format} not supported as output format`);
  if (revision ? to : !to && !snapshot) throw badArguments("undo needs either --revision or --to-revision");
  if (revision === 1) throw badArguments("revision 1 is the empty cluster, and has no changes");
  const last = flags["last-revision"];
  if (last && (!revision || last < revision))
    throw badArguments("--last-revision needs a --revision that is not greater");
  if (last && (snapshot || backup))
    throw badArguments("--last-revision cannot be combined with --from-snapshot or --from-backup");
  if (args.length > 1 || (args.length === 0 && (!revision || flags.prefix)))
    throw badArguments('undo needs one key or prefix; --prefix "" selects all keys');
  if (snapshot && backup) throw badArguments("--from-snapshot and --from-backup are mutually exclusive");
  if (!backup && (flags.timeline || flags["secret-file"] || flags["identity-file"]))
    throw badArguments("--timeline, --secret-file and --identity-file need --from-backup");
}

async function makePlan(cluster: Cluster, flags: Flags, args: readonly string[]): Promise<UndoPlan> {
  const { "from-snapshot": snapshot, "from-backup": backup, "identity-file": identityFile, timeline } = flags;
  const range = args.length > 0 ? keyRange(args, { prefix: flags.prefix, fromKey: false }) : EVERYTHING;
  const last = flags["last-revision"] || flags.revision || undefined;
  const revision = last ? flags.revision - 1 : flags["to-revision"];
  const location = { snapshot, backup, timeline, secretFile: flags["secret-file"], identityFile, revision };
  const reading = new AbortController();
  try {
    const source =
      snapshot || backup ? await openSource(cluster, range, location, reading.signal) : undefined;
    const base = source?.revision ?? revision;
    const plan = await planUndo(cluster, { range, base, last, overwrites: flags.overwrite, source });
    process.stdout.write(
      `Plan to ${last ? `undo ${revisionsName(base + 1, last)}` : `return to revision ${base}`}:\n`,
    );
    return plan;
  } finally {
    reading.abort();
  }
}

async function confirmAndApply(cluster: Cluster, plan: UndoPlan, flags: Flags): Promise<void> {
  const say = (text: string) => void process.stdout.write(text);
  const { changes, isHistoryComplete } = plan;
  const pending = changes.filter(({ state }) => state === "pending");
  say(listing(changes, flags));
  if (pending.length === 0) return say("Nothing to do.\n");
  const warns = !isHistoryComplete && pending.some(({ modRevision }) => modRevision === 0);
  if (warns) say(INCOMPLETE);
  say(kubernetesWarnings(pending, flags));
  if (flags["dry-run"]) return;
  if (!flags.yes) {
    if (!process.stdin.isTTY) throw badArguments("nothing was changed; pass --yes to apply the plan");
    process.stderr.write("Apply this plan? [y/N] ");
    const answer = await nextLine();
    if (!/^y(es)?$/i.test(answer?.trim() ?? "")) throw new CommandError(EXIT_ERROR, "nothing was changed");
  }
  const progress = new Progress("Writing");
  try {
    await applyUndo(cluster, plan, (count) => progress.show(count, changes.length));
  } catch (error) {
    process.stderr.write("The undo was interrupted. It is safe to repeat the command.\n");
    throw error;
  } finally {
    progress.end();
    const skipped = pending.filter(({ state }) => state !== "pending" && state !== "done");
    if (skipped.length > 0) say(`Since the plan:\n${listing(skipped, flags)}`);
    if (isHistoryComplete && !plan.isHistoryComplete) say(INCOMPLETE);
    say(
      `Reverted ${pending.filter(({ state }) => state === "done").length} of ${keyCount(changes.length)}.\n`,
    );
  }
  const tooLarge = pending.filter(({ state }) => state === "tooLarge").length;
  if (tooLarge > 0)
    throw new Error(`${keyCount(tooLarge)} could not be written; raise --max-request-bytes on the members`);
}

function listing(changes: readonly UndoChange[], flags: Flags): string {
  const kindOf = ({ state, old, modRevision }: UndoChange) =>
    state !== "pending" ? state : !old ? "delete" : modRevision === 0 ? "create" : "update";
  const groups = Object.entries(KINDS).map(([kind, title]) =>
    group(
      `  ${title}`,
      changes.filter((change) => kindOf(change) === kind),
      flags,
    ),
  );
  return groups.join("");
}

function kubernetesWarnings(changes: readonly UndoChange[], flags: Flags): string {
  const { terminating, unknown } = kubernetesRisks(changes);
  if (terminating.length + unknown.length === 0) return "";
  const first = terminating.reduce((min, { oldRevision }) => Math.min(min, oldRevision!), Infinity);
  return (
    group("Warning: Kubernetes objects with a deletionTimestamp", terminating, flags) +
    group(
      "Warning: encrypted or unreadable Kubernetes objects, which may have a deletionTimestamp",
      unknown,
      flags,
    ) +
    "Kubernetes deletes such an object again, with everything that it contains or owns.\n" +
    (terminating.length > 0
      ? `Return to a revision before the deletion began: try --to-revision ${first - 1} --dry-run with these keys.\n`
      : "Make sure that these versions are from before the deletion began.\n")
  );
}

/** Empty if there are no changes. */
function group(title: string, all: readonly UndoChange[], flags: Flags): string {
  if (all.length === 0) return "";
  const shown = flags["show-all"] ? all : all.slice(0, KEYS_SHOWN);
  const lines = [
    `${title}: ${keyCount(all.length)}`,
    ...shown.map(
      ({ key, old }) => `    ${quoted(key)}${old?.lease ? ` (lease ${old.lease.toString(16)})` : ""}`,
    ),
    ...(shown.length < all.length ? [`    and ${all.length - shown.length} more; see --show-all`] : []),
  ];
  return lines.map((line) => `${line}\n`).join("");
}

const keyCount = (count: number) => (count === 1 ? "1 key" : `${count} keys`);
