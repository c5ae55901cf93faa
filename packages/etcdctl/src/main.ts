/** The executable `etcdctl`, a command-line client for a cluster. */

import {
  endWithOutput,
  ignoreSignals,
  limitExitTime,
  PROCESS_TERMINAL,
  runProgram,
} from "@etcd-ts/command-line";
import { ROOT } from "./commands/root.ts";
import { programWords } from "./input/word-bytes.ts";

ignoreSignals();
limitExitTime();
endWithOutput();
runProgram(ROOT, programWords(), PROCESS_TERMINAL).then((exitCode) => {
  process.exitCode = exitCode;
  // Exits without taking everything down first, which is quicker, unless output is still on its
  // way, or could not be written.
  const { stdout, stderr } = process;
  if (stdout.writableLength + stderr.writableLength === 0 && !stdout.errored) process.exit();
});
