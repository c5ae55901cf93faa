/**
 * Finds the tests that set a flag or feature gate of the server, for
 * docs/reference/compatibility.md.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
/** It passes the name, directory and addresses to every member. */
const LAUNCHER = "dev/harness/src/member.ts";
/** It sets flags only to compare the error messages. */
const MESSAGES_TEST = "flag-messages.test.ts";

/**
 * Returns a test file that sets the flag or gate, itself or in a fixture that it imports. That is
 * `preferred` if it does, and otherwise the first one in `tests/`, where real servers run.
 */
export function testOf(name: string, preferred: string | undefined): string | undefined {
  const withFixtures = (file: string) => sets([file, ...fixturesOf(file)].map(read).join("\n"), name);
  if (preferred !== undefined && withFixtures(preferred)) return preferred;
  const files = readdirSync(join(ROOT, "tests"), { recursive: true, encoding: "utf8" })
    .filter(
      (file) => file.endsWith(".test.ts") && !file.endsWith(MESSAGES_TEST) && !file.includes("node_modules"),
    )
    .map((file) => `tests/${file}`)
    .sort();
  return files.find((file) => sets(read(file), name)) ?? files.find(withFixtures);
}

function sets(source: string, name: string): boolean {
  if (/^[A-Z]/.test(name)) return new RegExp(`\\b${name}=`).test(source);
  // The quote makes it an argument, not a part of an expected message or of a shell script.
  if (new RegExp(`['"\`]--${name}["\`=]`).test(source)) return true;
  // A helper can add a prefix, as in `clientTls("--discovery-")`.
  const [, prefix, rest] = /^(\w+-)(.*)/.exec(name) ?? [];
  return source.includes(`("--${prefix}")`) && source.includes(`\`${rest}=`);
}

/** A unit test imports the product by relative paths, so it has no fixtures. */
function fixturesOf(file: string): readonly string[] {
  if (!file.startsWith("tests/")) return [];
  const source = read(file);
  const relative = [...source.matchAll(/from "(\.[^"]+)"/g)].map(([, path]) => join(dirname(file), path!));
  return source.includes('"@etcd-ts/harness"') ? [...relative, LAUNCHER] : relative;
}

/** Without comments. Empty if the file does not exist. */
function read(file: string): string {
  const path = join(ROOT, file);
  return existsSync(path) ? readFileSync(path, "utf8").replace(/^\s*(\/\/|\/?\*).*$/gm, "") : "";
}
