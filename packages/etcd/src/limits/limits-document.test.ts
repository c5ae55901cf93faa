import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { limitsDocument } from "./limits-document.ts";

test("docs/reference/limits.md has the limits of the code", () => {
  const document = readFileSync(new URL("../../../../docs/reference/limits.md", import.meta.url), "utf8");
  assert.equal(document, limitsDocument());
});
