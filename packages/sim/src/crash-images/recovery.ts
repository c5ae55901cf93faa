/**
 * Lets the power fail again, or the process be killed, while a member starts after the first
 * failure.
 */

import type { Random } from "@etcd-ts/base";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { PowerCut } from "../power-cut.ts";
import { Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { runUntil } from "./recording.ts";

/** A start makes about this many changes to the disk. */
const CHANGES_MAX = 60;

export function failDuringStart(disk: FaultyDisk, random: Random): void {
  let left = random.below(CHANGES_MAX);
  disk.intercept = () => {
    if (left-- <= 0) throw new PowerCut();
    return undefined;
  };
  const scheduler = new Scheduler();
  const member = new SimulatedMember(scheduler, disk, random, undefined);
  try {
    member.boot();
    runUntil(scheduler, () => member.member!.isPublished);
  } catch (error) {
    if (!(error instanceof PowerCut)) throw error;
  }
  disk.intercept = undefined;
  if (random.below(3) === 0) disk.kill();
  else disk.crash(random);
}
