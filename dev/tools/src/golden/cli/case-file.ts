/** Parses the `.case` files, whose grammar is in `dev/tools/golden/README.md`. */

import { readFileSync } from "node:fs";
import { basename } from "node:path";

const ACTIONS = [
  "send",
  "close",
  "until",
  "signal",
  "wait",
  "stop",
  "pause",
  "watchers",
  "server",
  "file",
  "capture",
] as const;

/** A command, in the foreground or (`start`) in the background. */
export interface Command {
  readonly kind: "command" | "start";
  readonly name: string;
  readonly command: string;
  readonly input: { shown: string; bytes: Buffer }[];
  readonly options: Record<string, string>;
  readonly captures: { name: string; pattern: RegExp }[];
}

export interface Action {
  readonly kind: "heading" | (typeof ACTIONS)[number];
  readonly args: string[];
  readonly text: string;
}

export interface Case {
  readonly name: string;
  readonly header: { title: string; topology: string; server: string };
  readonly steps: (Command | Action)[];
}

type Fail = (lineIndex: number, message: string) => never;

const TOPOLOGIES = ["none", "single", "three", "tls"];
const RUN_OPTIONS = [
  "hex",
  "first-line",
  "no-usage",
  "no-stdout",
  "keep-stderr",
  "sort",
  "capture",
  "timeout",
  "retry",
];

export function readCaseFile(path: string): Case {
  const name = basename(path, ".case");
  const lines = readFileSync(path, "utf8").split("\n");
  const fail: Fail = (index, text) => {
    throw new Error(`${name}.case:${index + 1}: ${text}`);
  };

  const header = { title: name, topology: "single", server: "" };
  let at = 0;
  for (; at < lines.length && lines[at]!.trim() !== ""; at++) {
    const match = /^([a-z-]+):\s*(.*)$/.exec(lines[at]!);
    if (!match) fail(at, 'a header line reads "key: value"');
    Object.assign(header, { [match[1]!]: match[2] });
  }
  if (!TOPOLOGIES.includes(header.topology)) fail(at, `unknown topology ${header.topology}`);

  const steps = [];
  let run: Command | undefined; // the command that "<" and "@" lines belong to
  for (; at < lines.length; at++) {
    const line = lines[at]!;
    if (line.trim() === "") continue;
    if (line.startsWith("<") || line.startsWith("@")) {
      if (!run) fail(at, "no command to attach this line to");
      line.startsWith("<") ? addInput(run, line, at, fail) : addOption(run, line, at, fail);
      continue;
    }
    const step = parseStep(line, at, fail);
    run = step.kind === "command" || step.kind === "start" ? step : undefined;
    steps.push(step);
  }
  return { name, header, steps };
}

function parseStep(line: string, index: number, fail: Fail): Command | Action {
  if (line.startsWith("#")) return { kind: "heading", args: [], text: line };
  if (line.startsWith("$ ")) return newCommand("command", "", line.slice(2));
  const start = /^start (\w+) \$ (.*)$/.exec(line);
  if (start) return newCommand("start", start[1]!, start[2]!);

  const [word, ...rest] = splitWords(line);
  const kind = ACTIONS.find((action) => action === word) ?? fail(index, `unknown step ${word}`);
  return { kind, args: rest, text: line };
}

function newCommand(kind: Command["kind"], name: string, command: string): Command {
  return { kind, name, command, input: [], options: {}, captures: [] };
}

// "< text" is a line of standard input, "<| text" one without its newline,
// "<x 00ff" bytes in hex, "<r 1000 z" a character repeated.
function addInput(run: Command, line: string, index: number, fail: Fail) {
  const match = /^<([|xr]?)(?: (.*))?$/.exec(line);
  if (!match) fail(index, 'an input line starts with "< ", "<| ", "<x " or "<r "');
  const [, mark, text = ""] = match;
  const [count, char] = text.split(" ");
  const bytes: Record<string, () => Buffer> = {
    "": () => Buffer.from(`${text}\n`),
    "|": () => Buffer.from(text),
    x: () => Buffer.from(text, "hex"),
    r: () => Buffer.from(char!.repeat(Number(count))),
  };
  run.input.push({ shown: line, bytes: bytes[mark!]!() });
}

function addOption(run: Command, line: string, index: number, fail: Fail) {
  const match = /^@ ([a-z-]+)(?: (.*))?$/.exec(line);
  if (!match || !RUN_OPTIONS.includes(match[1]!)) fail(index, `unknown option line ${line}`);
  const [, option = "", value = ""] = match;
  if (option !== "capture") {
    run.options[option] = value || "true";
    return;
  }
  const capture = /^(\w+) \/(.*)\/$/.exec(value);
  if (!capture) fail(index, 'a capture reads "@ capture NAME /regex/"');
  run.captures.push({ name: capture[1]!, pattern: new RegExp(capture[2]!) });
}

// Splits a command line as a shell would: blanks, '...', "..." with \ escapes,
// and \ outside quotes. Variables are replaced later, word by word.
export function splitWords(text: string) {
  const words = [];
  let word: string | undefined;
  for (let i = 0; i < text.length; i++) {
    const char = text[i];
    if (char === "'") {
      const end = text.indexOf("'", i + 1);
      word = (word ?? "") + text.slice(i + 1, end);
      i = end;
    } else if (char === '"') {
      word ??= "";
      for (i++; i < text.length && text[i] !== '"'; i++) {
        if (text[i] === "\\" && '"\\$`'.includes(text[i + 1]!)) i++;
        word += text[i];
      }
    } else if (char === "\\") {
      word = (word ?? "") + text[++i];
    } else if (char === " ") {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else {
      word = (word ?? "") + char;
    }
  }
  if (word !== undefined) words.push(word);
  return words;
}
