import assert from "node:assert/strict";
import { test } from "node:test";
import { type Command, command, type Program } from "./command.ts";
import { tableFlags } from "./flag-table.ts";
import { helpText } from "./help.ts";
import { parse } from "./parse.ts";
import { runProgram } from "./program.ts";
import { meantCommand } from "./suggestions.ts";

const leaf = (name: string, more: Partial<Omit<Command, "flags" | "run">> = {}): Command =>
  command({ name, text: name, run: () => {}, ...more });
const group = (name: string, ...commands: Command[]): Command => command({ name, text: name, commands });

const ROOT: Program = {
  repeatsUsageErrors: false,
  hasOptionsCommand: false,
  ...group(
    "tool",
    leaf("del", { alsoCalled: ["delete"] }),
    group("endpoint", leaf("health"), leaf("status")),
    group("lease", leaf("keep-alive"), leaf("old-list", { isHidden: true })),
  ),
};

test("suggestions find the intended command: a sibling, a synonym, or one in another group", () => {
  const meant: readonly (readonly [string, string, string | undefined])[] = [
    ["", "delete", "tool del"],
    ["", "endpiont", "tool endpoint"],
    ["", "status", "tool endpoint status"],
    ["endpoint", "healty", "tool endpoint health"],
    ["endpoint", "delete", "tool del"],
    ["lease", "keepalive", "tool lease keep-alive"],
    ["lease", "old-lits", undefined],
    ["", "nothing-like-it", undefined],
  ];
  for (const [parent, word, name] of meant) {
    const path = [ROOT, ...ROOT.commands.filter((known) => known.name === parent)];
    assert.equal(meantCommand(path, word), name, word);
  }
});

test("empty arguments are skipped when looking for the command name", () => {
  const parsed = parse(ROOT, ["", "endpoint", "", "health", "x"]);
  assert.ok(parsed.kind === "run");
  assert.deepEqual([parsed.command.name, parsed.args], ["health", ["", "", "x"]]);
  assert.equal(parse(ROOT, [""]).kind, "help");
});

test("a command's flag may precede the command, even if its value abbreviates another", () => {
  const get = command({ name: "get", text: "", flags: { consistency: ["string", "l", ""] }, run: () => {} });
  const program: Program = { ...ROOT, commands: [get, leaf("snapshot")] };
  const parsed = parse(program, ["--consistency", "s", "get", "a"]);
  assert.ok(parsed.kind === "run");
  assert.deepEqual([parsed.command.name, parsed.flags.consistency, parsed.args], ["get", "s", ["a"]]);
});

test("a command's own help shows more than the list of commands", () => {
  const documented = leaf("put", { more: "How to put." });
  const program: Program = { ...ROOT, commands: [documented] };
  assert.match(helpText(program, [program, documented]), /^put\n\nHow to put\.\n\nUsage:\n/);
  assert.doesNotMatch(helpText(program, [program]), /How to put/);
});

async function errorsOf(words: readonly string[], isPerson: boolean): Promise<string> {
  let errors = "";
  const error = (text: string) => {
    errors += text;
  };
  await runProgram(ROOT, words, { out: () => {}, error, isPerson });
  return errors;
}

test("suggestions appear on a terminal, and scripts get upstream's output", async () => {
  const hint = 'There is no command "tool endpoint healty"; did you mean "tool endpoint health"?\n';
  assert.equal(await errorsOf(["endpoint", "healty"], true), `\n${hint}`);
  assert.equal(await errorsOf(["endpoint", "healty"], false), "");
  assert.equal(await errorsOf(["endpoint"], true), "");
  assert.match(await errorsOf(["delete"], true), /did you mean "tool del"\?\n$/);
  assert.doesNotMatch(await errorsOf(["delete"], false), /mean/);
});

test("a group's flag applies to its subcommands, in any position", async () => {
  const given: boolean[] = [];
  const flags = { all: ["bool", false, "all of them"] } as const;
  const health = command({
    name: "health",
    text: "",
    inherits: flags,
    run: (it) => void given.push(it.flags.all),
  });
  const endpoint = command({ name: "endpoint", text: "", flags, commands: [health] });
  const program: Program = { ...ROOT, commands: [endpoint] };
  const terminal = { out: () => {}, error: () => {}, isPerson: false };
  for (const words of ["endpoint --all health", "endpoint health --all", "endpoint health"])
    await runProgram(program, words.split(" "), terminal);
  assert.deepEqual(given, [true, true, false]);
  for (const path of [[endpoint], [endpoint, ...endpoint.commands]])
    assert.match(helpText(program, [program, ...path]), /--all +all of them/);
});

test("the value of a flag before the command is not taken for the command", async () => {
  const program: Program = { ...ROOT, flags: tableFlags({ name: ["string", "", "a name"] }) };
  const said: string[] = [];
  const say = (text: string) => void said.push(text);
  const run = (line: string) =>
    runProgram(program, line.split(" "), { out: say, error: say, isPerson: false });
  assert.equal(await run("--name value help del"), 0);
  assert.match(said.join(""), /^del\n/);
  assert.equal(await run("--name value bogus"), 1);
  assert.match(said.join(""), /unknown command "bogus"/);
});

test("help is a command with a flag like any other", async () => {
  const responses: Readonly<Record<string, readonly [number, RegExp]>> = {
    "help del": [0, /^del\n/],
    "hel endpoint health": [0, /^health\n/],
    "help -h": [0, /tool help \[command\]/],
    "help --nosuch": [1, /unknown flag: --nosuch\nUsage:\n {2}tool help /],
    "help nosuch": [0, /Unknown help topic \[`nosuch`\]/],
    "del --help=false": [0, /^$/],
    "del --help --nosuch": [1, /unknown flag/],
  };
  for (const [line, [exitCode, text]] of Object.entries(responses)) {
    let said = "";
    const say = (part: string) => {
      said += part;
    };
    const terminal = { out: say, error: say, isPerson: false };
    assert.equal(await runProgram(ROOT, line.split(" "), terminal), exitCode, line);
    assert.match(said, text, line);
  }
});
