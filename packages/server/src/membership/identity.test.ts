import assert from "node:assert/strict";
import { test } from "node:test";
import { computeClusterId, computeMemberId } from "./identity.ts";

test("member and cluster IDs equal upstream's for the same flags", () => {
  const member = computeMemberId(["http://127.0.0.1:23800"], "tok1");
  assert.equal(member.toString(16), "628ed94ad692e8a1");
  assert.equal(computeClusterId([member]).toString(16), "ddcdf4f4fbba999b");
});

test("the ID of a member added later includes the time of its addition, in seconds", () => {
  const id = computeMemberId(["http://127.0.0.1:23999"], "", 1795328332);
  assert.equal(id.toString(16), "1877a8f747d6c012");
});

test("the member ID does not depend on the order of peer URLs", () => {
  assert.equal(
    computeMemberId(["http://b:1", "http://a:1"], "t"),
    computeMemberId(["http://a:1", "http://b:1"], "t"),
  );
});
