/** Checks the crash images of each load, and prints the results. A fault sets the exit code. */

import { type CrashImageOptions, runCrashImages } from "./run-crash-images.ts";

/** Continues with new seeds until the minutes are over. Without `minutes`, it runs one seed. */
export function searchImages(
  options: Omit<CrashImageOptions, "continues">,
  minutes: number | undefined,
): void {
  const startedAtMs = performance.now();
  const elapsedMinutes = () => (performance.now() - startedAtMs) / 60_000;
  const continues = () => minutes === undefined || elapsedMinutes() < minutes;
  let [images, points, faults] = [0, 0, 0];
  let { seed } = options;
  do {
    for (const load of options.loads) {
      const result = runCrashImages({ ...options, loads: [load], seed, continues });
      images += result.images;
      points += result.points;
      faults += result.faults.length;
      if (result.images > 0) console.log(`seed ${seed}, ${load.name}: ${result.images} images`);
      for (const { point, loss, texts } of result.faults)
        console.log(`  at change ${point}, ${loss}: ${texts.slice(0, 3).join("; ")}`);
    }
    seed++;
  } while (minutes !== undefined && continues() && faults === 0);
  const rate = Math.round(images / elapsedMinutes());
  console.log(`${images} images at ${points} points, ${rate} a minute, ${faults} with faults`);
  process.exitCode = faults > 0 ? 1 : 0;
}
