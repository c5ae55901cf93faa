import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { editableJson, indentJson, jsonErrorOf, restyleJson } from "./json.ts";

test("JSON is indented without a change of its content", () => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      assert.equal(indentJson(JSON.stringify(value)), JSON.stringify(value, null, 2));
    }),
  );
  assert.equal(indentJson("[9007199254740993,1.0]"), "[\n  9007199254740993,\n  1.0\n]");
});

test("an edit changes only what was edited, in every style", () => {
  for (const stored of [
    '{"b":7,"2":9007199254740993,"b":[1.0,1e999,{}],"\\u00e4":"\\/ , : \\" "}',
    '{"a": 7, "b": [1, 2]}\n',
    ' { "a" : 7, "b" : [1, {}] }\r\n',
    '{\n\t"a": 7,\n\t"b": []\n}\n',
    '{\r\n    "a": [\r\n        7\r\n    ]\r\n}',
    '{\n  "a":   7,\n\n  "b": [1, 2]\n}\n\n',
  ]) {
    const shown = editableJson(stored);
    assert.match(shown, /^\{\r?\n/);
    assert.equal(restyleJson(shown, stored), stored);
    assert.equal(restyleJson(shown.replace("7", "8"), stored), stored.replace("7", "8"));
  }
  const irregular = '{"a":1, "b": 2,"c" :3}';
  assert.equal(restyleJson(editableJson(irregular), irregular), irregular);
});

test("new content gets the stored style", () => {
  assert.equal(restyleJson('{"a":1,\n"b":2}', '{"a": 1}\n'), '{"a": 1, "b": 2}\n');
  assert.equal(restyleJson('{"a":[1]}\n', '{\n\t"a": 1\n}'), '{\n\t"a": [\n\t\t1\n\t]\n}');
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      assert.equal(restyleJson(JSON.stringify(value, null, 3), "[null,{}]"), JSON.stringify(value));
    }),
  );
});

test("a syntax error has the position of the first wrong token", () => {
  for (const marked of [
    '{"a":1^',
    '{\n  "a": 1,\n^}',
    '{"a" ^1}',
    "[1,{},[] ^2]",
    "[^01]",
    '[^"a]',
    "{^a:1}",
    "[1^}",
    "{}^,",
    "^",
  ]) {
    const lines = marked.split("^")[0]!.split("\n");
    const position = { line: lines.length, column: lines.at(-1)!.length + 1 };
    assert.deepEqual(jsonErrorOf(marked.replace("^", "")), position, marked);
  }
  assert.equal(jsonErrorOf(' {"a": [1]}\n'), undefined);
});
