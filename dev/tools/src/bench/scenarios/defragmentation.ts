import type { Server } from "../server.ts";
import { median } from "../statistics.ts";
import { etcdctl, fill, loadFigures, type Setup, secondsOf, titled } from "./scenario.ts";

/**
 * The latency of 1,000 puts a second, without and during repeated defragmentations. Each key is
 * written twice, which makes about 0.7 GB for a million.
 */
export async function defragmentation(server: Server, { keys, seconds }: Setup) {
  const puts = { call: "put", keys, connections: 8, streams: 1, ratePerSecond: 1000, seconds };
  await server.start();
  for (let i = 0; i < 2; i++) await fill(server, keys);
  const without = await loadFigures(server, puts);
  let isLoaded = true;
  const durations: number[] = [];
  const repeat = async () => {
    while (isLoaded) durations.push(await secondsOf(() => etcdctl(server, "defrag")));
  };
  const load = loadFigures(server, puts).finally(() => {
    isLoaded = false;
  });
  const [during] = await Promise.all([load, repeat()]);
  return {
    ...titled("puts without", without),
    ...titled("puts during", during),
    "defragmentation s": median(durations),
  };
}
