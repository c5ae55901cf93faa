/**
 * `watch [KEY [RANGE_END]] [-- COMMAND ARGS…]`. `watch -i` reads such lines, and `progress`, from
 * standard input.
 */

import { errorText } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  EXIT_ERROR,
  type Program,
  parse,
  type ValuesOf,
} from "@etcd-ts/command-line";
import {
  createWatchResponse,
  decodeEvent,
  decodeKeyValue,
  ERRORS,
  EventType,
  type WatchCreateRequest,
  type WatchResponse,
  WatchResponseCodec,
} from "@etcd-ts/proto";
import { EXIT_BAD_INPUT, EXIT_INTERRUPTED } from "../exit-codes.ts";
import { nextLine } from "../input/lines.ts";
import { splitWords } from "../input/words.ts";
import { writeInBackground } from "../output/background-write.ts";
import { headerFields, keyValueFields } from "../output/fields.ts";
import { jsonText, messageJson } from "../output/go-json.ts";
import { messageFormats, type Printable, render } from "../output/printable.ts";
import { quoted, type Text, textBytes } from "../output/text.ts";
import { BufferedWatch } from "../session/buffered-watch.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments, keyRange } from "./arguments.ts";
import { keyValueLines } from "./get.ts";
import { runUserProgram } from "./run-program.ts";

const KEY_VARIABLE = "ETCDCTL_WATCH_KEY";
const END_VARIABLE = "ETCDCTL_WATCH_RANGE_END";
const END_AND_PREFIX = "`range_end` and `--prefix` are mutually exclusive";

const FLAGS = {
  interactive: ["bool", false, "Interactive mode", { short: "i" }],
  prefix: ["bool", false, "Watch on a prefix if prefix is set"],
  rev: ["int", 0, "Revision to start watching"],
  "prev-kv": ["bool", false, "get the previous key-value pair before the event happens"],
  "progress-notify": ["bool", false, "get periodic watch progress notification from server"],
} as const;

type WatchFlags = ValuesOf<typeof FLAGS>;

export const watchCommand: Command = command({
  name: "watch",
  use: "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...] [flags]",
  text: "Watches events stream on keys or prefixes",
  group: "Key-value commands",
  flags: FLAGS,
  run: action(
    async (session, args) => {
      if (session.flags.interactive) return watchLines(session);
      const plan = planOf(args, session.flags, session.invocation.behindDashes);
      await follow(session, await watchingOf(session, plan), plan.program);
      throw new CommandError(EXIT_INTERRUPTED, "watch is canceled by the server");
    },
    { variables: [KEY_VARIABLE, END_VARIABLE] },
  ),
});

interface WatchPlan {
  readonly request: Partial<WatchCreateRequest>;
  /** The command to run for each event. Empty: none. */
  readonly program: readonly string[];
}

/** `program`: the words after `--`. Undefined if there is no `--`. */
function planOf(
  args: readonly string[],
  flags: WatchFlags,
  program: readonly string[] | undefined,
): WatchPlan {
  const range = program === undefined ? args : args.slice(0, args.length - program.length);
  if (program?.length === 0)
    throw badArguments("bad number of arguments (found separator --, but no commands)");
  const prefix = flags.prefix;
  const [key, end] = keysFrom(range.length > 2 ? range.slice(0, 1) : range);
  if (end !== undefined && prefix) throw badArguments(END_AND_PREFIX);
  const request = {
    ...keyRange(end === undefined ? [key] : [key, end], { prefix, fromKey: false }),
    startRevision: flags.rev,
    prevKv: flags["prev-kv"],
    progressNotify: flags["progress-notify"],
  };
  return { request, program: program ?? [] };
}

/** Keys can come from the arguments or from the environment, but not from both. */
function keysFrom([key, end]: readonly string[]): readonly [string, string | undefined] {
  const [keyVariable = "", endVariable = ""] = [process.env[KEY_VARIABLE], process.env[END_VARIABLE]];
  if (keyVariable === "" && endVariable !== "")
    throw badArguments(`${KEY_VARIABLE} is empty but got ${END_VARIABLE}=${JSON.stringify(endVariable)}`);
  if (keyVariable === "") {
    if (key === undefined) throw badArguments("bad number of arguments");
    return [key, end];
  }
  if (key !== undefined) throw badArguments("bad number of arguments (found conflicting environment key)");
  return [keyVariable, endVariable || undefined];
}

async function watchingOf(session: Session, { request }: WatchPlan): Promise<BufferedWatch> {
  return new BufferedWatch(await session.client(), request);
}

/** Ends when the server cancels the watch. */
async function follow(session: Session, watching: BufferedWatch, program: readonly string[]): Promise<void> {
  try {
    await watching.forEach(async (response) => {
      await show(session, response, program.length > 0);
      if (program.length > 0) await runForEach(response, program);
    });
  } catch (error) {
    if (error instanceof CommandError) throw error;
    await show(session, createWatchResponse({ canceled: true, cancelReason: errorText(error) }));
  }
}

