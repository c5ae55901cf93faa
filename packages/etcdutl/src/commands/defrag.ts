/** `defrag --data-dir DIR`: rewrites the database of a stopped member without free pages. */

import { errorMessage, formatDuration, HERE, humanBytes } from "@etcd-ts/base";
import { CommandError, command, EXIT_ERROR } from "@etcd-ts/command-line";
import { log } from "@etcd-ts/logging";
import { type Committer, type Database, dataDirectory, RealDisk } from "@etcd-ts/storage";
import { mustExist } from "../file/database-file.ts";
import { openForWriting } from "../file/locks.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";

const NANOSECONDS_PER_MS = 1e6;

export const defragCommand = command({
  name: "defrag",
  text: "Defragments the storage of the etcd",
  flags: {
    "data-dir": [
      "string",
      "",
      "Required. Defragments a data directory not in use by etcd.",
      { required: true },
    ],
  },
  inherits: GLOBAL_FLAGS,
  run: ({ flags }) => {
    const directory = flags["data-dir"];
    try {
      defragment(dataDirectory(directory).database, flags.timeout);
    } catch (error) {
      if (error instanceof CommandError) throw error;
      const reason = errorMessage(error);
      throw new CommandError(EXIT_ERROR, `Failed to defragment etcd data[${directory}] (${reason})`);
    }
  },
});

function defragment(path: string, timeout: number): void {
  mustExist(new RealDisk(), path);
  const committer = openForWriting(path, timeout);
  while (committer.work());
  const before = sizes(committer.database);
  log.info(HERE, "defragmenting", { path, ...sizeFields(before) });
  const startMs = performance.now();
  const failure = runToEnd(committer);
  if (failure === undefined) logEnd(path, before, sizes(committer.database), performance.now() - startMs);
  committer.close();
  if (failure !== undefined) throw new Error(failure);
}

function runToEnd(committer: Committer): string | undefined {
  committer.defragment();
  for (;;) {
    const end = committer.takeDefragmentationEnd();
    if (end !== undefined) return "failure" in end ? end.failure : undefined;
    committer.work();
  }
}

interface Sizes {
  readonly size: number;
  readonly inUse: number;
}

function sizes({ size, sizeInUse }: Database): Sizes {
  return { size, inUse: sizeInUse };
}

function sizeFields({ size, inUse }: Sizes): Readonly<Record<string, number | string>> {
  return {
    "current-db-size-bytes": size,
    "current-db-size": humanBytes(size),
    "current-db-size-in-use-bytes": inUse,
    "current-db-size-in-use": humanBytes(inUse),
  };
}

function logEnd(path: string, before: Sizes, after: Sizes, tookMs: number): void {
  log.info(HERE, "finished defragmenting directory", {
    path,
    "current-db-size-bytes-diff": after.size - before.size,
    "current-db-size-bytes": after.size,
    "current-db-size": humanBytes(after.size),
    "current-db-size-in-use-bytes-diff": after.inUse - before.inUse,
    "current-db-size-in-use-bytes": after.inUse,
    "current-db-size-in-use": humanBytes(after.inUse),
    took: formatDuration(Math.round(tookMs * NANOSECONDS_PER_MS)),
  });
}
