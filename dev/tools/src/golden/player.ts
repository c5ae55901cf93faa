/**
 * Plays the golden cases and compares their transcripts with the recordings of upstream. A case is
 * named `SET/CASE`. `dev/tools/golden/README.md` describes the files.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { ours, ROOT, upstream } from "@etcd-ts/harness";
import { diffLines } from "diff";
import { CaseRun } from "./case-run.ts";
import { readCaseFile } from "./cli/case-file.ts";
import { Session } from "./cli/session.ts";

export const GOLDEN_DIR = join(ROOT, "dev/tools/golden");

/** Which programs are upstream's. Default: none. */
export interface Programs {
  readonly upstreamServer?: boolean;
  /** etcdctl and etcdutl. */
  readonly upstreamTools?: boolean;
  /** Whose gRPC proxy the `grpc` cases call. Default: they call the members. */
  readonly proxy?: "ours" | "upstream" | undefined;
}

export function goldenCases(set: "cli" | "grpc" | "http"): string[] {
  const directory = set === "cli" ? join(GOLDEN_DIR, set) : join(ROOT, "dev/tools/src/golden", set, "cases");
  return readdirSync(directory)
    .flatMap((file) => /^(.*)\.(case|ts)$/.exec(file)?.[1] ?? [])
    .map((name) => `${set}/${name}`);
}

/** Resolves to the transcripts of a case, by `SET/CASE` or `SET/CASE.PART`. */
export async function play(name: string, programs: Programs): Promise<Map<string, string>> {
  const serverDir = dirname((programs.upstreamServer ? upstream : ours)("etcd"));
  if (dirname(name) === "cli") {
    const toolsDir = dirname((programs.upstreamTools ? upstream : ours)("etcdctl"));
    const session = new Session(readCaseFile(join(GOLDEN_DIR, `${name}.case`)), serverDir, toolsDir);
    return new Map([[name, await session.run().finally(() => session.dispose())]]);
  }
  const module: { default(run: CaseRun): Promise<void> } = await import(
    `./${dirname(name)}/cases/${basename(name)}.js`
  );
  const run = new CaseRun(name, serverDir);
  run.sandbox.proxyProgram = programs.proxy && { ours, upstream }[programs.proxy]("etcd");
  await module.default(run).finally(() => run.sandbox.dispose());
  return new Map([...run.files].map(([part, { lines }]) => [part, `${lines.join("\n")}\n`]));
}

/** How the transcripts of a case differ from its recordings: the changed lines, by request. */
export function differences(name: string, transcripts: ReadonlyMap<string, string>): string {
  const recorded = readdirSync(join(GOLDEN_DIR, dirname(name)))
    .filter((file) => file.startsWith(`${basename(name)}.`) && file.endsWith(".txt"))
    .map((file) => join(dirname(name), basename(file, ".txt")));
  let text = "";
  for (const part of [...new Set([...recorded, ...transcripts.keys()])].sort()) {
    const recording = read(`${part}.txt`);
    let transcript = transcripts.get(part) ?? "";
    if (/^http\/metrics\.(?!values)/.test(part)) transcript = withoutAddedFamilies(transcript, recording);
    let heading = `@@ ${part}\n`;
    for (const { value, added, removed } of diffLines(recording, transcript)) {
      if (added || removed) {
        text += heading + value.replace(/[^\n]*\n/g, added ? "+$&" : "-$&");
        heading = "";
      }
      const title = value.match(/(?<=^(##|\$) ).*/gm)?.at(-1);
      if (title !== undefined) heading = `@@ ${part}: ${title}\n`;
    }
  }
  return text;
}

/** The intended differences of our programs: `CASE.diff` without its comments. */
export function knownDifferences(name: string): string {
  return read(`${name}.diff`).replace(/^#.*\n/gm, "");
}

/** A metric family that upstream does not have cannot break a dashboard. */
function withoutAddedFamilies(transcript: string, recording: string): string {
  return transcript.replace(/^(\w+) .*\n(?: {2}.*\n)*/gm, (family, name) =>
    recording.includes(`\n${name} `) ? family : "",
  );
}

function read(file: string): string {
  const path = join(GOLDEN_DIR, file);
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}
