import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { insertByKey } from "./permission-order.ts";

test("permissions with equal keys end up in upstream's order", () => {
  const hash = createHash("sha256");
  let random = 1;
  for (let role = 0; role < 120; role++) {
    let items: { key: Uint8Array; grant: number }[] = [];
    for (let grant = 0; grant < 55; grant++) {
      random = (random * 48271) % 2147483647;
      items = insertByKey(items, { key: Uint8Array.of(random % (2 + (role % 30))), grant });
    }
    hash.update(`${items.map(({ grant }) => grant).join()},\n`);
  }
  // Recorded from the same loop in Go 1.26, with append and sort.Sort.
  assert.equal(hash.digest("hex"), "25dcffa9eabba58b352830d5234a5afc9a32f053c282b2dbac526ad0bcd3a565");
});
