import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { choicesFor, choicesText } from "./choices.ts";
import { type Command, command } from "./command.ts";
import { SCRIPTS } from "./completion.ts";

const leaf = (parts: Partial<Omit<Command, "flags" | "run">> & { readonly name: string }): Command =>
  command({ text: "", run: () => {}, ...parts });
const TOOL = command({
  name: "tool",
  text: "",
  flags: {
    form: ["string", "", "a form", { short: "f", choices: ["json", "table"] }],
    file: ["string", "", "a file"],
  },
  commands: [
    command({ name: "endpoint", text: "of endpoints", commands: [leaf({ name: "health" })] }),
    leaf({ name: "old", isHidden: true }),
    leaf({ name: "completion", choices: ["bash", "zsh"] }),
  ],
});

test("completion offers the words that can follow on a command line", () => {
  const lines: Readonly<Record<string, string>> = {
    "": "endpoint completion help :4",
    e: "endpoint :4",
    "--file x endpoint ": "health :4",
    "endpoint nothing ": ":4",
    "endpoint health ": ":0",
    "endpoint health --f": "--form --file :4",
    "-f ": "json table :4",
    "--form=j": "json :4",
    "--file ": ":0",
    "completion ": "bash zsh :4",
    "help endpoint h": "health :4",
    "-- e": ":0",
  };
  for (const [line, response] of Object.entries(lines))
    assert.equal(
      choicesText(choicesFor(TOOL, line.split(" ")), false)
        .trim()
        .replaceAll("\n", " "),
      response,
      line,
    );
  assert.match(choicesText(choicesFor(TOOL, ["e"]), true), /^endpoint\tof endpoints$/m);
});

test("bash completion passes the line as it was typed", () => {
  const typed = "tool --endpoints=http://a:1,b:2 endpoint ";
  const script = `tool() { echo "$#:$*"; echo :4; }
    ${SCRIPTS.bash("tool")}
    COMP_LINE="${typed}behind"; COMP_POINT=${typed.length}; _tool; echo "\${COMPREPLY[*]}"`;
  const { stdout } = spawnSync("bash", ["-c", script], { encoding: "utf8" });
  assert.equal(stdout.trim(), "4:__completeNoDesc --endpoints=http://a:1,b:2 endpoint");
});
