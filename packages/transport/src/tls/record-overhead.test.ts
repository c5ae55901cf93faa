import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { mock, test } from "node:test";
import type { TLSSocket } from "node:tls";
import { RecordOverhead, TLS_OVERHEAD_BYTES } from "./record-overhead.ts";

const PERIOD_MS = 100;

test("only a connection whose TLS records carry no data is closed", () => {
  let nowMs = 0;
  mock.timers.enable({ apis: ["setTimeout"] });
  mock.method(performance, "now", () => nowMs);
  const ended: string[] = [];
  const overhead = new RecordOverhead((secured) => ended.push((secured as unknown as Connection).name));
  class Connection extends EventEmitter {
    bytesRead = 0;
    readonly wire = { bytesRead: 300 };

    constructor(readonly name: string) {
      super();
      overhead.watch(this as unknown as TLSSocket, this.wire as unknown as Socket);
    }
  }
  const [talking, changingKeys, late, slow] = ["talking", "changing keys", "late", "slow"].map(
    (name) => new Connection(name),
  );
  for (let period = 0; period < 10; period++) {
    talking!.wire.bytesRead += 39_000; // A thousand pings, each in a record of its own.
    talking!.bytesRead += 17_000;
    changingKeys!.wire.bytesRead += Math.ceil(TLS_OVERHEAD_BYTES / 10);
    slow!.wire.bytesRead += 8203; // Half of a full record.
    slow!.bytesRead += (period % 2) * 16_384;
    late!.emit("close");
    late!.wire.bytesRead += 1_000_000;
    nowMs += PERIOD_MS;
    mock.timers.tick(PERIOD_MS);
  }
  assert.deepEqual(ended, ["changing keys"]);
  mock.reset();
});
