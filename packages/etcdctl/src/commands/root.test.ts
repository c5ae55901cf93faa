import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import type { Command } from "@etcd-ts/command-line";
import { ROOT } from "./root.ts";

test("every declared etcdctl flag is used", () => {
  const directory = new URL("..", import.meta.url);
  const sources = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((path) => /(commands|session|input)\/.*\.ts$/.test(path) && !path.includes("test"))
    .map((path) => readFileSync(new URL(path, directory), "utf8"))
    .join("\n");
  const flagsBelow = (command: Command): readonly string[] => [
    ...command.flags.map(({ name }) => name),
    ...command.commands.flatMap(flagsBelow),
  ];
  // The bounds of revisions are read by a computed name.
  const isUsed = (name: string) =>
    new RegExp(`flags(\\.|\\[")${name}\\b|\\b${name}\\b.*\\} = flags`).test(sources) ||
    /^(min|max)-(create|mod)-rev$/.test(name);
  assert.deepEqual(
    flagsBelow(ROOT).filter((name) => !isUsed(name)),
    [],
  );
});
