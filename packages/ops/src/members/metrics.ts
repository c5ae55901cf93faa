/** One scrape of `/metrics` in the Prometheus text format, or the difference between two. */

type Labels = Readonly<Record<string, string>>;

const LINE = /^([\w:]+)(\{.*\})? (\S+)/gm;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export class Metrics {
  /** Values by name, and then by the text of their labels. */
  private readonly values = new Map<string, Map<string, number>>();

  static parse(text: string): Metrics {
    const metrics = new Metrics();
    for (const [, name, labels = "", value] of text.matchAll(LINE))
      metrics.set(name!, labels, numberOf(value!));
    return metrics;
  }

  /** The series of this name that have all the given labels. */
  series(name: string, filter: Labels = {}): { readonly labels: Labels; readonly value: number }[] {
    return [...(this.values.get(name) ?? [])]
      .map(([text, value]) => ({ labels: labelsOf(text), value }))
      .filter(({ labels }) => Object.entries(filter).every(([label, value]) => labels[label] === value));
  }

  /** The sum of the matching series. Undefined if there are none. */
  get(name: string, filter?: Labels): number | undefined {
    const series = this.series(name, filter);
    return series.length === 0 ? undefined : series.reduce((sum, { value }) => sum + value, 0);
  }

  /** The increase of counters and histograms. A value that has decreased counts from zero. */
  since(earlier: Metrics): Metrics {
    const increase = new Metrics();
    for (const [name, series] of this.values)
      for (const [labels, value] of series) {
        const before = earlier.values.get(name)?.get(labels) ?? 0;
        increase.set(name, labels, value < before ? value : value - before);
      }
    return increase;
  }

  /** Undefined if the histogram is empty. */
  mean(histogram: string, filter?: Labels): number | undefined {
    const count = this.get(`${histogram}_count`, filter);
    return count ? (this.get(`${histogram}_sum`, filter) ?? 0) / count : undefined;
  }

  /** Interpolates within a bucket, as Prometheus does. Undefined if the histogram is empty. */
  quantile(histogram: string, quantile: number, filter?: Labels): number | undefined {
    const buckets = this.buckets(histogram, filter);
    const rank = quantile * (buckets.at(-1)?.[1] ?? 0);
    const i = buckets.findIndex(([, count]) => count > 0 && count >= rank);
    if (i < 0) return undefined;
    const [lower, below] = buckets[i - 1] ?? [0, 0];
    const [upper, count] = buckets[i]!;
    return upper === Infinity ? lower : lower + ((upper - lower) * (rank - below)) / (count - below);
  }

  /** The number of observations that certainly exceeded `limit`. */
  countAbove(histogram: string, limit: number): number {
    const buckets = this.buckets(histogram);
    return (buckets.at(-1)?.[1] ?? 0) - (buckets.find(([bound]) => bound >= limit)?.[1] ?? 0);
  }

  private buckets(histogram: string, filter?: Labels): [bound: number, cumulativeCount: number][] {
    const counts = new Map<number, number>();
    for (const { labels, value } of this.series(`${histogram}_bucket`, filter)) {
      const bound = numberOf(labels.le ?? "+Inf");
      counts.set(bound, (counts.get(bound) ?? 0) + value);
    }
    return [...counts].sort(([a], [b]) => a - b);
  }

  private set(name: string, labels: string, value: number): void {
    this.values.set(name, (this.values.get(name) ?? new Map()).set(labels, value));
  }
}

function numberOf(text: string): number {
  return Number(text.replace(/Inf$/, "Infinity"));
}

function labelsOf(text: string): Labels {
  const unescaped = (value: string) => value.replace(/\\(.)/g, (_, next) => (next === "n" ? "\n" : next));
  return Object.fromEntries([...text.matchAll(LABEL)].map(([, name, value]) => [name, unescaped(value!)]));
}
