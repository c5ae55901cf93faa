/**
 * A trivial unary handler for a load generator:
 *
 *     scripts/run packages/grpc/src/server/engine.bench.ts 18080 &
 *     h2load -c 50 -m 20 -n 500000 -d body.bin \
 *       -H 'content-type: application/grpc' -H 'te: trailers' \
 *       http://127.0.0.1:18080/bench.Echo/Fixed
 *
 * `Fixed` returns 28 bytes at once, `Later` responds at the end of the turn, `Size` returns as many
 * bytes as the first four bytes of the request say.
 */

import { createServer } from "node:net";
import { GrpcServer } from "./grpc-server.ts";
import type { UnaryCall } from "./types.ts";

const waiting: UnaryCall[] = [];
const server = new GrpcServer({
  onTurnEnd() {
    for (const call of waiting) call.respond(RESPONSE);
    waiting.length = 0;
  },
});
const RESPONSE = Buffer.alloc(28, 1);

server.addUnary("/bench.Echo/Fixed", (call) => call.respond(RESPONSE));
server.addUnary("/bench.Echo/Later", (call) => waiting.push(call));
server.addUnary("/bench.Echo/Size", (call, request) => {
  call.respondInto(request.readUInt32BE(0), fill, 7);
});

function fill(value: number, target: Buffer, position: number): number {
  const size = target.readUInt32BE(position - 4); // the prefix that was just written
  target.fill(value, position, position + size);
  return position + size;
}

const port = Number(process.argv[2] ?? 18_080);
createServer((socket) => server.accept(socket, undefined)).listen(port, "127.0.0.1", () =>
  console.log(`listening on ${port}`),
);
