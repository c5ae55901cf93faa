import assert from "node:assert/strict";
import { test } from "node:test";
import { pastEndOfLife } from "./node-support.ts";

test("a major version of Node is past its end of life after its last day, and an unknown one never", () => {
  const at = (version: string, time: string) => pastEndOfLife(version, Date.parse(time));
  assert.equal(at("22.12.0", "2027-04-30T23:59:59Z"), undefined);
  assert.equal(at("22.12.0", "2027-05-01T00:00:00Z"), "2027-04-30");
  assert.equal(at("23.0.0", "2026-01-01T00:00:00Z"), "2025-06-01");
  assert.equal(at("200.0.0", "2100-01-01T00:00:00Z"), undefined);
});
