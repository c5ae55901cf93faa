import assert from "node:assert/strict";
import { test } from "node:test";
import { createResponseHeader, createWatchResponse } from "@etcd-ts/proto";
import { joinEvents } from "./joined-events.ts";

/**
 * Each letter is a response: `e` has a small event, `L` a large one, `f` is a fragment and `p` a
 * progress notification. At a space, the next response has not arrived yet. Returns the revision
 * and the number of events of each result.
 */
async function join(script: string): Promise<string> {
  let revision = 0;
  const responses = {
    isReadable: true,
    async *[Symbol.asyncIterator]() {
      for (const [i, letter] of [...script].entries()) {
        if (letter === " ") continue;
        this.isReadable = script[i + 1] !== " ";
        yield createWatchResponse({
          header: createResponseHeader({ revision: ++revision }),
          events: letter === "p" ? [] : [new Uint8Array(letter === "L" ? 20_000 : 10)],
          fragment: letter === "f",
        });
      }
    },
  };
  const results = [];
  for await (const { header, events } of joinEvents(responses))
    results.push(`${header!.revision}:${events.length}`);
  return results.join(" ");
}

test("available events are batched under the latest header, without waiting for more", async () => {
  assert.equal(await join("eee e ee"), "3:3 4:1 6:2");
});

test("progress notifications and fragments keep their order", async () => {
  assert.equal(await join("eeppeeffe"), "2:2 3:0 4:0 6:2 7:1 8:1 9:1");
});

test("a batched watch response is bounded", async () => {
  assert.equal(await join("LeLLe"), "2:2 3:1 5:2");
  assert.equal(await join("e".repeat(1001)), "1000:1000 1001:1");
});
