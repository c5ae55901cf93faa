/**
 * The thread of a search. Before each input it writes the input to shared memory, so that it is
 * known if the thread must be terminated.
 */
import { parentPort, workerData } from "node:worker_threads";
import { SeededRandom } from "@etcd-ts/base";
import { Search } from "./search.ts";

const { path, branches, constants, found, planted, progress, current } = workerData;
const { seed, runsMax, endsAtMs, findingsMax } = workerData;

const counts = new Uint8Array(Math.ceil(branches / 4) * 4);
Object.assign(globalThis, { branchCounts: counts });
// Findings name lines in the sources.
process.setSourceMapsEnabled(true);
const { target } = await import(path);

let findings = 0;
const search = new Search({
  target,
  counts,
  constants,
  planted,
  random: new SeededRandom(seed),
  onInput(input) {
    current.set(input.subarray(0, current.length));
    progress[1] = Math.min(input.length, current.length);
    Atomics.add(progress, 0, 1);
  },
  onFinding(finding) {
    findings++;
    parentPort!.postMessage({ finding });
  },
});
search.run({
  inputs: [...found, ...target.seeds()],
  runsMax,
  shouldContinue: () => findings < findingsMax && Date.now() < endsAtMs,
});
parentPort!.postMessage({ done: { executions: search.executions, branchesTaken: search.branchesTaken } });
