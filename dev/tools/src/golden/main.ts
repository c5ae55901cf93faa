/**
 * `npm run golden -- [WORD...]`: plays the golden cases whose name contains one of the words, such
 * as `grpc/` or `cli/txn`, and prints the differences of those that do not behave as expected.
 *
 *     --upstream  check upstream's programs, which must match the recordings exactly
 *     --record    record the cases with upstream's programs
 *     --accept    write our differences to CASE.diff; then explain them in its comments
 *     --proxy=ours|upstream
 *                 play the `grpc` cases through this gRPC proxy. The differences of ours are in
 *                 CASE.proxy.diff if they are not those of CASE.diff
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
    proxy: { type: "string" },
    accept: { type: "boolean" },
  },
});
const isUpstream = values.upstream || values.record;
if ((isUpstream || values.proxy === "upstream") && values.accept)
  fail("--accept applies only to our programs");
const proxy = (["ours", "upstream"] as const).find((name) => name === values.proxy);
if (proxy !== values.proxy) fail("--proxy is ours or upstream");
if (proxy && isUpstream) fail("--proxy applies only to our server");
const all = proxy ? goldenCases("grpc") : (["cli", "grpc", "http"] as const).flatMap(goldenCases);
let failed = 0;
for (const name of chooseFiles(all, positionals) ?? fail(`the cases are ${all.join(" ")}`)) {
  const transcripts = await play(name, { upstreamServer: isUpstream, upstreamTools: isUpstream, proxy });
  if (values.record)
    for (const [part, text] of transcripts) writeFileSync(join(GOLDEN_DIR, `${part}.txt`), text);
  const found = differences(name, transcripts);
  const diff = proxy === "ours" ? `${name}.proxy` : name;
  if (values.accept)
    accept(join(GOLDEN_DIR, `${diff}.diff`), proxy && found === knownDifferences(name) ? "" : found);
  const isExpected = found === (isUpstream ? "" : knownDifferences(diff) || knownDifferences(name));
  console.log(isExpected ? `ok ${name}` : `FAILED ${name}\n${found || "no longer differs from upstream"}`);
  if (!isExpected) failed++;
}
process.exitCode = failed > 0 ? 1 : 0;

function accept(path: string, found: string): void {
  if (found === "") return rmSync(path, { force: true });
  const comments = existsSync(path) ? readFileSync(path, "utf8").match(/^#.*\n/gm) : null;
  writeFileSync(path, (comments?.join("") ?? "") + found);
}
