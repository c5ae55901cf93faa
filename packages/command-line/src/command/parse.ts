/**
 * Finds the command, arguments and flags in the words of a command line, by the rules of the
 * library that upstream uses: any unique prefix names a command, flags of the program may stand
 * anywhere, and `--` ends the flags.
 */

import { type Command, command, type Invocation } from "./command.ts";
import type { Flag, FlagValue, FlagValues } from "./flag-table.ts";
import { parseFlagValue } from "./flag-value.ts";

export type Parsed =
  | ({ readonly kind: "run"; readonly command: Command } & Invocation)
  /**
   * Help was requested, or a group was called without a command. `stray`: a word that is not a
   * command.
   */
  | { readonly kind: "help"; readonly path: readonly Command[]; readonly stray?: string | undefined }
  | { readonly kind: "unknown-topic"; readonly topic: readonly string[] }
  | { readonly kind: "unknown-command"; readonly word: string }
  | { readonly kind: "rejected"; readonly path: readonly Command[]; readonly reason: string };

/** `help endpoint health` is the same as `endpoint health --help`. All programs have it. */
export const HELP_COMMAND = command({
  name: "help",
  use: "help [command] [flags]",
  text: "Help about any command",
  run: () => {},
});
const HELP_FLAG: Flag = { name: "help", short: "h", kind: "bool", initial: false, text: "" };

export function parse(root: Command, words: readonly string[]): Parsed {
  const { path, rest, stray } = findCommand(root, words);
  const command = path.at(-1)!;
  if (path.length === 1 && stray.length > 0) return { kind: "unknown-command", word: stray[0]! };
  const values = new FlagReader(path);
  if (command.takesAnyWords)
    return {
      kind: "run",
      command,
      args: rest,
      flags: values.flags,
      given: values.given,
      behindDashes: undefined,
    };
  const reason = values.read(rest);
  if (reason !== undefined) return { kind: "rejected", path, reason };
  if (values.flags.help === true) return { kind: "help", path };
  if (command === HELP_COMMAND) return parseTopic(root, values.args);
  if (command.run === undefined)
    return { kind: "help", path, stray: values.args.find((word) => word !== "") };
  const { args, flags, given, behindDashes } = values;
  const rejection = command.validateArgs?.(args) ?? values.missing();
  if (rejection !== undefined) return { kind: "rejected", path, reason: rejection };
  return { kind: "run", command, args, flags, given, behindDashes };
}

function parseTopic(root: Command, topic: readonly string[]): Parsed {
  const { path, stray } = findCommand(root, topic);
  return path.length === 1 && stray.length > 0 ? { kind: "unknown-topic", topic } : { kind: "help", path };
}

interface Found {
  readonly path: Command[];
  /** All words that name no command. */
  readonly rest: string[];
  /** The first word that should name a command but does not, and the words after it. */
  readonly stray: readonly string[];
}

/** Follows the words that name commands down the tree. */
export function findCommand(root: Command, words: readonly string[]): Found {
  const path = [root];
  const rest: string[] = [];
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!;
    if (word === "--") return { path, rest: [...rest, ...words.slice(i)], stray: [] };
    // An empty word names nothing: scripts call `etcdctl "$FLAGS" get a`.
    const isName = isWord(word) && word !== "";
    const next = isName ? childOf(path, word) : undefined;
    if (next !== undefined) path.push(next);
    else if (isName && path.at(-1)!.commands.length > 0) {
      const stray = words.slice(i);
      return { path, rest: [...rest, ...stray], stray };
    } else {
      rest.push(word);
      if (takesNextWord(path, word) && i + 1 < words.length) rest.push(words[++i]!);
    }
  }
  return { path, rest, stray: [] };
}

function childOf(path: readonly Command[], word: string): Command | undefined {
  const commands = [...path.at(-1)!.commands, ...(path.length === 1 ? [HELP_COMMAND] : [])];
  const exact = commands.find(({ name }) => name === word);
  const prefixed = commands.filter(({ name, isHidden }) => !isHidden && name.startsWith(word));
  return exact ?? (prefixed.length === 1 ? prefixed[0] : undefined);
}

function isWord(word: string): boolean {
  return !word.startsWith("-") || word === "-";
}

/**
 * Whether `word` is a flag whose value is the next word. An unknown flag counts as one, because it
 * may belong to a command that follows: `--consistency s get a`.
 */
