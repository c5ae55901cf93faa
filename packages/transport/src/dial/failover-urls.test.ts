import assert from "node:assert/strict";
import { test } from "node:test";
import { FailoverUrls } from "./failover-urls.ts";

test("the working URL stays first through late failures of another and through updates", () => {
  const urls = new FailoverUrls(["a", "b"]);
  urls.failed("a");
  urls.failed("a");
  urls.replace(["new", "a", "b"]);
  assert.deepEqual(urls.candidates, ["b", "new", "a"]);
  urls.replace(["c"]);
  assert.equal(urls.current, "c");
});
