/**
 * The web console with a large store, in Chromium: the time until the tree is painted, until a
 * prefix is open, and for a search of all values, with the latency of puts meanwhile. The browser
 * runs on the same machine as the member.
 *
 *     scripts/run dev/tools/src/console/benchmark.ts [--keys 1000000] [--turns 5] [--data-dir PATH]
 *
 * A data directory is kept, and filled only once.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@etcd-ts/client";
import { chromiumOptions, Member, ours } from "@etcd-ts/harness";
import { chromium, type Page } from "playwright-core";
import { median } from "../bench/statistics.ts";
import { fixed, markdown } from "../bench/table.ts";
import { fail, log, readFlags } from "../command.ts";

const { values } = readFlags({
  options: {
    keys: { type: "string", default: "1000000" },
    turns: { type: "string", default: "5" },
    "data-dir": { type: "string" },
  },
});
const keys = Number(values.keys);
const dataDir = values["data-dir"];
const VALUE = "v".repeat(100);
const PUT_INTERVAL_MS = 5;

/** In the page: resolves with the page's time after the frame that first shows this row. */
const painted = (name: string) => `new Promise(function check(resolve) {
  const isShown = [...document.querySelectorAll("[role=treeitem]")].some((row) => row.textContent.startsWith("${name}"));
  if (isShown) setTimeout(() => resolve(performance.now()));
  else requestAnimationFrame(() => check(resolve));
})`;

const browser = await chromium.launch(chromiumOptions() ?? fail("chromium is not on PATH"));
const member = await Member.create({
  program: ours("etcd"),
  flags: ["--console"],
  ...(dataDir && { dataDir }),
});
const etcd = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000 });
const rows = new Map<string, number[]>();
try {
  await member.start();
  if ((await etcd.count()) < keys) await fill();
  for (let turn = 0; turn < Number(values.turns); turn++) {
    // A page of its own has an empty cache.
    const page = await browser.newPage();
    await page.goto(`${member.clientUrl}/version`);
    await page.addInitScript(`window.treePainted = ${painted("nested/")}`);
    await page.goto(`${member.clientUrl}/console/`, { waitUntil: "commit" });
    note("tree with counts, from navigation", await page.evaluate("treePainted"));
    note(
      "first contentful paint",
      await page.evaluate('performance.getEntriesByName("first-contentful-paint")[0].startTime'),
    );
    note("opening half of the keys", await open(page, "flat/", "0000198"));
    note("opening the other half, in 20 prefixes", await open(page, "nested/", "t/"));
    await page.close();
  }
  const page = await browser.newPage();
  await page.goto(`${member.clientUrl}/console/`);
  await putsDuring("without a search", () => sleep(5000));
  await putsDuring("during the search", async () => {
    const startMs = performance.now();
    await page.goto(`${member.clientUrl}/console/#keys?search=needle`);
    await page.getByText("Complete").waitFor({ timeout: 0 });
    note("search of all keys and values", performance.now() - startMs);
    await page.getByText("Matches: 1").waitFor();
  });
} finally {
  await Promise.all([browser.close(), etcd.close()]);
  await member.dispose();
}
const lines = [...rows].map(([name, times]) => [name, fixed(median(times)), fixed(Math.max(...times))]);
console.log(markdown([`${keys} keys`, "median ms", "highest ms"], lines));

function note(name: string, ms: number): void {
  log(`${name}: ${fixed(ms)} ms`);
  rows.set(name, [...(rows.get(name) ?? []), ms]);
}

async function fill(): Promise<void> {
  let next = 0;
  async function write() {
    while (next < keys) {
      const txn = etcd.txn();
      for (const end = Math.min(keys, next + 128); next < end; next++) {
        const prefix = next % 2 === 0 ? "flat" : `nested/${String.fromCharCode(97 + ((next >> 1) % 20))}`;
        txn.put(`${prefix}/${String(next).padStart(7, "0")}`, next === keys - 1 ? "needle" : VALUE);
      }
      await txn.commit();
    }
  }
  await Promise.all(Array.from({ length: 8 }, write));
}

/** The milliseconds from the click until the last child is painted. */
function open(page: Page, prefix: string, lastChild: string): Promise<number> {
  return page.evaluate(`(async () => {
    const startMs = performance.now();
    document.querySelector('[role=treeitem][href$="=${prefix}"]').click();
    return (await ${painted(lastChild)}) - startMs;
  })()`);
}

/** Puts leave on a schedule, so that a stall counts for each one that it delays. */
async function putsDuring(name: string, work: () => Promise<unknown>): Promise<void> {
  const puts: Promise<number>[] = [];
  const timer = setInterval(() => {
    const startMs = performance.now();
    puts.push(etcd.put("probe", VALUE).then(() => performance.now() - startMs));
  }, PUT_INTERVAL_MS);
  await work().finally(() => clearInterval(timer));
  const latencies = (await Promise.all(puts)).sort((a, b) => a - b);
  note(`put p50 ${name}`, median(latencies));
  note(`put p99 ${name}`, latencies[Math.floor(0.99 * latencies.length)]!);
}
