/**
 * The checks of the applications' history. Each is a pure function that returns violations.
 * `writes` is what really happened: the events of a watch that does not use our client.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type ApplicationHistory,
  type CriticalSection,
  FEED_PREFIX,
  FENCED_PREFIX,
  type FeedWatch,
  type MirrorSample,
  type Period,
  type Progress,
  type Write,
} from "./history.ts";

/** No two holders have live signals at once, and each has a higher token than the one before. */
export function checkMutualExclusion(sections: readonly CriticalSection[]): string[] {
  const violations: string[] = [];
  const earlier = new Map<string, { previous: CriticalSection; live: CriticalSection[] }>();
  for (const next of sections.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const { previous, live = [] } = earlier.get(next.name) ?? {};
    const acquired = `${next.holder} acquired ${next.name} at ${time(next.fromMs)}`;
    const others = live.filter(({ toMs }) => toMs > next.fromMs);
    for (const { holder, toMs } of others)
      violations.push(`two holders: ${acquired}, but the signal of ${holder} was live until ${time(toMs)}`);
    if (previous !== undefined && next.fencingToken <= previous.fencingToken)
      violations.push(`${acquired} with the token ${next.fencingToken}, after ${previous.fencingToken}`);
    earlier.set(next.name, { previous: next, live: [...others, next] });
  }
  return violations;
}

/** A write that a lock guards never follows one of a later holder. */
export function checkFencing(writes: readonly Write[]): string[] {
  const tokens = new Map<string, number>();
  return writes.flatMap(({ key, value, revision }) => {
    if (!key.startsWith(FENCED_PREFIX)) return [];
    const highest = Math.max(tokens.get(key) ?? 0, Number(value));
    tokens.set(key, highest);
    return Number(value) < highest
      ? [`${key} accepted the token ${value} after ${highest}, at revision ${revision}`]
      : [];
  });
}

/** A watch delivers each write once and in order, and reports only gaps that exist. */
export function checkWatch(watch: FeedWatch, writes: readonly Write[], compactedTo: number): string[] {
  const { client, events, fromRevision } = watch;
  const expected = writes.filter(
    ({ key, revision }) => key.startsWith(FEED_PREFIX) && revision >= fromRevision,
  );
  const wrong = events.findIndex((event, i) => !isDeepStrictEqual(event, expected[i]));
  if (wrong >= 0) {
    const [actual, due] = [events[wrong], expected[wrong]].map((write) => JSON.stringify(write));
    return [`the watch of ${client} delivered ${actual} instead of ${due}`];
  }
  const nextRevision = (events.at(-1)?.revision ?? fromRevision - 1) + 1;
  if (watch.compactedTo !== undefined && nextRevision > compactedTo)
    return [`the watch of ${client} reported a gap at revision ${nextRevision}, which was not compacted`];
  return [];
}

/** A mirror has exactly the feed's keys at its revision. Returns one violation for each client. */
export function checkMirrorContents(samples: readonly MirrorSample[], writes: readonly Write[]): string[] {
  const violations = new Map<string, string>();
  const feed = writes.filter(({ key }) => key.startsWith(FEED_PREFIX));
  const expected: Record<string, string> = {};
  let applied = 0;
  for (const { client, revision, values } of samples.toSorted((a, b) => a.revision - b.revision)) {
    for (; applied < feed.length && feed[applied]!.revision <= revision; applied++) {
      const { key, value } = feed[applied]!;
      if (value === undefined) delete expected[key];
      else expected[key] = value;
    }
    if (violations.has(client) || isDeepStrictEqual(values, expected)) continue;
    const [actual, due] = [values, expected].map((keys) => JSON.stringify(keys));
    violations.set(client, `the mirror of ${client} had ${actual} instead of ${due} at revision ${revision}`);
  }
  return [...violations.values()];
}

type Acknowledgments = ApplicationHistory["acknowledgments"];

/** A mirror that says it is not stale lacks no write that was acknowledged over `boundMs` ago. */
export function checkMirrorAge(
  samples: readonly MirrorSample[],
  acknowledgments: Acknowledgments,
  boundMs: number,
): string[] {
  const { sample, ageMs } = oldestFreshSample(samples, acknowledgments);
  if (sample === undefined || ageMs <= boundMs) return [];
  return [`the mirror of ${sample.client} was ${time(ageMs)} old at ${time(sample.atMs)}, but not stale`];
}

/** Of the samples that are not stale, the one that has lacked an acknowledged write the longest. */
export function oldestFreshSample(samples: readonly MirrorSample[], acknowledgments: Acknowledgments) {
  let oldest: { sample?: MirrorSample; ageMs: number } = { ageMs: 0 };
  let missing = 0;
  for (const sample of samples.filter(({ isStale }) => !isStale).sort((a, b) => a.revision - b.revision)) {
    while (missing < acknowledgments.length && acknowledgments[missing]!.revision <= sample.revision)
      missing++;
    const ageMs = sample.atMs - (acknowledgments[missing]?.atMs ?? sample.atMs);
    if (ageMs > oldest.ageMs) oldest = { sample, ageMs };
  }
  return oldest;
}

/** An activity succeeds at all, and never waits longer than `boundMs` outside excused periods. */
export function checkProgress(
  progress: Progress,
  run: Period,
  excused: readonly Period[],
  boundMs: number,
): string[] {
  const title = `the ${progress.activity} of ${progress.subject}`;
  if (progress.steps.length === 0) return [`${title} did no work`];
  return waitsOf(progress, run, excused)
    .filter(({ fromMs, toMs }) => toMs - fromMs > boundMs)
    .slice(0, 1)
    .map(({ fromMs, toMs }) => `${title} made no progress for ${time(toMs - fromMs)} from ${time(fromMs)}`);
}

/** The periods between successes. After an excused period, a wait counts from zero again. */
export function waitsOf({ steps }: Progress, run: Period, excused: readonly Period[]): Period[] {
  return [...steps.map(({ atMs }) => atMs), run.toMs].flatMap((toMs, i) => {
    let fromMs = Math.max(run.fromMs, steps[i - 1]?.asOfMs ?? 0);
    const pieces: Period[] = [];
    for (const excuse of excused) {
      if (excuse.toMs <= fromMs || excuse.fromMs >= toMs) continue;
      pieces.push({ fromMs, toMs: excuse.fromMs });
      fromMs = excuse.toMs;
    }
    return [...pieces, { fromMs, toMs }].filter((piece) => piece.toMs > piece.fromMs);
  });
}

function time(ms: number): string {
  return Number.isFinite(ms) ? `${(ms / 1000).toFixed(2)} s` : "the end";
}
