/** Starts of the server and of etcdctl, and the cost of a long history. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { generate, generateInBackground } from "../load.ts";
import { getMessage } from "../requests.ts";
import { programOf, type Server } from "../server.ts";
import { median } from "../statistics.ts";
import { compact, type Figures, fill, loadFigures, type Setup, secondsOf, titled } from "./scenario.ts";

const RETRY_MS = 2;

/** From the start of the process to its first linearizable read, and its memory then and later. */
export async function restarts(server: Server, { keys, seconds }: Setup) {
  const restart = async (title: string) => {
    const begin = performance.now();
    let isStarting = true;
    const started = server.start().finally(() => {
      isStarting = false;
    });
    const read = async () => {
      const get = () => server.discard("KV/Range", getMessage(keys >> 1));
      while (
        isStarting &&
        (await get().then(
          () => false,
          () => true,
        ))
      )
        await sleep(RETRY_MS);
      if (!isStarting) await get();
      return {
        "first read ms": performance.now() - begin,
        "CPU s": server.cpuSeconds(),
        MB: server.memory().peakMb,
      };
    };
    const [, atRead] = await Promise.all([started, read()]);
    await sleep(seconds * 1000);
    const { nowMb, peakMb } = server.memory();
    return titled(title, { ...atRead, "MB later": nowMb, "MB at the peak": peakMb });
  };
  await server.start();
  await fill(server, keys);
  const figures = {
    "after the load: MB": server.memory().nowMb,
    "clean stop s": await secondsOf(() => server.member.stop()),
    ...(await restart("after a clean stop")),
  };
  const stop = generateInBackground(server, { call: "put", keys });
  await sleep(seconds * 1000);
  await server.member.stop("SIGKILL");
  stop();
  const afterKill = await restart("after a kill under load");
  await server.member.stop();
  rmSync(join(server.member.dataDir, "member", "index-checkpoint"), { force: true });
  return { ...figures, ...afterKill, ...(await restart("without a checkpoint")) };
}

/** Gets, puts and a compaction of one key: first with few revisions, then with `keys` of them. */
export async function manyRevisions(server: Server, { keys, seconds }: Setup) {
  const load = { connections: 4, streams: 4, seconds };
  const figures: Figures = {};
  await server.start();
  await fill(server, 1);
  for (const revisions of [1, keys]) {
    for (let count = 1; count < revisions; )
      count += (await generate(server, { call: "put", warmUpSeconds: 0, seconds: 1 })).requests;
    for (const call of ["get", "put"])
      Object.assign(
        figures,
        titled(`${revisions} revisions, ${call}s`, await loadFigures(server, { ...load, call })),
      );
    figures[`${revisions} revisions, compaction s`] = await secondsOf(() => compact(server));
  }
  return figures;
}

/** How long a script waits for the contender's `etcdctl get`, and for Node without any work. */
export async function commandStarts(server: Server, { seconds }: Setup) {
  await server.start();
  const medianMs = (program: string, ...args: string[]) =>
    median(
      Array.from({ length: 8 * seconds }, () => {
        const begin = performance.now();
        execFileSync(program, args);
        return performance.now() - begin;
      }),
    );
  const etcdctl = join(dirname(programOf(server.label)), "etcdctl");
  return {
    "etcdctl get, ms": medianMs(etcdctl, `--endpoints=${server.url}`, "get", "greeting"),
    "node -e 0, ms": medianMs(process.execPath, "-e", "0"),
  };
}
