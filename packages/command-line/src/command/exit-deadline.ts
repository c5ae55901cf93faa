/**
 * Makes sure that a program which begins to exit does end. Node first waits for all of its threads,
 * and one may never finish: V8's compiler can wait for a garbage collection by the exiting thread,
 * and a worker for a disk that hangs. A supervisor would then never restart the program.
 */

import { exitAfter } from "@etcd-ts/base";

/** Includes the other `exit` listeners, which flush the log and remove temporary files. */
const EXIT_MS_MAX = 10_000;

/** Call this before other `exit` listeners are added. It has an effect only on Linux. */
export function limitExitTime(timeMs = EXIT_MS_MAX): void {
  process.once("exit", (code) => {
    try {
      if (process.platform === "linux") exitAfter(timeMs, code);
    } catch {
      // etcdctl also runs without the native library. The exit then proceeds without a deadline.
    }
  });
}
