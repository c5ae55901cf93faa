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
import { ReaderWork, type RecordHashOptions } from "@etcd-ts/storage";
import { DatabaseFile } from "../file/database-file.ts";
import { compactRevision, keptRevisions, lastRevision, liveRevisions } from "../file/key-revisions.ts";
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
  const options = hashOptions(database, flags.rev);
  const hash = hashOf(database, options);
  database.close();
  process.stdout.write(resultText(form, hashColumns(hash, options)));
}

function hashOptions(database: DatabaseFile, requested: number): RecordHashOptions {
  const compacted = compactRevision(database);
  const current = Math.max(1, lastRevision(database), compacted);
  const revision = requested === 0 ? current : requested;
  if (revision > current) throw new CommandError(EXIT_ERROR, "mvcc: required revision is a future revision");
  if (revision > 0 && revision < compacted)
    throw new CommandError(EXIT_ERROR, "mvcc: required revision has been compacted");
  if (compacted < 0) return { revision, compactRevision: compacted, kept: keptRevisions([]) };
  const live = liveRevisions(database, revision);
  // Without live keys, upstream hashes every record that the finished compaction leaves.
  const kept = live.size > 0 ? live : liveRevisions(database, compacted);
  return { revision, compactRevision: compacted, kept: keptRevisions(kept.values()) };
}

function hashOf({ disk, path, meta }: DatabaseFile, options: RecordHashOptions): number {
  let hash = 0;
  const work = new ReaderWork(disk, path, meta.pageBytes, (reply) => {
    if (reply.kind === "hashed") hash = reply.hash;
  });
  work.handle({ kind: "hash-records", job: 1, root: { ...meta, file: 1 }, options });
  while (work.work());
  work.close();
  return hash;
}

function hashColumns(hash: number, options: RecordHashOptions): Column[] {
  const column = (header: string, field: string, jsonName: string, value: number) => ({
    header,
    field,
    jsonName,
    value,
    cell: `${value}`,
  });
  return [
    column("HASH", "Hash", "hash", hash),
    column("HASH REVISION", "Hash revision", "hashRevision", options.revision),
    column("COMPACT REVISION", "Compact revision", "compactRevision", options.compactRevision),
  ];
}
