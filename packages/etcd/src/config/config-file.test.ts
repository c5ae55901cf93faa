/** Valid forms of the configuration file, and the messages for invalid ones. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readConfigFile } from "./config-file.ts";

function nameIn(text: string): string {
  const file = readConfigFile(text);
  assert.ok(file.ok, text);
  return file.value.settings.name;
}

test("only the first YAML document of a configuration file is used", () => {
  const texts = [
    "name: a\n---\n",
    "---\nname: a\n",
    "name: a\n---\nname: b\n",
    "name: a\n...\n[\n",
    "name: a\n...\n}}\n",
    "name: a\n---\n}\n",
    "{name: a}",
  ];
  for (const text of texts) assert.equal(nameIn(text), "a", text);
  for (const text of ["", "---\n---\nname: b\n"]) assert.equal(nameIn(text), "default", text);
});

test("invalid YAML, such as an unexpanded template, is reported with its line", () => {
  const table: Readonly<Record<string, string>> = {
    "a: 1\ncors: [a, b\nx: 1\n": "line 3: did not find expected ',' or ']'",
    "a: 1\nname: {a: b\n": "line 3: did not find expected ',' or '}'",
    "a: 1\nname: a: b\n": "line 2: mapping values are not allowed in this context",
    "a: 1\n  name: a\n": "line 2: mapping values are not allowed in this context",
    "a: 1\nname a\n": "line 2: could not find expected ':'",
    "a: 1\n\tname: a\n": "line 2: found character that cannot start any token",
    "a: 1\nname: %a\n": "line 2: found character that cannot start any token",
    'a: 1\nname: "a\n': "line 3: found unexpected end of stream",
    "a: 1\nname: {{ .Name }}\n": 'line 2: invalid map key: {".Name":null}',
    "a: 1\nname: *b\n": "line 2: unknown anchor 'b' referenced",
    "*b\n": "unknown anchor 'b' referenced",
    "<<: *b\n": "unknown anchor 'b' referenced",
    "a: &a [*a]\n": "anchor 'a' value contains itself",
    "a: &a\n  b: {c: *a}\n": "line 2: anchor 'a' value contains itself",
    "<<: 3\n": "map merge requires map or sequence of maps as the value",
    "a: &a [1]\nb: {<<: *a}\n": "line 2: map merge requires map or sequence of maps as the value",
    [aliasesOfAliases(9)]: "document contains excessive aliasing",
    "a: \u0001\n": "control characters are not allowed",
    ": : :\n  - [": "did not find expected key",
  };
  for (const [text, reason] of Object.entries(table)) {
    const file = readConfigFile(text);
    assert.deepEqual(file, { ok: false, reason: `error converting YAML to JSON: yaml: ${reason}` }, text);
  }
});

test("YAML merge keys are supported", () => {
  for (const text of ["x: &x {name: a}\n<<: *x\n", "x: &x {name: a}\n<<: [*x, {name: b}]\n"])
    assert.equal(nameIn(text), "a", text);
});

/** A short text whose value has ten times as many parts after each line. */
function aliasesOfAliases(lines: number): string {
  const line = (i: number) => `a${i}: &a${i} [${Array(10).fill(i === 0 ? "x" : `*a${i - 1}`)}]\n`;
  return Array.from({ length: lines }, (_, i) => line(i)).join("");
}

test("unknown configuration keys are reported with a suggestion", () => {
  const file = readConfigFile(
    [
      "nmae: a",
      "Snapshot-Count: 5",
      "cert-file: x",
      "peer-transport-securty: {cert-file: x}",
      "client-transport-security: {cert-fil: x}",
      "something-else: 1",
    ].join("\n"),
  );
  assert.ok(file.ok);
  assert.deepEqual(Object.fromEntries(file.value.unknownKeys), {
    nmae: "name",
    "cert-file": "client-transport-security.cert-file",
    "peer-transport-securty": "peer-transport-security",
    "client-transport-security.cert-fil": "client-transport-security.cert-file",
    "something-else": undefined,
  });
});
