import assert from "node:assert/strict";
import { test } from "node:test";
import { cachedDataVersionTag } from "node:v8";
import { delayOptimization } from "./runtime.ts";

test("V8 accepts cached code again after a delay of optimization, which only Node 20 has", () => {
  const tag = cachedDataVersionTag();
  delayOptimization(true);
  const delayedTag = cachedDataVersionTag();
  delayOptimization(false);
  assert.equal(delayedTag !== tag, process.version.startsWith("v20."));
  assert.equal(cachedDataVersionTag(), tag);
});
