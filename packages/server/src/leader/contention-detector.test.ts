import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields, Logger } from "@etcd-ts/base";
import { MemberLogger } from "../log/member-logger.ts";
import { ContentionDetector } from "./contention-detector.ts";

test("a late heartbeat is logged with upstream's wording, and only a late one", () => {
  const reported: unknown[] = [];
  const warn = (_caller: string, message: string, fields?: LogFields) =>
    reported.push({ message, ...fields });
  const logger = { warn, named: () => logger } as unknown as Logger;
  const memberLogger = new MemberLogger(logger, 1n, 2n);
  const watch = new ContentionDetector(100, (to, exceededMs) =>
    memberLogger.heartbeatLate(to, 100, exceededMs),
  );
  for (const nowMs of [0, 100, 300, 550]) watch.onSent(0xan, nowMs);
  watch.onSent(0xbn, 2000);
  watch.reset();
  watch.onSent(0xan, 9000);
  assert.deepEqual(reported, [
    {
      message:
        "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
      to: "a",
      "heartbeat-interval": "100ms",
      "expected-duration": "200ms",
      "exceeded-duration": "50ms",
    },
  ]);
});
