/**
 * What can follow on an unfinished command line. The scripts for shells request it with the hidden
 * command `__complete`. Scripts of upstream etcd work too: it has the same command, whose response
 * ends with a line that says whether files can follow.
 *
 *     $ etcdctl __complete endpoint he
 *     health	Checks the healthiness of endpoints specified in `--endpoints` flag
 *     :4
 */

import type { Command } from "./command.ts";
import type { Flag } from "./flag-table.ts";
import { findCommand, flagsOf, HELP_COMMAND, valueFlag } from "./parse.ts";

/** The hidden commands that shells call. The second one omits the descriptions. */
export const COMPLETION_COMMANDS = ["__complete", "__completeNoDesc"];
const FILES = ":0";
const NO_FILES = ":4";

export interface Choices {
  readonly words: readonly { readonly name: string; readonly text?: string }[];
  readonly hasFiles: boolean;
}

export function choicesText({ words, hasFiles }: Choices, hasTexts: boolean): string {
  const lines = words.map(({ name, text }) => (hasTexts && text ? `${name}\t${text}` : name));
  return `${[...lines, hasFiles ? FILES : NO_FILES].join("\n")}\n`;
}

/** Returns the completions of the last word, which is unfinished and can be empty. */
export function choicesFor(root: Command, typed: readonly string[]): Choices {
  const word = typed.at(-1) ?? "";
  const before = typed.slice(0, -1);
  const { path, rest, stray } = findCommand(root, before);
  const own = path.at(-1)!;
  if (before.includes("--")) return { words: [], hasFiles: true };
  const flag = valueFlag(path, before.at(-1) ?? "");
  if (flag !== undefined) return valuesOf(flag, word);
  if (word.startsWith("-")) return flagChoices(path, word);
  if (own === HELP_COMMAND) return choicesFor(root, [...rest, word]);
  const commands = path.length === 1 ? [...own.commands, HELP_COMMAND] : own.commands;
  if (own.commands.length > 0)
    return beginningWith(word, stray.length > 0 ? [] : commands.filter(({ isHidden }) => !isHidden));
  if (own.choices === undefined) return { words: [], hasFiles: true };
  return beginningWith(word, rest.length > 0 ? [] : own.choices.map((name) => ({ name })));
}

function flagChoices(path: readonly Command[], word: string): Choices {
  const [name, value] = word.split("=", 2);
  const flags = flagsOf(path).filter(({ isHidden }) => !isHidden);
  if (value !== undefined) {
    const flag = flags.find((known) => `--${known.name}` === name);
    return flag === undefined ? { words: [], hasFiles: true } : valuesOf(flag, value);
  }
  const all = [...flags, { name: "help", text: `help for ${path.at(-1)!.name}` }];
  return beginningWith(
    word,
    all.map((flag) => ({ name: `--${flag.name}`, text: flag.text })),
  );
}

function valuesOf({ choices }: Flag, word: string): Choices {
  if (choices === undefined) return { words: [], hasFiles: true };
  return beginningWith(
    word,
    choices.map((name) => ({ name })),
  );
}

function beginningWith(word: string, words: Choices["words"]): Choices {
  return { words: words.filter(({ name }) => name.startsWith(word)), hasFiles: false };
}
