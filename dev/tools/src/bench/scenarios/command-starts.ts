import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { programOf, type Server } from "../server.ts";
import { median } from "../statistics.ts";
import type { Setup } from "./scenario.ts";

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
