import assert from "node:assert/strict";
import { test } from "node:test";
import { createRangeResponse, encodeKeyValue, RangeResponseCodec } from "@etcd-ts/proto";
import { jsonText, messageJson } from "./go-json.ts";
import { render } from "./printable.ts";
import { byteLine, quoted, textBytes } from "./text.ts";

test("bytes are quoted as Go quotes them", () => {
  const cases: readonly (readonly [string | Uint8Array, string])[] = [
    ["plain", '"plain"'],
    ['say "hi"\\', '"say \\"hi\\"\\\\"'],
    ["a\tb\nc\x01", '"a\\tb\\nc\\x01"'],
    ["wörld €", '"wörld €"'],
    ["no\u00a0break \u{10ffff}", '"no\\u00a0break \\U0010ffff"'],
    [Uint8Array.of(0, 0xff, 0x80, 0x61, 0xc3), '"\\x00\\xff\\x80a\\xc3"'],
  ];
  for (const [value, text] of cases) assert.equal(quoted(Buffer.from(value)), text);
});

test("keys and values are printed raw, or in hex", () => {
  const bytes = Uint8Array.of(0xff, 0x0a);
  assert.deepEqual([...textBytes(byteLine(bytes, false))], [0xff, 0x0a, 0x0a]);
  assert.equal(String(textBytes(byteLine(bytes, true))), "\\xff\\x0a\n");
});

test("a message is printed as the JSON of Go's struct", () => {
  const keyValue = { key: Buffer.from("a<b"), value: Buffer.alloc(0), createRevision: 2, modRevision: 3 };
  const kv = encodeKeyValue({ ...keyValue, version: 2, lease: 2n ** 62n });
  const response = createRangeResponse({
    header: { clusterId: 2n ** 64n - 1n, memberId: 1n, revision: 3, raftTerm: 2 },
    kvs: [kv],
    count: 1,
  });
  assert.equal(
    messageJson(RangeResponseCodec.typeName, response).text,
    '{"header":{"cluster_id":18446744073709551615,"member_id":1,"revision":3,"raft_term":2},' +
      '"kvs":[{"key":"YTxi","create_revision":2,"mod_revision":3,"version":2,"lease":4611686018427387904}],"count":1}',
  );
  assert.equal(
    jsonText({ text: "<&>", none: undefined, list: [1n, null] }),
    '{"text":"\\u003c\\u0026\\u003e","list":[1,null]}',
  );
});

test("an unsupported output format is rejected", () => {
  const printable = { simple: () => ["x\n"], json: () => "{}" };
  assert.equal(String(render(printable, "simple")), "x\n");
  assert.throws(() => render(printable, "table"), /table not supported as output format/);
});
