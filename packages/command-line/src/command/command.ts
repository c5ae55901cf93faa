/**
 * The parts of a command: name and texts, flags, and either a function or subcommands. The tables
 * in `commands/` are the only source for parsing, help and completion.
 */

import { type Flag, type FlagTable, type FlagValues, tableFlags, type ValuesOf } from "./flag-table.ts";

export interface Invocation<Values = FlagValues> {
  readonly args: readonly string[];
  readonly flags: Values;
  /** Flags that were given. All others have their defaults. */
  readonly given: { readonly has: (name: keyof Values & string) => boolean };
  /** The arguments after `--`, which `args` also contains. Undefined if there was no `--`. */
  readonly behindDashes: readonly string[] | undefined;
}

export interface Command {
  readonly name: string;
  /** The line after "Usage:", without the names of the parents. */
  readonly use: string;
  readonly text: string;
  /** Additional text for the command's own help: how it reads its input, examples. */
  readonly more?: string;
  readonly flags: readonly Flag[];
  readonly commands: readonly Command[];
  /** Returns why these arguments are invalid. Called before anything else. */
  readonly validateArgs?: (args: readonly string[]) => string | undefined;
  readonly run?: ((invocation: Invocation) => void | Promise<void>) | undefined;
  /** The title under which the program's help lists the command. */
  readonly group?: string;
  /** Other names that people may try. The error suggests the right one. */
  readonly alsoCalled?: readonly string[];
  /** A command of an earlier release: it works, but help does not show it. */
  readonly isHidden?: boolean;
  /** Upstream does not have this command. */
  readonly isOwn?: boolean;
  /** What shells offer as its argument. Undefined: files. */
  readonly choices?: readonly string[];
  /** Do not parse flags: all words after the command's name are its arguments. */
  readonly takesAnyWords?: boolean;
}

/** The top command, and how its program words its messages. */
export interface Program extends Command {
  /** Print the error again at the end of the usage text. */
  readonly repeatsUsageErrors: boolean;
  /** Help refers to the command `options` for the program's own flags. */
  readonly hasOptionsCommand: boolean;
}

interface CommandParts<Own extends FlagTable, Inherited extends FlagTable>
  extends Partial<Omit<Command, "flags" | "run">> {
  readonly name: string;
  readonly text: string;
  readonly flags?: Own;
  /** The table of a parent, if `run` reads its flags. It only determines their types. */
  readonly inherits?: Inherited;
  readonly run?: (
    invocation: Invocation<NoInfer<ValuesOf<Own> & InheritedValues<Inherited>>>,
  ) => void | Promise<void>;
}

/**
 * While it infers, the compiler has `never` for a missing table, which would erase the other one.
 */
type InheritedValues<T extends FlagTable> = [T] extends [never] ? unknown : ValuesOf<T>;

export function command<
  const Own extends FlagTable = Record<never, never>,
  Inherited extends FlagTable = never,
>(parts: CommandParts<Own, Inherited>): Command {
  const flags = tableFlags(parts.flags ?? {});
  const run = parts.run as Command["run"]; // the parser fills in the values from the same tables
  return { use: `${parts.name} [flags]`, commands: [], ...parts, flags, run };
}

/** Ends a command with an error text and an exit code. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** Exit codes of upstream etcd. Permanent. */
export const EXIT_ERROR = 1;
export const EXIT_BAD_FEATURE = 4;
export const EXIT_BAD_ARGUMENTS = 128;
