/**
 * `snapshot status FILE`: checks the whole file and prints its hash, revision, keys and size
 * (`formats.md`).
 */

import { humanBytes, utf8String } from "@etcd-ts/base";
import {
  type Column,
  CommandError,
  command,
  EXIT_BAD_ARGUMENTS,
  type Invocation,
  resultText,
  writeOutOf,
} from "@etcd-ts/command-line";
import { checkDatabase, hashOfFile } from "@etcd-ts/storage";
import { DatabaseFile } from "../file/database-file.ts";
import { lastRevision, liveRevisions } from "../file/key-revisions.ts";
import { GLOBAL_FLAGS, type GlobalFlags } from "./global-flags.ts";

export const statusCommand = command({
  name: "status",
  use: "status <filename> [flags]",
  text: "Gets backend snapshot status of a given file",
  inherits: GLOBAL_FLAGS,
  run: printStatus,
});

function printStatus({ args, flags }: Invocation<GlobalFlags>): void {
  const [path] = args;
  if (path === undefined || args.length !== 1)
    throw new CommandError(EXIT_BAD_ARGUMENTS, "snapshot status requires exactly one argument");
  const form = writeOutOf(flags["write-out"]);
  const database = DatabaseFile.open(path, flags.timeout);
  const columns = statusOf(database);
  database.close();
  process.stdout.write(resultText(form, columns));
}

function statusOf(database: DatabaseFile): readonly Column[] {
  const { problems } = checkDatabase(database.disk, database.path);
  if (problems.length > 0) {
    const lines = problems.map(({ text }) => text).join("\n");
    throw new Error(`snapshot file integrity check failed. ${problems.length} errors found.\n${lines}`);
  }
  const { file, meta } = database;
  const hash = hashOfFile(file, meta);
  const revision = lastRevision(database);
  const keys = liveRevisions(database, Number.POSITIVE_INFINITY).size;
  const size = meta.highWaterMark * meta.pageBytes;
  const stored = database.get("meta", "storageVersion");
  return statusColumns(hash, revision, keys, size, stored === undefined ? "" : utf8String(stored));
}

function statusColumns(
  hash: number,
  revision: number,
  keys: number,
  size: number,
  version: string,
): Column[] {
  const column = (
    header: string,
    field: string,
    jsonName: string,
    value: string | number,
    cell = `${value}`,
  ) => ({
    header,
    field,
    jsonName,
    value,
    cell,
  });
  return [
    column("HASH", "Hash", "hash", hash, hash.toString(16)),
    column("REVISION", "Revision", "revision", revision),
    column("TOTAL KEYS", "Keys", "totalKey", keys),
    column("TOTAL SIZE", "Size", "totalSize", size, humanBytes(size)),
    column("VERSION", "Version", "version", version),
  ];
}
