import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { wordBytes, wordOf } from "./word-bytes.ts";
import { unquoted } from "./words.ts";

test("a command-line word keeps every byte", () => {
  for (const text of ["", "key", "键 🔑", "\xff", "a\xe9b\x80\x80", "\xf0\x9f\x94", "\xed\xb2\x80"]) {
    for (const bytes of [Buffer.from(text, "latin1"), Buffer.from(text)])
      assert.deepEqual(Buffer.from(wordBytes(wordOf(bytes))), bytes);
  }
});

test("escapes in quoted words are decoded to bytes", () => {
  const bytes = (text: string) => Buffer.from(wordBytes(unquoted(text)!)).toString("hex");
  assert.equal(bytes(String.raw`"\xff\101\377"`), "ff41ff");
  assert.equal(bytes(String.raw`"\xe9\x94\xae\u952e"`), "e994aee994ae");
});

test("non-UTF-8 bytes of the command line are preserved", { skip: process.platform !== "linux" }, () => {
  const module = new URL("word-bytes.ts", import.meta.url).href;
  const program = `import { programWords, wordBytes } from "${module}";
    console.log(programWords().map((word) => Buffer.from(wordBytes(word)).toString("hex")).join());`;
  const script = `exec "$0" "$@" -- x "$(printf 'a\\377b')" 键`;
  const { stdout } = spawnSync(
    "sh",
    ["-c", script, process.execPath, ...process.execArgv, "--input-type=module", "-e", program],
    { encoding: "utf8" },
  );
  assert.match(stdout, /(^|,)61ff62,e994ae\n$/);
});
