/**
 * Maps V8's counts, of modules and of bundles, to the lines of the sources.
 *
 * c8 could do that, but it takes a line as executed unless the counts say otherwise. Code that was
 * dropped from a bundle would then be covered. Here a line is covered only if its first token ran.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { basename, join } from "node:path";
import { eachMapping, type SourceMapInput, TraceMap } from "@jridgewell/trace-mapping";

interface Script {
  readonly lineLengths: readonly number[];
  readonly data: SourceMapInput;
}

/** What a process or thread writes to `NODE_V8_COVERAGE`. */
interface Counts {
  readonly result: readonly Profiler.ScriptCoverage[];
  readonly "source-map-cache"?: Readonly<Record<string, Script>>;
}

const PRODUCT = /\/packages\/[^/]+\/src\//;
const BUNDLE = /^file:.*\/dist\/bin\/[^/]+\.js$/;
/** A comment, a blank line or closing brackets. */
const NO_CODE = /^\s*(\/[/*].*|\*([ /].*)?|[\])};,\s]*)$/;

/** Replaces the files in `directory` by one, whose ranges are the lines of the sources. */
export function mergeCounts(directory: string): void {
  const scripts = new Map<string, { script: Script; ran: Uint8Array }>();
  for (const name of readdirSync(directory)) {
    const text = readFileSync(join(directory, name), "utf8");
    rmSync(join(directory, name));
    // A killed process can leave an incomplete file.
    if (!text.trimEnd().endsWith("}")) continue;
    const counts: Counts = JSON.parse(text);
    for (const { url, functions } of counts.result) {
      if (!BUNDLE.test(url) && !PRODUCT.test(url)) continue;
      const script =
        scripts.get(url)?.script ?? (BUNDLE.test(url) ? readBundle(url) : counts["source-map-cache"]?.[url]);
      if (script === undefined) continue;
      if (!scripts.has(url)) scripts.set(url, { script, ran: new Uint8Array(offsetsOf(script).at(-1)! - 1) });
      markExecuted(scripts.get(url)!.ran, functions, BUNDLE.test(url));
    }
  }
  const sources = new Map<string, Map<number, boolean>>();
  for (const [url, { script, ran }] of scripts)
    for (const { source, line, hasRun } of firstTokens(url, script, ran)) {
      const lines = sources.get(source) ?? new Map<number, boolean>();
      sources.set(source, lines.set(line, hasRun || lines.get(line) === true));
    }
  const result = [...sources].map(([url, lines]) => coverageOf(url, lines));
  writeFileSync(join(directory, "lines.json"), JSON.stringify({ result }));
}

function readBundle(url: string): Script {
  const lines = readFileSync(new URL(url), "utf8").split("\n");
  return {
    lineLengths: lines.map(({ length }) => length),
    data: readFileSync(new URL(`${url}.map`), "utf8"),
  };
}

/** The offset of each line, and of the end. */
function offsetsOf({ lineLengths }: Pick<Script, "lineLengths">): number[] {
  const offsets = [0];
  for (const length of lineLengths) offsets.push(offsets.at(-1)! + length + 1);
  return offsets;
}

/** Sets `ran` to 1 at the offset of each character that ran. An inner range overrides an outer. */
function markExecuted(
  ran: Uint8Array,
  functions: readonly Profiler.FunctionCoverage[],
  isBundle: boolean,
): void {
  const ranges = functions.flatMap(({ ranges }) => ranges);
  ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  const now = new Uint8Array(ranges[0]!.endOffset);
  for (const { startOffset, endOffset, count } of ranges) now.fill(Math.sign(count), startOffset, endOffset);
  // bin/load.cjs wraps a bundle in a function, which ends with "})".
  const shift = isBundle ? Math.max(0, now.length - ran.length - 2) : 0;
  for (let i = 0; i < ran.length; i++) ran[i]! |= now[i + shift] ?? 0;
}

function firstTokens(url: string, script: Script, ran: Uint8Array) {
  const offsets = offsetsOf(script);
  const tokens = new Map<string, { source: string; line: number; column: number; hasRun: boolean }>();
  eachMapping(new TraceMap(script.data, url), (mapping) => {
    if (mapping.source === null || !PRODUCT.test(mapping.source) || isReplaced(mapping.source, url)) return;
    const { source, originalLine: line, originalColumn: column, generatedLine, generatedColumn } = mapping;
    const hasRun = ran[offsets[generatedLine - 1]! + generatedColumn] === 1;
    const first = tokens.get(`${source}:${line}`);
    if (first === undefined || column < first.column)
      tokens.set(`${source}:${line}`, { source, line, column, hasRun });
    else if (column === first.column) first.hasRun &&= hasRun;
  });
  return tokens.values();
}

/** The bundler puts other code in the place of these modules (`build/plugins.ts`). */
function isReplaced(source: string, url: string): boolean {
  if (!/(-on-demand|\/real-koffi)\.ts$/.test(source)) return false;
  return source !== url && basename(source, ".ts") !== basename(url, ".js");
}

/** Every line counts for c8. One without code takes the state of the code before it. */
function coverageOf(url: string, executed: ReadonlyMap<number, boolean>): Profiler.ScriptCoverage {
  const lines = readFileSync(new URL(url), "utf8").split("\n");
  const offsets = offsetsOf({ lineLengths: lines.map(({ length }) => length) });
  let hasRun = false;
  const functions = lines.map((text, i) => {
    if (!NO_CODE.test(text)) hasRun = executed.get(i + 1) ?? false;
    const range = { startOffset: offsets[i]!, endOffset: offsets[i + 1]! - 1, count: Number(hasRun) };
    return { functionName: "", isBlockCoverage: false, ranges: [range] };
  });
  return { scriptId: "0", url, functions };
}
