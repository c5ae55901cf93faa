/**
 * `etcd gateway` and `etcd grpc-proxy`. `bin/etcd` runs this bundle instead of the server's, so a
 * member loads none of it.
 */

import { errorMessage } from "@etcd-ts/base";
import {
  type Command,
  command,
  EXIT_ERROR,
  type FlagTable,
  ignoreSignals,
  limitExitTime,
  PROCESS_TERMINAL,
  type Program,
  runProgram,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { drainOutputs } from "@etcd-ts/logging";
import { GATEWAY_FLAGS, GRPC_PROXY_FLAGS } from "./flags.ts";
import { startGrpcProxy } from "./grpc-proxy.ts";
import { startGateway } from "./tcp-gateway.ts";

const ROOT: Program = {
  ...command({
    name: "etcd",
    text: "etcd server",
    commands: [
      proxyCommand("gateway", "Forwards TCP connections to a cluster", GATEWAY_FLAGS, startGateway),
      proxyCommand(
        "grpc-proxy",
        "Forwards gRPC calls to a cluster, and coalesces watches",
        GRPC_PROXY_FLAGS,
        startGrpcProxy,
      ),
    ],
  }),
  repeatsUsageErrors: false,
  hasOptionsCommand: false,
};

function proxyCommand<T extends FlagTable>(
  name: string,
  text: string,
  table: T,
  start: (flags: ValuesOf<T>) => Promise<void>,
): Command {
  const startCommand = command({
    name: "start",
    text,
    flags: table,
    run: ({ flags }) =>
      start(flags).catch((error) => {
        process.stderr.write(`${errorMessage(error)}\n`);
        process.exit(EXIT_ERROR);
      }),
  });
  return command({ name, use: `${name} <subcommand>`, text, commands: [startCommand] });
}

ignoreSignals();
limitExitTime();
process.on("exit", drainOutputs);
// A proxy has no state to save, but PID 1 has no default signal actions.
if (process.pid === 1) for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => process.exit(0));
runProgram(ROOT, process.argv.slice(2), PROCESS_TERMINAL).then((exitCode) => {
  process.exitCode = exitCode;
});
