/** Damages the disk of a stopped member, so that its database and its WAL can fail together. */

import type { Random } from "@etcd-ts/base";
import { findDamage, Repair } from "@etcd-ts/recovery";
import { PAGE_BYTES_DEFAULT, WalError } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { DIRECTORY, WAL_OPTIONS } from "../simulated-storage.ts";
import { damageOne } from "./damage.ts";

const SECTOR_BYTES = 512;

/** `earlier` are former contents of the file, and the last one is the present. */
export function damageDatabase(disk: FaultyDisk, random: Random, earlier: readonly Uint8Array[]): void {
  const bytes = Buffer.from(earlier.at(-1)!);
  const kind = random.below(4);
  // The first hides the consistent index, and the second leaves it readable.
  if (kind === 0) return disk.writeFile(DIRECTORY.database, bytes.fill(0, 0, 2 * PAGE_BYTES_DEFAULT));
  if (kind === 1 && bytes.includes("value of"))
    return disk.writeFile(
      DIRECTORY.database,
      Buffer.from(bytes.toString("latin1").replaceAll("value of", "value 0f"), "latin1"),
    );
  // Only the file is damaged, and the disk's own faults do not apply to that.
  const scratch = disk.fork({ capacityBytes: Number.POSITIVE_INFINITY });
  scratch.writeFile("/scratch/db", earlier.at(-1)!);
  damageOne(scratch, "/scratch/db", random, earlier);
  disk.writeFile(
    DIRECTORY.database,
    scratch.exists("/scratch/db") ? scratch.readFile("/scratch/db") : new Uint8Array(),
  );
}

/**
 * Zeroes synced sectors of the last segment: one in its middle, or all from there on. Returns a
 * function that undoes it.
 *
 * A lost end can leave no trace, and upstream would then start without it too. Such damage is left
 * out, and undefined is returned: if the database looks intact, or if no other voter is a witness.
 */
export function damageWal(
  disk: FaultyDisk,
  random: Random,
  hasOtherVoters: boolean,
): (() => void) | undefined {
  const path = `${DIRECTORY.wal}/${disk.list(DIRECTORY.wal).findLast((name) => name.endsWith(".wal"))}`;
  const intact = disk.readFile(path);
  const sectors = Math.ceil((intact.findLastIndex((byte) => byte !== 0) + 1) / SECTOR_BYTES);
  if (sectors < 3) return undefined;
  const isEnd = random.below(2) === 0;
  const start = SECTOR_BYTES * (sectors - 1 - random.below(Math.min(sectors - 1, isEnd ? 4 : sectors)));
  const damaged = intact.slice().fill(0, start, isEnd ? intact.length : start + SECTOR_BYTES);
  const trial = disk.fork();
  trial.writeFile(path, damaged);
  if (leavesNoTrace(trial, hasOtherVoters)) return undefined;
  disk.writeFile(path, damaged);
  return () => disk.writeFile(path, intact);
}

function leavesNoTrace(disk: FaultyDisk, hasOtherVoters: boolean): boolean {
  try {
    const repair = Repair.open(disk, DIRECTORY, WAL_OPTIONS)!;
    const { databaseIndex, hasBytesAfterEnd } = repair.evidence;
    return (
      damageIn(repair) === undefined || (!hasOtherVoters && databaseIndex !== undefined && !hasBytesAfterEnd)
    );
  } catch (error) {
    if (error instanceof WalError) return false;
    throw error;
  }
}

export function damageIn(repair: Repair): string | undefined {
  const search = findDamage(repair);
  let found = search.next();
  while (!found.done) found = search.next();
  return found.value;
}
