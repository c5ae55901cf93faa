/**
 * Runs one command line: parses it, runs the command, prints errors as upstream does, and
 * returns the exit code.
 */

import { toError } from "@etcd-ts/base";
import { isPersonReading } from "@etcd-ts/logging";
import { COMPLETION_COMMANDS, choicesFor, choicesText } from "./choices.ts";
import { type Command, CommandError, EXIT_ERROR, type Invocation, type Program } from "./command.ts";
import { helpText, suggestions, usageText } from "./help.ts";
import { parse } from "./parse.ts";
import { suggestionText } from "./suggestions.ts";

export interface Terminal {
  out(text: string): void;
  error(text: string): void;
  /**
   * Whether a person reads the errors. People get suggestions for mistyped names; scripts get
   * exactly what upstream prints.
   */
  readonly isPerson: boolean;
}

/** The standard streams of this process. */
export const PROCESS_TERMINAL: Terminal = {
  out: (text) => process.stdout.write(text),
  error: (text) => process.stderr.write(text),
  get isPerson() {
    return isPersonReading();
  },
};

export async function runProgram(
  root: Program,
  words: readonly string[],
  terminal: Terminal,
): Promise<number> {
  if (COMPLETION_COMMANDS.includes(words[0] ?? "")) {
    terminal.out(choicesText(choicesFor(root, words.slice(1)), words[0] === COMPLETION_COMMANDS[0]));
    return 0;
  }
  const parsed = parse(root, words);
  switch (parsed.kind) {
    case "run":
      return runCommand(parsed.command, parsed, terminal);
    case "help":
      terminal.out(helpText(root, parsed.path));
      if (parsed.stray !== undefined && terminal.isPerson)
        terminal.error(`\n${suggestionText(parsed.path, parsed.stray)}`);
      return 0;
    case "unknown-topic":
      terminal.error(`Unknown help topic [${parsed.topic.map((word) => `\`${word}\``).join(" ")}]\n`);
      terminal.error(usageText(root, [root]));
      return 0;
    case "unknown-command":
      terminal.error(unknownCommandText(root, parsed.word));
      if (terminal.isPerson) terminal.error(suggestionText([root], parsed.word));
      return EXIT_ERROR;
    case "rejected":
      terminal.error(usageErrorText(root, parsed.path, parsed.reason));
      return EXIT_ERROR;
  }
}

async function runCommand(command: Command, invocation: Invocation, terminal: Terminal): Promise<number> {
  try {
    await command.run?.(invocation);
    return 0;
  } catch (error) {
    const { message } = toError(error);
    const exitCode = error instanceof CommandError ? error.exitCode : EXIT_ERROR;
    if (message !== "") terminal.error(`Error: ${message}\n`);
    return exitCode;
  }
}

function usageErrorText(root: Program, path: readonly Command[], reason: string): string {
  const error = `Error: ${reason}\n`;
  return `${error}${usageText(root, path)}\n${root.repeatsUsageErrors ? error : ""}`;
}

function unknownCommandText(root: Program, word: string): string {
  const error = `Error: unknown command ${JSON.stringify(word)} for "${root.name}"\n`;
  const meant = suggestions(root, word);
  const hint =
    meant.length === 0 ? "" : `\nDid you mean this?\n${meant.map((name) => `\t${name}\n`).join("")}\n`;
  return `${error}${hint}Run '${root.name} --help' for usage.\n${root.repeatsUsageErrors ? error : ""}`;
}
