/**
 * `npm run golden -- [WORD...]`: plays the golden cases whose name contains one of the words, such
 * as `grpc/` or `cli/txn`, and prints the differences of those that do not behave as expected.
 *
 *     --upstream  check upstream's programs, which must match the recordings exactly
 *     --record    record the cases with upstream's programs
 *     --accept    write our differences to CASE.diff; then explain them in its comments
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fail, readFlags } from "../command.ts";
import { chooseFiles } from "../test/runner.ts";
import { differences, GOLDEN_DIR, goldenCases, knownDifferences, play } from "./player.ts";

const { values, positionals } = readFlags({
  allowPositionals: true,
  options: {
    upstream: { type: "boolean", default: false },
    record: { type: "boolean", default: false },
    accept: { type: "boolean" },
  },
});
const isUpstream = values.upstream || values.record;
if (isUpstream && values.accept) fail("--accept applies only to our programs");
const all = (["cli", "grpc", "http"] as const).flatMap(goldenCases);
let failed = 0;
for (const name of chooseFiles(all, positionals) ?? fail(`the cases are ${all.join(" ")}`)) {
  const transcripts = await play(name, { upstreamServer: isUpstream, upstreamTools: isUpstream });
  if (values.record)
    for (const [part, text] of transcripts) writeFileSync(join(GOLDEN_DIR, `${part}.txt`), text);
  const found = differences(name, transcripts);
  if (values.accept) accept(join(GOLDEN_DIR, `${name}.diff`), found);
  const isExpected = found === (isUpstream ? "" : knownDifferences(name));
  console.log(isExpected ? `ok ${name}` : `FAILED ${name}\n${found || "no longer differs from upstream"}`);
  if (!isExpected) failed++;
}
process.exitCode = failed > 0 ? 1 : 0;

function accept(path: string, found: string): void {
  if (found === "") return rmSync(path, { force: true });
  const comments = existsSync(path) ? readFileSync(path, "utf8").match(/^#.*\n/gm) : null;
  writeFileSync(path, (comments?.join("") ?? "") + found);
}
