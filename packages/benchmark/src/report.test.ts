import assert from "node:assert/strict";
import { test } from "node:test";
import { Report } from "./report.ts";

test("the statistics cover the successful requests, and errors are listed apart", async () => {
  const report = new Report("put", { precise: false, sample: true, "report-perfdash": false });
  for (const ms of [9000, 2000, 4000, 4000, 4000, 5000, 5000, 7000]) report.add(0, ms);
  await report.measure(() => Promise.reject(new Error("failure")));
  const text = report.finish();
  for (const expected of [
    "  Slowest:\t9.0000 secs.\n  Fastest:\t2.0000 secs.\n  Average:\t5.0000 secs.\n  Stddev:\t2.0000 secs.\n",
    `  3.4000 [0]\t|\n  4.1000 [3]\t|${"∎".repeat(40)}\n`,
    "  50% in 5.0000 secs.\n  75% in 7.0000 secs.\n",
    ",2s,5s,9s,8\n",
    "Error distribution:\n  [1]\tfailure\n",
  ])
    assert.ok(text.includes(expected), `${expected}\nis not in\n${text}`);
});
