/** Decides whether a resource grows under a constant load. */

/** Reduces the samples of a quarter to one figure. */
export type Summarize = (samples: number[]) => number;

export const peak: Summarize = (samples) => Math.max(...samples);

export interface Trend {
  /** The figures of the second, third and last quarter. The first is the warm-up. */
  readonly quarters: readonly number[];
  readonly verdict: "flat" | "grows" | "unknown";
}

/** A quarter must span several cycles of garbage collection and defragmentation. */
export const SAMPLES_PER_QUARTER_MIN = 31;
const GROWTH_MAX = 0.1;

/** A growth of up to `slack`, in the unit of the samples, is noise even if it exceeds a tenth. */
export function trendOf(samples: readonly number[], slack: number, summarize: Summarize): Trend {
  const quarter = Math.floor(samples.length / 4);
  if (quarter < SAMPLES_PER_QUARTER_MIN) return { quarters: [], verdict: "unknown" };
  const quarters = [1, 2, 3].map((i) => summarize(samples.slice(i * quarter, (i + 1) * quarter)));
  const growth = quarters[2]! - quarters[0]!;
  return { quarters, verdict: growth > Math.max(slack, GROWTH_MAX * quarters[0]!) ? "grows" : "flat" };
}
