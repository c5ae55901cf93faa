import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Code } from "@etcd-ts/base";
import { Router } from "../server/router.ts";
import type { CallOptions, PendingCall } from "./grpc-channel.ts";
import { LocalChannel } from "./local-channel.ts";

function send(channel: LocalChannel, path: string, request: string, options?: CallOptions) {
  const messages: string[] = [];
  let call!: PendingCall;
  const code = new Promise<Code>((resolve) => {
    const onMessage = (message: Buffer) => messages.push(String(message));
    call = channel.open(path, { onMessage, onStatus: (status) => resolve(status.code) }, options);
  });
  call.send(Buffer.from(request));
  call.end();
  return { call, messages, code };
}

test("unary calls carry metadata, and end with the statuses of a socket", async () => {
  const router = new Router({ maxReceiveMessageBytes: 4 });
  router.addUnary("/s/Echo", (call, request) =>
    call.respond(Buffer.from(`${request}${call.metadata.get("m")}`)),
  );
  router.addUnary("/s/Hang", () => {});
  const channel = new LocalChannel(router);
  const echo = send(channel, "/s/Echo", "a", { metadata: ["m", "b"] });
  const hanging = send(channel, "/s/Hang", "");
  assert.deepEqual([await echo.code, echo.messages], [Code.OK, ["ab"]]);
  assert.equal(await send(channel, "/s/Other", "").code, Code.Unimplemented);
  assert.equal(await send(channel, "/s/Echo", "large").code, Code.ResourceExhausted);
  assert.equal(await send(channel, "/s/Hang", "", { timeoutMs: 1 }).code, Code.DeadlineExceeded);
  channel.close();
  assert.equal(await hanging.code, Code.Canceled);
  assert.equal(await send(channel, "/s/Echo", "").code, Code.Canceled);
});

test("a paused stream applies backpressure and loses nothing", async () => {
  const router = new Router({ streamHighWaterBytes: 2 });
  let sent = 0;
  router.addServerStream("/s/Count", (call) => {
    const onDrain = () => {
      while (sent < 10) if (!call.send(Buffer.from(`${sent++}`))) return;
      call.end();
    };
    onDrain();
    return { onDrain, onCancel() {} };
  });
  const { call, messages, code } = send(new LocalChannel(router), "/s/Count", "");
  call.pause();
  await nextTurn();
  assert.deepEqual([sent, messages], [3, []]);
  call.resume();
  assert.deepEqual([await code, messages.join("")], [Code.OK, "0123456789"]);
});
