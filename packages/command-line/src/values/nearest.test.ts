import assert from "node:assert/strict";
import { test } from "node:test";
import { nearestName } from "./nearest.ts";

const NAMES = ["name", "data-dir", "config-file", "listen-client-urls", "listen-peer-urls", "cors"];

test("nearestName finds the intended name for a typo", () => {
  const meant = {
    "listen-client-url": "listen-client-urls",
    datadir: "data-dir",
    DATA_DIR: "data-dir",
    nmae: "name",
    port: undefined, // half of it is another word
    config: "config-file",
    listen: undefined, // two names begin with it
    nothing: undefined,
    "": undefined,
  };
  for (const [word, expected] of Object.entries(meant))
    assert.equal(nearestName(word, NAMES), expected, word);
});
