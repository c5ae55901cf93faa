import assert from "node:assert/strict";
import { test } from "node:test";
import { createRangeResponse, encodeKeyValue, RangeResponseCodec } from "@etcd-ts/proto";
import { jsonText, messageJson } from "./go-json.ts";
import { render } from "./printable.ts";
import { byteLine, textBytes } from "./text.ts";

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
