import assert from "node:assert/strict";
import { test } from "node:test";
import { parse } from "@etcd-ts/command-line";
import { withoutConnection } from "./moved-to-etcdutl.ts";
import { ROOT } from "./root.ts";

function forwarded(line: string): readonly string[] {
  const parsed = parse(ROOT, line.split(" "));
  assert.equal(parsed.kind, "run", line);
  return parsed.kind === "run" ? withoutConnection(parsed.args) : [];
}

test("the arguments of a moved command are passed unchanged, except for connection flags", () => {
  assert.deepEqual(forwarded("snapshot restore b.db --name m1 --data-dir=d -w json"), [
    "b.db",
    "--name",
    "m1",
    "--data-dir=d",
    "-w",
    "json",
  ]);
  assert.deepEqual(forwarded("--endpoints a:1 --write-out=table snapshot status b.db --debug --user=x"), [
    "--write-out=table",
    "b.db",
  ]);
});

test("a moved command does not shadow another command's abbreviation", () => {
  const parsed = parse(ROOT, ["snapshot", "s", "b.db"]);
  assert.equal(parsed.kind === "run" && parsed.command.name, "save");
});
