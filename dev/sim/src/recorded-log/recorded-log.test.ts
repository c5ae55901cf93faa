import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { type RecordedLog, replay } from "./recorded-log.ts";

const DIRECTORY = new URL("../../testdata/", import.meta.url);

for (const name of readdirSync(DIRECTORY)) {
  const recorded = JSON.parse(readFileSync(new URL(name, DIRECTORY), "utf8")) as RecordedLog;
  test(`replaying the WAL of release ${recorded.release} gives the same keys, users, leases and members`, () => {
    assert.deepEqual(replay(recorded), recorded.expected);
  });
}
