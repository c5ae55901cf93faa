import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { WatchGapError } from "@etcd-ts/client/browser";
import { describeStatus, ERRORS } from "@etcd-ts/proto";
import { errorInChinese } from "./errors.ts";

/** A literal message in `new Error(`, in a status, or in a rejection by the console's server. */
const MESSAGE = /(?:new \w*Error\(|message:|\.fail\([\w.]+,|respondWithError\(\w+, \d+,)\s*(["`])(.+?)\1/g;

test("each error that the page, its server or an undo raises has a Chinese text", () => {
  const messages = ["console-page/src", "console/src", "ops/src/undo"].flatMap((name) => {
    const directory = new URL(`../../../${name}/`, import.meta.url);
    // The editor explains the errors of the Kubernetes decoder.
    return readdirSync(directory, { recursive: true, encoding: "utf8" })
      .filter((file) => /(?<!\.test|kubernetes)\.tsx?$/.test(file))
      .flatMap((file) => [...readFileSync(new URL(file, directory), "utf8").matchAll(MESSAGE)])
      .map((match) => match[2]!.replace(/\$\{.*?\}/g, "7"));
  });
  assert.ok(messages.includes("the cluster is only at revision 7"));
  assert.deepEqual(
    messages.filter((message) => errorInChinese(message) === undefined),
    [],
  );
});

test("an error is recognized inside the text of a status or a connection", () => {
  const cases = {
    [describeStatus(ERRORS.permissionDenied)]: "没有执行此操作的权限。",
    [new WatchGapError("compacted", 12).message]: "历史已压缩到修订版本 12，监听无法继续。",
    'connection error: desc = "dial tcp 10.0.0.7:2379: connect: connection refused"':
      "连接被拒绝，该成员可能没有运行。",
    "HTTP 502: Bad Gateway": "服务器返回了 HTTP 502 错误。",
    "something new": undefined,
  };
  for (const [message, chinese] of Object.entries(cases)) assert.equal(errorInChinese(message), chinese);
});
