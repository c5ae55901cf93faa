/** The executable `benchmark`: a load generator with upstream's subcommands, flags and report. */

import {
  command,
  endWithOutput,
  limitExitTime,
  PROCESS_TERMINAL,
  type Program,
  runProgram,
} from "@etcd-ts/command-line";
import { KV_COMMANDS } from "./kv.ts";
import { MVCC_COMMAND } from "./mvcc.ts";
import { GLOBAL_FLAGS } from "./run.ts";
import { STM_COMMAND } from "./stm.ts";
import { WATCH_COMMANDS } from "./watch.ts";

const ROOT: Program = {
  ...command({
    name: "benchmark",
    text: "A load generator for etcd",
    flags: GLOBAL_FLAGS,
    commands: [...KV_COMMANDS, MVCC_COMMAND, STM_COMMAND, ...WATCH_COMMANDS],
  }),
  repeatsUsageErrors: false,
  hasOptionsCommand: false,
};

limitExitTime();
endWithOutput();
runProgram(ROOT, process.argv.slice(2), PROCESS_TERMINAL).then((exitCode) => {
  process.exitCode = exitCode;
});
