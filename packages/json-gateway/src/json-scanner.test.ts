import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { JsonScanner } from "./json-scanner.ts";
import { JsonToken } from "./json-token.ts";

/** Scans the text and records the events. */
function scan(text: string, chunkBytes = Number.POSITIVE_INFINITY) {
  const token = new JsonToken(1000);
  const events: string[] = [];
  const scanner = new JsonScanner(
    {
      onOpen: () => events.push(token.quoted()),
      onClose: () => events.push("end"),
      onName: () => events.push(`${token.text()}:`),
      onScalar: () => events.push(`${token.quoted()} at ${token.line}:${token.column}`),
      onTextFault: (reason) => events.push(reason),
    },
    token,
  );
  const bytes = Buffer.from(text);
  let end = 0;
  while (end < bytes.length && !scanner.isWhole && scanner.syntaxError === undefined) {
    const chunk = Buffer.from(bytes.subarray(end, end + chunkBytes));
    end += scanner.read(chunk, 0);
  }
  const { syntaxError } = scanner;
  if (syntaxError === undefined) scanner.end();
  const state = syntaxError ?? (scanner.isWhole ? "whole" : scanner.isEmpty ? "empty" : "cut off");
  return { state, end, events };
}

test("JSON tokens are reported in order, with their positions", () => {
  assert.deepEqual(scan(' {"a":[1,\n "ä", "b"],"c\\n":{"d":null}} garbage'), {
    state: "whole",
    end: 39,
    events: [
      ...["{", "a:", "[", "1 at 1:7", '"ä" at 2:2', '"b" at 2:7', "end"],
      ...["c\n:", "{", "d:", "null at 2:23", "end", "end"],
    ],
  });
});

test("every JSON value is scanned correctly across any chunk boundaries", () => {
  fc.assert(
    fc.property(fc.json(), fc.integer({ min: 1, max: 7 }), (text, chunkBytes) => {
      const whole = scan(text);
      assert.deepEqual([whole.state, whole.end], ["whole", Buffer.byteLength(text)]);
      assert.deepEqual(scan(text, chunkBytes), whole);
    }),
  );
});

test("a truncated JSON value is reported, unless the prefix is itself valid", () => {
  const text = '{"a":[1.5e3,true,null,"x\\u00e4"],"b":{}}';
  for (let end = 1; end < text.length; end++) assert.equal(scan(text.slice(0, end)).state, "cut off");
  assert.equal(scan(" \t\r\n").state, "empty");
});

test("JSON syntax errors are reported with upstream's texts", () => {
  const cases: Record<string, string> = {
    '{"a":1,}': "invalid character '}' looking for beginning of object key string",
    "{'a':1}": "invalid character '\\'' looking for beginning of object key string",
    key: "invalid character 'k' looking for beginning of value",
    '{"a":01}': "invalid character '1' after object key:value pair",
    '{"a" 1}': "invalid character '1' after object key",
    "[1 2]": "invalid character '2' after array element",
    nonsense: "invalid character 'o' in literal null (expecting 'u')",
    '"a\\x"': "invalid character 'x' in string escape code",
    '"\\u00g0"': "invalid character 'g' in \\u hexadecimal character escape",
    '"a\nb"': "invalid character '\\n' in string literal",
    "-x": "invalid character 'x' in numeric literal",
    "1.x": "invalid character 'x' after decimal point in numeric literal",
    "1ex": "invalid character 'x' in exponent of numeric literal",
    "\ufeff{}": "invalid character 'ï' looking for beginning of value",
  };
  for (const [text, syntaxError] of Object.entries(cases)) assert.equal(scan(text).state, syntaxError);
});

test("JSON nesting is limited, and scanned without recursion", () => {
  assert.equal(scan("[".repeat(10_000) + "]".repeat(10_000)).state, "whole");
  assert.equal(scan("[".repeat(10_001)).state, "invalid character '[' exceeded max depth");
  assert.equal(scan('{"a":'.repeat(10_001)).state, "invalid character '{' exceeded max depth");
});
