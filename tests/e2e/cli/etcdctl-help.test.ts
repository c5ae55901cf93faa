/**
 * Compares the commands and flags of this etcdctl with upstream's help, including kinds and
 * defaults.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { test } from "node:test";
import { type Command, helpText, runProgram } from "@etcd-ts/command-line";
import { ROOT } from "@etcd-ts/etcdctl";
import { upstream, withoutUpstream } from "@etcd-ts/harness";

function upstreamHelp(names: readonly string[]): string {
  return execFileSync(upstream("etcdctl"), [...names, "--help"], { encoding: "utf8" });
}

/** For example "--rev int (default 0)". Includes the flags of the parent commands. */
function flagsIn(help: string): readonly string[] {
  const lines = [...help.matchAll(/^ {2,}(?:-\w, )?(--\S+(?: [a-z]+)?) {2,}.*?(\(default [^)]*\))?$/gm)];
  return lines.map(([, head, initial = ""]) => `${head} ${initial}`.trim()).sort();
}

function commandsIn(help: string): readonly string[] {
  const [, list = ""] =
    /^(?:Available Commands:|Key-value commands)$([\s\S]*?)^(?:Flags:|Use )/m.exec(help) ?? [];
  return [...list.matchAll(/^ {2}([a-z-]+) /gm)].map(([, name]) => name!).sort();
}

test("etcdctl has upstream's commands and flags", { skip: withoutUpstream("etcdctl") }, () => {
  let count = 0;
  const compare = (path: readonly Command[]): void => {
    const names = path.slice(1).map(({ name }) => name);
    const [theirs, ours] = [upstreamHelp(names), helpText(ROOT, path)];
    const own = path.at(-1)!;
    const added = own.commands.filter(({ isOwn }) => isOwn).map(({ name }) => name);
    assert.deepEqual(commandsIn(ours), [...commandsIn(theirs), ...added].sort(), names.join(" "));
    assert.deepEqual(flagsIn(ours), flagsIn(theirs), names.join(" "));
    count++;
    for (const child of own.commands.filter(({ isHidden, isOwn }) => !isHidden && !isOwn))
      compare([...path, child]);
  };
  compare([ROOT]);
  assert.ok(count > 50, `${count} commands`);
  const options = execFileSync(upstream("etcdctl"), ["options"], { encoding: "utf8" });
  assert.equal(flagsIn(options).length, ROOT.flags.length);
});

test("a rejected flag gets upstream's message", { skip: withoutUpstream("etcdctl") }, async () => {
  for (const words of [
    ["get", "--bogus"],
    ["endpoint", "--bogus"],
    ["role", "--cluster"],
  ]) {
    const theirs = spawnSync(upstream("etcdctl"), words, { encoding: "utf8" });
    const ours: string[] = [];
    const terminal = { out: assert.fail, error: (text: string) => void ours.push(text), isPerson: false };
    assert.equal(await runProgram(ROOT, words, terminal), theirs.status);
    assert.equal(ours.join(""), theirs.stderr);
  }
});
