/** `lock NAME [COMMAND ARGS…]`: holds a lock until it gets a signal, or while a command runs. */

import { HERE } from "@etcd-ts/base";
import { type Command, CommandError, command } from "@etcd-ts/command-line";
import { decodeKeyValue } from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { logLine } from "../session/client-log.ts";
import { whileOwning } from "../session/ownership.ts";
import { action } from "../session/session.ts";
import { badArguments } from "./arguments.ts";
import { rangeOutput } from "./get.ts";
import { runUserProgram } from "./run-program.ts";

export const SESSION_SECONDS = 60;
const NO_VALUE = new Uint8Array();

export const lockCommand: Command = command({
  name: "lock",
  use: "lock <lockname> [exec-command arg1 arg2 ...] [flags]",
  text: "Acquires a named lock",
  group: "Concurrency commands",
  flags: { ttl: ["int", 10, "timeout for session"] },
  run: action(async (session, args) => {
    const [name, ...words] = args;
    if (name === undefined)
      throw badArguments("lock takes a lock name argument and an optional command to execute");
    const client = await session.client();
    const claim = {
      name: wordBytes(name),
      value: NO_VALUE,
      ttlSeconds: secondsOf(session.flags.ttl),
      expiredText: "session expired",
    };
    await whileOwning(client, claim, (own, ended, lost) => {
      if (words.length > 0)
        return runHolding(words, decodeKeyValue(own.kvs[0]!).key, own.header!.revision, lost);
      session.print(rangeOutput(own, session.hex));
      return ended();
    });
  }),
});

function secondsOf(seconds: number): number {
  if (seconds > 0) return seconds;
  logLine(HERE, "warn", "etcd-client", "WithTTL(): TTL should be > 0, preserving current TTL", {
    "current-session-ttl": SESSION_SECONDS,
  });
  return SESSION_SECONDS;
}

async function runHolding(
  words: readonly string[],
  key: Uint8Array,
  revision: number,
  lost: AbortSignal,
): Promise<void> {
  const variables = { ETCD_LOCK_KEY: Buffer.from(key).toString(), ETCD_LOCK_REV: String(revision) };
  const failure = await runUserProgram(words, variables, lost);
  if (failure !== undefined) throw new CommandError(failure.exitCode, failure.text);
}
