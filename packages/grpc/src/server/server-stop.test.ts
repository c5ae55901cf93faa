import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { describe, it } from "node:test";
import { PREFACE } from "../http2/frame.ts";
import {
  call,
  ECHO,
  echoServer,
  raw,
  SlowSocket,
  STREAM,
  serve,
  session,
  someTurns,
  start,
} from "../testing/started-server.ts";
import { frame, message, requestFields, settings, WireClient } from "../testing/wire-client.ts";
import { GrpcServer } from "./grpc-server.ts";
import type { UnaryCall } from "./types.ts";

describe("stopping", () => {
  it("a graceful stop finishes open calls, then closes the connections", async () => {
    const server = new GrpcServer();
    const seen = new Promise<UnaryCall>((resolve) => server.addUnary(ECHO, (unary) => resolve(unary)));
    const port = await serve(server);
    const response = call(session(`http://127.0.0.1:${port}`), ECHO, message(""));
    const unary = await seen;
    const stopped = server.stop(60_000);
    unary.respond(Buffer.from("done"));
    assert.equal((await response).status, "0");
    await stopped;
    assert.equal(server.connectionCount, 0);
    assert.equal((await raw(port)).length, 0, "others are turned away");
  });

  it("a graceful stop ends long-lived streams when no other call is left", async () => {
    const server = echoServer();
    server.markOpenEnded(STREAM);
    const seen = new Promise<UnaryCall>((resolve) => server.addUnary(ECHO, (unary) => resolve(unary)));
    const port = await serve(server);
    const watcher = session(`http://127.0.0.1:${port}`).request({
      ":method": "POST",
      ":path": STREAM,
      "content-type": "application/grpc",
    });
    watcher.on("error", () => {});
    watcher.write(message("first"));
    await once(watcher, "data");
    const response = call(session(`http://127.0.0.1:${port}`), ECHO, message(""));
    const unary = await seen;
    const stopped = server.stop(60_000);
    watcher.write(message("during the stop"));
    assert.match(String((await once(watcher, "data"))[0]), /during the stop/);
    unary.respond(Buffer.from("done"));
    assert.equal((await response).status, "0");
    await stopped;
  });

  it("an unresponsive client still gets the final GOAWAY with the last stream ID", async () => {
    const { server, port } = await start();
    const response = raw(port, PREFACE, settings());
    while (server.connectionCount === 0) await new Promise(setImmediate);
    await server.stop(60_000);
    const LAST_SERVED_0 = frame(7, 0, 0, Buffer.alloc(8));
    assert.ok((await response).includes(LAST_SERVED_0));
  });

  it("a graceful stop aborts calls that outlast its timeout", async () => {
    const server = new GrpcServer();
    const reasons: number[] = [];
    const seen = new Promise<void>((resolve) => {
      server.addUnary(
        ECHO,
        () => resolve(),
        (_call, reason) => reasons.push(reason),
      );
    });
    const port = await serve(server);
    const response = call(session(`http://127.0.0.1:${port}`), ECHO, message(""));
    const unknownClient: Socket = connect(port, "127.0.0.1");
    unknownClient.on("error", () => {});
    await seen;
    await server.stop(10);
    await response;
    assert.deepEqual(reasons, [4]);
  });

  it("at a stop, a slow client still gets the last response", async (test) => {
    test.mock.timers.enable({ apis: ["setTimeout"] });
    const server = echoServer();
    const socket = new SlowSocket();
    const block = new WireClient().block(requestFields(ECHO));
    const request = [frame(1, 4, 1, block), frame(0, 1, 1, message("x"))];
    server.accept(socket as unknown as Socket, Buffer.concat([PREFACE, settings(), ...request]));
    const stopped = server.stop(60_000);
    await someTurns();
    test.mock.timers.tick(1000); // the client does not respond to the ping
    await someTurns();
    test.mock.timers.tick(10_000);
    assert.equal(socket.destroyed, false);
    while (!socket.writableFinished) {
      socket.takeMore();
      await someTurns();
    }
    assert.equal(server.connectionCount, 1);
    test.mock.timers.tick(1000); // nor does it close its side
    await stopped;
  });
});
