/** The executable `etcdutl`: commands for files that no server uses. */

import {
  endWithOutput,
  ignoreSignals,
  limitExitTime,
  PROCESS_TERMINAL,
  runProgram,
} from "@etcd-ts/command-line";
import { ROOT } from "./commands/root.ts";

ignoreSignals();
limitExitTime();
endWithOutput();
runProgram(ROOT, process.argv.slice(2), PROCESS_TERMINAL).then((exitCode) => {
  process.exitCode = exitCode;
});