function takesNextWord(path: readonly Command[], word: string): boolean {
  const isSwitch = ({ kind, name, short }: Flag) =>
    kind === "bool" && (word === `--${name}` || word === `-${short}`);
  return /^(--[^=]+|-[^-=])$/.test(word) && ![...flagsOf(path), HELP_FLAG].some(isSwitch);
}

/** The flag whose value is the word after this one. */
export function valueFlag(path: readonly Command[], word: string): Flag | undefined {
  if (isWord(word) || word.includes("=")) return undefined;
  const flag = word.startsWith("--")
    ? flagsOf(path).find(({ name }) => name === word.slice(2))
    : flagsOf(path).find(({ short }) => short === word.slice(1));
  return flag?.kind === "bool" ? undefined : flag;
}

/** The flags of the last command and of all its parents, which it takes too. */
export function flagsOf(path: readonly Command[]): readonly Flag[] {
  return path.toReversed().flatMap(({ flags }) => flags);
}

class FlagReader {
  readonly args: string[] = [];
  behindDashes: readonly string[] | undefined = undefined;
  private readonly known: readonly Flag[];
  private readonly values: Record<string, FlagValue> = {};
  readonly given = new Set<string>();

  constructor(path: readonly Command[]) {
    this.known = [...flagsOf(path), HELP_FLAG];
    for (const { name, initial } of this.known) this.values[name] = initial;
  }

  get flags(): FlagValues {
    return this.values;
  }

  /** Returns the reason if a word is rejected. */
  read(words: readonly string[]): string | undefined {
    for (let i = 0; i < words.length; i++) {
      const word = words[i]!;
      if (word === "--") {
        this.behindDashes = words.slice(i + 1);
        this.args.push(...this.behindDashes);
        return undefined;
      }
      if (isWord(word)) this.args.push(word);
      else {
        const taken = word.startsWith("--")
          ? this.readLong(word, words[i + 1])
          : this.readShort(word, words[i + 1]);
        if (typeof taken === "string") return taken;
        if (taken) i++;
      }
    }
    return undefined;
  }

  missing(): string | undefined {
    const missing = this.known.filter(({ name, required }) => required === true && !this.given.has(name));
    if (missing.length === 0) return undefined;
    return `required flag(s) ${missing.map(({ name }) => `"${name}"`).join(", ")} not set`;
  }

  /** Returns true if the next word was the flag's value, or the reason if the flag is rejected. */
  private readLong(word: string, next: string | undefined): boolean | string {
    const at = word.indexOf("=");
    const name = at < 0 ? word.slice(2) : word.slice(2, at);
    const flag = this.known.find((candidate) => candidate.name === name);
    if (flag === undefined) return name === "" ? `bad flag syntax: ${word}` : `unknown flag: --${name}`;
    if (at >= 0) return this.set(flag, word.slice(at + 1)) ?? false;
    if (flag.kind === "bool") return this.set(flag, "true") ?? false;
    if (next === undefined) return `flag needs an argument: --${name}`;
    return this.set(flag, next) ?? true;
  }

  private readShort(word: string, next: string | undefined): boolean | string {
    const short = word[1]!;
    const flag = this.known.find((candidate) => candidate.short === short);
    if (flag === undefined) return `unknown shorthand flag: '${short}' in ${word}`;
    if (flag.kind === "bool" && word[2] !== "=") {
      const rejection = this.set(flag, "true");
      return rejection ?? (word.length > 2 ? this.readShort(`-${word.slice(2)}`, next) : false);
    }
    if (word.length > 2) return this.set(flag, word.slice(word[2] === "=" ? 3 : 2)) ?? false;
    if (next === undefined) return `flag needs an argument: '${short}' in ${word}`;
    return this.set(flag, next) ?? true;
  }

  private set(flag: Flag, text: string): string | undefined {
    const value = parseFlagValue(flag.kind, text);
    if (!value.ok) {
      const shown = flag.short === undefined ? `--${flag.name}` : `-${flag.short}, --${flag.name}`;
      return `invalid argument ${JSON.stringify(text)} for "${shown}" flag: ${value.reason}`;
    }
    const more = Array.isArray(value.value) && this.given.has(flag.name);
    this.values[flag.name] = more
      ? [...(this.values[flag.name] as readonly string[]), ...(value.value as readonly string[])]
      : value.value;
    this.given.add(flag.name);
    return undefined;
  }
}
