/**
 * The parts of a command: name and texts, flags, and either a function or subcommands. The tables
 * in `commands/` are the only source for parsing, help and completion.
 */

export type FlagValue = string | number | boolean | readonly string[];
export type FlagValues = Readonly<Record<string, FlagValue>>;

/** `strings` is a list separated by commas. If it is given several times, the lists are joined. */
export type FlagKind = "string" | "strings" | "bool" | "uint" | "int" | "duration";

export interface Flag {
  readonly name: string;
  readonly short?: string;
  readonly kind: FlagKind;
  readonly text: string;
  /** The default value. Durations are in nanoseconds. */
  readonly initial: FlagValue;
  /** The default as help shows it. Undefined: not shown. */
  readonly shown?: string;
  readonly required?: boolean;
  /** Values that shells offer. Undefined: files. */
  readonly choices?: readonly string[];
  /** A flag of an earlier release: it works, but help does not show it. */
  readonly isHidden?: boolean;
}

export interface Invocation {
  readonly args: readonly string[];
  readonly flags: FlagValues;
  /** Flags that were given. All others have their defaults. */
  readonly given: ReadonlySet<string>;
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
  readonly run?: (invocation: Invocation) => void | Promise<void>;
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

export function command(parts: Pick<Command, "name" | "text"> & Partial<Command>): Command {
  return { use: `${parts.name} [flags]`, flags: [], commands: [], ...parts };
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
export const EXIT_PANIC = 2;
export const EXIT_BAD_FEATURE = 4;
export const EXIT_BAD_ARGUMENTS = 128;
