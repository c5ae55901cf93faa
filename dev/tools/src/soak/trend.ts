/** Decides whether a resource grows under a constant load. */
import { median } from "../bench/statistics.ts";

export interface Trend {
  /** The medians of the second, third and last quarter. The first is the warm-up. */
  readonly medians: readonly number[];
  readonly verdict: "flat" | "grows" | "unknown";
}

/** A quarter must span several cycles of garbage collection and defragmentation. */
const SAMPLES_PER_QUARTER_MIN = 20;
const GROWTH_MAX = 0.1;

/** A growth of up to `slack`, in the unit of the samples, is noise even if it exceeds a tenth. */
export function trendOf(samples: readonly number[], slack: number): Trend {
  const quarter = Math.floor(samples.length / 4);
  if (quarter < SAMPLES_PER_QUARTER_MIN) return { medians: [], verdict: "unknown" };
  const medians = [1, 2, 3].map((i) => median(samples.slice(i * quarter, (i + 1) * quarter)));
  const growth = medians[2]! - medians[0]!;
  return { medians, verdict: growth > Math.max(slack, GROWTH_MAX * medians[0]!) ? "grows" : "flat" };
}
