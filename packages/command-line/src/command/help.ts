/** The help of a command, in upstream's layout, and suggestions for mistyped commands. */

import { formatDuration } from "@etcd-ts/base";
import { letterDistance } from "../values/nearest.ts";
import type { Command, Program } from "./command.ts";
import type { Flag } from "./flag-table.ts";
import { flagsOf, HELP_COMMAND } from "./parse.ts";

const NAME_WIDTH_MIN = 11;

/** The output of `--help`: what the command does, and its usage. */
export function helpText(program: Program, path: readonly Command[]): string {
  const { text, more } = path.at(-1)!;
  const hint = program.hasOptionsCommand ? OPTIONS_HINT(program) : "";
  return `${text}\n\n${more === undefined ? "" : `${more}\n\n`}${usageText(program, path)}${hint}`;
}

const OPTIONS_HINT = ({ name }: Program): string =>
  `Use "${name} options" for a list of global command-line options (applies to all commands).\n`;

export function usageText(program: Program, path: readonly Command[]): string {
  const own = path.at(-1)!;
  const names = path.map(({ name }) => name);
  const line = own.commands.length > 0 ? `${own.name} [command]` : own.use;
  const blocks = [`Usage:\n  ${[...names.slice(0, -1), line].join(" ")}`, ...commandBlocks(program, own)];
  if (own !== program || !program.hasOptionsCommand)
    blocks.push(`Flags:\n${flagLines([...own.flags, helpFlag(own)]).join("\n")}`);
  const inherited = flagsOf(path.slice(program.hasOptionsCommand ? 1 : 0, -1));
  if (inherited.length > 0) blocks.push(`Global Flags:\n${flagLines(inherited).join("\n")}`);
  if (own.commands.length > 0)
    blocks.push(`Use "${names.join(" ")} [command] --help" for more information about a command.`);
  return `${blocks.join("\n\n")}\n`;
}

/** The subcommands of `own`. Those of a program are grouped, if they have groups. */
function commandBlocks(program: Program, own: Command): readonly string[] {
  const shown = own.commands.filter(({ isHidden }) => !isHidden);
  const listed = own === program ? [...shown, helpCommand(program)] : shown;
  if (listed.length === 0) return [];
  const titles = new Set(listed.map(({ group = "Available Commands:" }) => group));
  const width = Math.max(NAME_WIDTH_MIN, ...listed.map(({ name }) => name.length));
  return [...titles].map((title) => {
    const ofGroup = listed.filter(({ group = "Available Commands:" }) => group === title);
    const lines = byName(ofGroup).map((shown) => `  ${shown.name.padEnd(width)} ${listText(program, shown)}`);
    return `${title}\n${lines.join("\n")}`;
  });
}

function listText({ name, hasOptionsCommand }: Program, { text, name: own, commands }: Command): string {
  const hasHint = hasOptionsCommand && commands.filter(({ isHidden }) => !isHidden).length > 1;
  return hasHint ? `${text}. Use \`${name} ${own} --help\` to see subcommands` : text;
}

/** The command `help` is listed in the last group. */
function helpCommand({ commands }: Program): Command {
  const group = commands.at(-1)?.group;
  return { ...HELP_COMMAND, ...(group === undefined ? {} : { group }) };
}

/** The program's own flags, as the command `options` shows them. */
export function optionsText(program: Program): string {
  const lines = flagLines(program.flags).join("\n");
  return `The following options can be passed to any command:\n\n${lines}\n`;
}

function byName<T extends { readonly name: string }>(items: readonly T[]): readonly T[] {
  return items.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function helpFlag({ name }: Command): Flag {
  return { name: "help", short: "h", kind: "bool", initial: false, text: `help for ${name}` };
}

function flagLines(flags: readonly Flag[]): string[] {
  const shown = flags.filter(({ isHidden }) => !isHidden);
  const rows = byName(shown).map((flag) => [flagHead(flag), flagText(flag)] as const);
  const width = Math.max(...rows.map(([head]) => head.length));
  return rows.map(([head, text]) => `${head.padEnd(width)}   ${text}`);
}

function flagHead({ name, short, kind }: Flag): string {
  const head = short === undefined ? `      --${name}` : `  -${short}, --${name}`;
  return kind === "bool" ? head : `${head} ${kind}`;
}

/** Like upstream, omits a default that is zero, false or empty. */
function flagText({ text, kind, initial }: Flag): string {
  if (!initial || `${initial}` === "") return text;
  if (kind === "duration") return `${text} (default ${formatDuration(Number(initial))})`;
  return `${text} (default ${kind === "strings" ? `[${initial}]` : JSON.stringify(initial)})`;
}

/** Commands whose names begin with `word`, or differ from it in at most two letters. */
export function suggestions(root: Command, word: string): readonly string[] {
  const typed = word.toLowerCase();
  return root.commands
    .map(({ name }) => name)
    .filter((name) => name.startsWith(typed) || letterDistance(name, typed) <= 2);
}
