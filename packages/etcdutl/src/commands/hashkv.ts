/**
 * `hashkv FILE`: prints the hash of the keys at a revision, as a server with this file would. The
 * file is not changed.
 */

import {
  type Column,
  CommandError,
  command,
  EXIT_ERROR,
  type Invocation,
  resultText,
  writeOutOf,
} from "@etcd-ts/command-line";
import { type HashOutcome, RevisionHash } from "@etcd-ts/mvcc";
import { DatabaseFile } from "../file/database-file.ts";
import { compactRevision, lastRevision, liveRevisions, revisionOf } from "../file/key-revisions.ts";
import { GLOBAL_FLAGS, type GlobalFlags } from "./global-flags.ts";

export const hashKvCommand = command({
  name: "hashkv",
  use: "hashkv <filename> [flags]",
  text: "Prints the KV history hash of a given file",
  flags: {
    rev: ["int", 0, "maximum revision to hash (default: latest revision)"],
  },
  validateArgs: (args) => (args.length === 1 ? undefined : `accepts 1 arg(s), received ${args.length}`),
  inherits: GLOBAL_FLAGS,
  run: printHash,
});

function printHash({ args, flags }: Invocation<GlobalFlags & { readonly rev: number }>): void {
  const form = writeOutOf(flags["write-out"]);
  const database = DatabaseFile.open(args[0]!, flags.timeout);
  const columns = hashColumns(hashKv(database, flags.rev));
  database.close();
  process.stdout.write(resultText(form, columns));
}

function hashKv(database: DatabaseFile, requested: number): HashOutcome {
  const compacted = compactRevision(database);
  const current = Math.max(1, lastRevision(database), compacted);
  const revision = requested === 0 ? current : requested;
  if (revision > current) throw new CommandError(EXIT_ERROR, "mvcc: required revision is a future revision");
  if (revision > 0 && revision < compacted)
    throw new CommandError(EXIT_ERROR, "mvcc: required revision has been compacted");
  const kept = keptRevisions(database, revision, compacted);
  const hash = new RevisionHash(compacted);
  database.forEach("key", (cursor) => {
    const { main, sub, tombstone } = revisionOf(database, cursor.keyCopy());
    if (main > revision) return;
    const isKept = hash.needsKeepCheck(main) && kept.has(`${main}.${sub}`);
    hash.add(main, sub, tombstone, isKept, cursor.node, cursor.keyEnd, cursor.valueEnd);
  });
  return { hash: hash.value, hashRevision: revision, compactRevision: compacted, currentRevision: current };
}

/** Returns the revisions that a compaction at `revision` would keep, each as `main.sub`. */
function keptRevisions(database: DatabaseFile, revision: number, compacted: number): Set<string> {
  if (compacted < 0) return new Set();
  const live = liveRevisions(database, revision);
  // Without live keys, upstream hashes every record that the finished compaction leaves.
  const kept = live.size > 0 ? live : liveRevisions(database, compacted);
  return new Set(Array.from(kept.values(), ({ main, sub }) => `${main}.${sub}`));
}

function hashColumns(outcome: HashOutcome): Column[] {
  const column = (header: string, field: string, jsonName: string, value: number) => ({
    header,
    field,
    jsonName,
    value,
    cell: `${value}`,
  });
  return [
    column("HASH", "Hash", "hash", outcome.hash),
    column("HASH REVISION", "Hash revision", "hashRevision", outcome.hashRevision),
    column("COMPACT REVISION", "Compact revision", "compactRevision", outcome.compactRevision),
  ];
}
