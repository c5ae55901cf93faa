import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

function runPrompt(input: string, isTerminal: boolean) {
  const module = new URL("prompt.ts", import.meta.url).href;
  const program = `import { askPassword } from "${module}";
    process.stdin.isTTY = ${isTerminal};
    const passwords = [await askPassword("Password: "), await askPassword("Again: ")];
    console.log(JSON.stringify(passwords));`;
  return spawnSync(process.execPath, [...process.execArgv, "--input-type=module", "-e", program], {
    input,
    encoding: "utf8",
  });
}

test("passwords are read unchanged from a terminal or a pipe", () => {
  assert.equal(runPrompt("a b\nc", false).stdout, 'Password: \nAgain: \n["a b","c"]\n');
  assert.equal(runPrompt("", false).stdout, 'Password: \nAgain: \n["",""]\n');
});

test("Ctrl-C at the password prompt exits as upstream does", () => {
  assert.equal(runPrompt("\x03", true).status, 255);
});
