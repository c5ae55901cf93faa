/**
 * Creates and checks images for the points of recordings, until the time is over or all points are
 * done.
 */

import { errorMessage, type Random, SeededRandom } from "@etcd-ts/base";
import type { DiskOperation, FaultyDisk } from "@etcd-ts/storage/testing";
import type { PlantedBug } from "../planted-bugs.ts";
import { PowerCut, Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { ImageBuilder, type Loss } from "./image.ts";
import { checkImage } from "./image-check.ts";
import type { Load } from "./loads.ts";
import { type Recording, record, runUntil } from "./recording.ts";

export interface CrashImageOptions {
  readonly loads: readonly Load[];
  readonly seed: number;
  /** Only every Nth point of a recording is used. 1: all points. */
  readonly stride: number;
  /** Only a part of those points is used, so that several processes can share them. */
  readonly part?: { readonly index: number; readonly of: number };
  /** Number of random subsets at each point, in addition to the fixed kinds of losses. */
  readonly subsets: number;
  /** How often the start from a random subset can fail before one succeeds. */
  readonly recoveryFailures?: number;
  readonly bug?: PlantedBug;
  /** Ends after this many images with faults. */
  readonly faultsMax?: number;
  /** Called before each point. Returns whether to continue. */
  readonly continues: () => boolean;
}

export interface Fault {
  readonly load: string;
  readonly seed: number;
  readonly point: number;
  readonly loss: Loss;
  readonly texts: readonly string[];
}

export interface CrashImageResult {
  images: number;
  points: number;
  readonly faults: Fault[];
}

const FIXED_LOSSES: readonly Loss[] = ["kept", "forgotten", "torn", "reordered", "names-lost", "bytes-lost"];
/** More faults would only repeat the same. */
const FAULTS_MAX = 20;

export function runCrashImages(options: CrashImageOptions): CrashImageResult {
  const result: CrashImageResult = { images: 0, points: 0, faults: [] };
  for (const load of options.loads) {
    if (!options.continues() || result.faults.length >= (options.faultsMax ?? FAULTS_MAX)) break;
    checkRecording(record(load, options.seed, options.bug), options, result);
  }
  return result;
}

export function checkRecording(
  recording: Recording,
  options: Omit<CrashImageOptions, "loads">,
  result: CrashImageResult,
): void {
  for (const { point, text } of recording.faults)
    result.faults.push({ load: recording.load.name, seed: options.seed, point, loss: "kept", texts: [text] });
  const builder = new ImageBuilder(recording);
  for (const point of pointsOf(recording.operations, options)) {
    if (!options.continues() || result.faults.length >= (options.faultsMax ?? FAULTS_MAX)) return;
    builder.advanceTo(point);
    result.points++;
    for (const loss of lossesAt(point, options)) checkOne(recording, builder, loss, options, result);
  }
}

/**
 * Every Nth point. Of the points before a sync, which are the most dangerous, also every Nth one.
 */
function pointsOf(
  operations: readonly DiskOperation[],
  { stride, part = { index: 0, of: 1 } }: Omit<CrashImageOptions, "loads">,
): number[] {
  const points: number[] = [];
  let syncs = 0;
  for (let point = 0; point <= operations.length; point++) {
    const kind = operations[point]?.kind;
    const isBeforeSync = kind === "sync" || kind === "sync-directory";
    if (isBeforeSync) syncs++;
    if (point % stride === 0 || (isBeforeSync && syncs % stride === 0)) points.push(point);
  }
  return points.filter((_, i) => i % part.of === part.index);
}

function lossesAt(
  point: number,
  { seed, subsets }: { readonly seed: number; readonly subsets: number },
): Loss[] {
  const random = Array.from({ length: subsets }, (_, i) => seed * 1_000_003 + point * 101 + i);
  return [...FIXED_LOSSES, ...random];
}

function checkOne(
  recording: Recording,
  builder: ImageBuilder,
  loss: Loss,
  { seed, recoveryFailures = 0 }: Omit<CrashImageOptions, "loads">,
  result: CrashImageResult,
): void {
  const image = builder.image(loss);
  if (image === undefined) return;
  result.images++;
  const point = builder.position;
  const texts = [
    ...(typeof loss === "number" ? failStarts(image, loss, recoveryFailures) : []),
    ...checkImage(image, recording.historyAt(point), recording.load.groupKeys),
  ];
  if (texts.length > 0) result.faults.push({ load: recording.load.name, seed, point, loss, texts });
}

/** Returns the faults of the starts that were interrupted. */
function failStarts(image: FaultyDisk, seed: number, failuresMax: number): string[] {
  const random = new SeededRandom(seed + 1);
  try {
    for (let left = random.below(failuresMax + 1); left > 0; left--) failDuringStart(image, random);
    return [];
  } catch (error) {
    return [`while it started: ${errorMessage(error)}`];
  }
}

/** A start makes about this many changes to the disk. */
const CHANGES_MAX = 60;

/**
 * Lets the power fail again, or the process be killed, while a member starts after the first
 * failure.
 */
function failDuringStart(disk: FaultyDisk, random: Random): void {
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
