import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultsOf, parseFlagValue } from "@etcd-ts/command-line";
import { withEnvironment } from "./environment.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";

const INVOCATION = {
  args: [],
  flags: defaultsOf(GLOBAL_FLAGS),
  given: new Set<string>(),
  behindDashes: undefined,
};
const SECOND = 1e9;

test("unusual values of environment variables are interpreted as by upstream", () => {
  const flagOf = (name: keyof typeof GLOBAL_FLAGS, text: string, hasVariableTimeout = false) => {
    const variables = { [`ETCDCTL_${name.toUpperCase().replaceAll("-", "_")}`]: text };
    return withEnvironment(INVOCATION, variables, { hasVariableTimeout }).invocation.flags[name];
  };
  for (const text of ["0", "1ns", "-1s", "1"])
    assert.equal(flagOf("command-timeout", text), 5 * SECOND, text);
  assert.equal(flagOf("command-timeout", "1m"), 60 * SECOND);
  assert.equal(flagOf("command-timeout", "1s", true), SECOND);
  assert.equal(flagOf("insecure-transport", "no"), false);
  assert.deepEqual(flagOf("endpoints", '"a:1",b:2'), ["a:1", "b:2"]);
});

test("a list with an unbalanced quote is rejected with its position", () => {
  const places = { '"a""b': 6, '"a"b': 3, 'xx,a"b': 5, 'éé,"a"b': 8, 'xx,"abc,': 9 };
  for (const [text, column] of Object.entries(places)) {
    const parsed = parseFlagValue("strings", text);
    assert.match(
      parsed.ok ? "" : parsed.reason,
      new RegExp(`^parse error on line 1, column ${column}:`),
      text,
    );
  }
});