function show(session: Session, response: WatchResponse, hasChildren = false): Promise<void> {
  if (response.canceled) process.stderr.write(`watch was canceled (${cancelText(response)})\n`);
  const isProgress = !response.canceled && response.events.length === 0;
  const progress = isProgress ? `progress notify: ${response.header?.revision ?? 0}\n` : "";
  const output = render(watchOutput(response, session.hex), session.format);
  return writeInBackground(textBytes([progress, output]), hasChildren);
}

function cancelText({ cancelReason, compactRevision }: WatchResponse): string {
  if (compactRevision > 0) return ERRORS.compacted.message;
  return cancelReason === "" ? ERRORS.futureRev.message : cancelReason;
}

async function runForEach(response: WatchResponse, program: readonly string[]): Promise<void> {
  for (const bytes of response.events) {
    const { type, kv } = decodeEvent(bytes);
    const { key, value } = decodeKeyValue(kv!);
    const failure = await runUserProgram(program, {
      ETCD_WATCH_REVISION: String(response.header?.revision ?? 0),
      ETCD_WATCH_EVENT_TYPE: JSON.stringify(typeName(type)),
      ETCD_WATCH_KEY: quoted(key),
      ETCD_WATCH_VALUE: quoted(value),
    });
    if (failure === undefined) continue;
    const words = program.map((word) => JSON.stringify(word)).join(" ");
    process.stderr.write(`command [${words}] error (${failure.text})\n`);
    throw new CommandError(EXIT_ERROR, "");
  }
}

function typeName(type: EventType): string {
  return type === EventType.DELETE ? "DELETE" : "PUT";
}

function watchOutput(response: WatchResponse, hex: boolean): Printable {
  const { header, events, compactRevision, canceled } = response;
  return {
    ...messageFormats(WatchResponseCodec, response),
    simple: () => events.flatMap((event) => eventLines(event, hex)),
    fields: () => `${headerFields(header, hex)}${events.map((event) => eventFields(event, hex)).join("")}`,
    json: () =>
      jsonText({
        // A user without permission to watch gets no information about the cluster.
        Header: messageJson(
          "etcdserverpb.ResponseHeader",
          canceled && compactRevision === 0 ? {} : (header ?? {}),
        ),
        Events: events.length === 0 ? null : events.map((event) => messageJson("mvccpb.Event", event)),
        CompactRevision: compactRevision,
        Canceled: canceled,
        Created: false,
        CancelReason: "",
      }),
  };
}

function eventLines(bytes: Uint8Array, hex: boolean): Text {
  const { type, kv, prevKv } = decodeEvent(bytes);
  return [
    `${typeName(type)}\n`,
    ...(prevKv === undefined ? [] : keyValueLines(prevKv, hex)),
    ...keyValueLines(kv!, hex),
  ];
}

function eventFields(bytes: Uint8Array, hex: boolean): string {
  const { type, kv, prevKv } = decodeEvent(bytes);
  const previous = prevKv === undefined ? "" : keyValueFields(prevKv, hex, "Prev");
  return `"Type" : ${typeName(type)}\n${previous}${keyValueFields(kv!, hex)}`;
}

// ---- interactive --------------------------------------------------------------------------------

/** The commands that a line can begin with. */
const LINE_COMMANDS: Program = {
  repeatsUsageErrors: false,
  hasOptionsCommand: true,
  ...command({ name: "watch", text: "", commands: [] }),
};

async function watchLines(session: Session): Promise<void> {
  await session.client(); // a user without access is not prompted
  const watches: BufferedWatch[] = [];
  const failed = new Promise<never>((_, reject) => {
    const start = async (words: readonly string[], line: string) => {
      const plan = planOfLine(words, line);
      if (plan === undefined) return;
      const watching = await watchingOf(session, plan);
      watches.push(watching);
      follow(session, watching, plan.program).catch(reject);
    };
    readLines(watches, start).catch(reject);
  });
  return failed;
}

/** Returns undefined if the line was rejected. Further lines can follow. */
function planOfLine(words: readonly string[], line: string): WatchPlan | undefined {
  const parsed = parse({ ...LINE_COMMANDS, commands: [watchCommand] }, words);
  if (parsed.kind !== "run") throw badArguments(parsed.kind === "rejected" ? parsed.reason : line);
  try {
    return planOf(parsed.args, parsed.flags as WatchFlags, parsed.behindDashes);
  } catch (error) {
    if (!(error instanceof CommandError) || error.message !== END_AND_PREFIX) throw error;
    printError(`Invalid command ${line} (${error.message})`);
    return undefined;
  }
}

async function readLines(
  watches: readonly BufferedWatch[],
  start: (words: readonly string[], line: string) => Promise<void>,
): Promise<never> {
  for (;;) {
    const line = await nextLine();
    if (line === undefined) throw new CommandError(EXIT_BAD_INPUT, "error reading watch request line: EOF");
    const words = splitWords(line.trim());
    if (words.length === 0) printError(`Invalid command: ${line} (watch and progress supported)`);
    else if (words[0] === "progress") for (const watching of watches) watching.requestProgress();
    else if (words[0] !== "watch") printError(`Invalid command ${line} (only support watch)`);
    else if (words.length < 2 && (process.env[KEY_VARIABLE] ?? "") === "")
      printError("Invalid command watch (command type or key is not provided)");
    else await start(words, line);
  }
}

function printError(text: string): void {
  process.stderr.write(`${text}\n`);
}
