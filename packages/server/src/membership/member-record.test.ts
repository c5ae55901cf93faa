import assert from "node:assert/strict";
import { test } from "node:test";
import { parseGoJson } from "./go-json.ts";
import {
  decodeMemberContext,
  decodeMemberRecord,
  encodeMemberRecord,
  type MemberRecord,
} from "./member-record.ts";

const published: MemberRecord = {
  id: 7101852577860610209n,
  peerUrls: ["http://127.0.0.1:23800"],
  isLearner: false,
  name: "n1",
  clientUrls: ["http://127.0.0.1:23790"],
};

test("a member is written with upstream's keys, in its order", () => {
  assert.equal(
    encodeMemberRecord(published),
    '{"id":7101852577860610209,"peerURLs":["http://127.0.0.1:23800"],"name":"n1","clientURLs":["http://127.0.0.1:23790"]}',
  );
});

test("a member record omits unset fields, except peer URLs", () => {
  const record: MemberRecord = { id: 1n, peerUrls: [], isLearner: true, name: "", clientUrls: [] };
  assert.equal(encodeMemberRecord(record), '{"id":1,"peerURLs":[],"isLearner":true}');
});

test("a member record round-trips with its exact ID", () => {
  assert.deepEqual(decodeMemberRecord(encodeMemberRecord(published)), published);
});

test("angle brackets, ampersands and line separators are escaped as upstream escapes them", () => {
  const json = encodeMemberRecord({ ...published, name: "<a&b>\u2028" });
  assert.ok(json.includes('"name":"\\u003ca\\u0026b\\u003e\\u2028"'), json);
  assert.equal(decodeMemberRecord(json)?.name, "<a&b>\u2028");
});

test("a long digit sequence inside a JSON string stays a string", () => {
  assert.deepEqual(parseGoJson('{"name":"12345678901234567890","id":12345678901234567890}'), {
    name: "12345678901234567890",
    id: 12345678901234567890n,
  });
});

test("no name is mistaken for an ID", () => {
  for (const name of ["\u{f0000}a", "\u{f0000}1", '","id":12345678901234567890'])
    assert.deepEqual(decodeMemberRecord(encodeMemberRecord({ ...published, name })), { ...published, name });
});

test("a promotion record is marked as such and has no peer URLs", () => {
  const context = decodeMemberContext('{"id":5,"peerURLs":null,"isPromote":true}');
  assert.equal(context?.isPromote, true);
  assert.deepEqual(context?.member.peerUrls, []);
});

test("JSON that describes no member is rejected", () => {
  for (const text of ["", "null", "[]", "{}", '{"id":"5"}', '{"id":-1}', '{"id":05}', '{"id":0.5}', "{"])
    assert.equal(decodeMemberContext(text), undefined, text);
});
