/**
 * Work on files moved from etcdctl to etcdutl in release 3.6. The old commands still work: they run
 * `etcdutl` and print a notice.
 */

import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Command, CommandError, command } from "@etcd-ts/command-line";
import { GLOBAL_FLAG_LIST } from "../session/global-flags.ts";
import { runUserProgram } from "./run-program.ts";

/** A command that passes all of its arguments to the same command of `etcdutl`. */
export function movedCommand(parent: string, name: string): Command {
  return command({
    name,
    text: `Moved to \`etcdutl ${parent} ${name}\``,
    isHidden: true,
    takesAnyWords: true,
    run: ({ args }) => runEtcdutl([parent, name], args),
  });
}

export async function runEtcdutl(names: readonly string[], words: readonly string[]): Promise<void> {
  process.stderr.write(`Deprecated: Use \`etcdutl ${names.join(" ")}\` instead.\n\n`);
  const failure = await runUserProgram([etcdutlPath(), ...names, ...withoutConnection(words)], {});
  if (failure === undefined) return;
  throw new CommandError(failure.exitCode, failure.text.startsWith("exec:") ? failure.text : "");
}

/** Uses the program next to this one, or else the one in the path. */
export function etcdutlPath(): string {
  const beside = join(dirname(realpathSync(process.argv[1]!)), "etcdutl");
  return existsSync(beside) ? beside : "etcdutl";
}

/** Removes the flags of connections, which have no meaning for files. */
export function withoutConnection(words: readonly string[]): readonly string[] {
  const kept: string[] = [];
  for (let i = 0; i < words.length; i++) {
    const [name] = words[i]!.split("=");
    const flag = GLOBAL_FLAG_LIST.find((known) => known.name !== "write-out" && `--${known.name}` === name);
    if (flag === undefined) kept.push(words[i]!);
    else if (flag.kind !== "bool" && !words[i]!.includes("=")) i++;
  }
  return kept;
}
