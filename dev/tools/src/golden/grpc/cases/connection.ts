/**
 * The HTTP/2 connection itself: settings, pings, what a stop of the server does to an open call.
 */

import http2 from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { protobuf } from "@etcd-ts/harness";
import type { CaseRun, Transcript } from "../../case-run.ts";
import type { CaseMember } from "../../sandbox.ts";
import { frame, Grpc } from "../grpc.ts";

const WATCH = "/etcdserverpb.Watch/Watch";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const out = t.file();

  out.title("settings of the server");
  const first = await connect(member);
  out.line(await settingsOf(first));
  first.destroy();
  const few = await (await t.sandbox.member({ "max-concurrent-streams": 2 }, "few")).start();
  out.title("settings with --max-concurrent-streams=2");
  const second = await connect(few);
  out.line(await settingsOf(second));
  second.destroy();

  // Pings: more often than --grpc-keepalive-min-time (5 s) causes GOAWAY; an idle
  // connection may ping every 2 h.
  out.title("pings in a row without a stream");
  await pingAway(out, await connect(member));
  out.title("pings in a row with an open watch");
  const busy = await connect(member);
  const watch = busy.request({
    ":method": "POST",
    ":path": WATCH,
    "content-type": "application/grpc",
    te: "trailers",
  });
  watch.on("error", () => {});
  watch.write(frame(protobuf.encode("etcdserverpb.WatchRequest", { create_request: { key: "a" } })));
  await sleep(300);
  await pingAway(out, busy);
  const lenient = await (await t.sandbox.member({ "grpc-keepalive-min-time": "1ms" }, "lenient")).start();
  out.title("pings 20 ms apart with a watch and --grpc-keepalive-min-time=1ms");
  const session = await connect(lenient);
  const stream = session.request({
    ":method": "POST",
    ":path": WATCH,
    "content-type": "application/grpc",
    te: "trailers",
  });
  stream.on("error", () => {});
  stream.write(frame(protobuf.encode("etcdserverpb.WatchRequest", { create_request: { key: "a" } })));
  await sleep(300);
  await pingAway(out, session, 20);

  await stopping(t);
}

function connect(member: CaseMember): Promise<http2.ClientHttp2Session> {
  return new Promise((resolve) => {
    const session = http2.connect(member.proxyUrl ?? member.clientUrl);
    session.on("error", () => {});
    session.once("remoteSettings", () => resolve(session));
  });
}

async function settingsOf(session: http2.ClientHttp2Session) {
  await sleep(100);
  const {
    maxConcurrentStreams,
    initialWindowSize,
    maxFrameSize,
    maxHeaderListSize,
    enablePush,
    headerTableSize,
  } = session.remoteSettings;
  return JSON.stringify({
    maxConcurrentStreams,
    initialWindowSize,
    maxFrameSize,
    maxHeaderListSize,
    enablePush,
    headerTableSize,
  });
}

async function pingAway(out: Transcript, session: http2.ClientHttp2Session, gapMs = 0) {
  let goaway: string | undefined;
  session.on("goaway", (code, _lastStream, data) => {
    goaway = `GOAWAY code ${code} ${JSON.stringify(data ? String(data) : "")}`;
  });
  let responded = 0;
  for (let i = 0; i < 6 && !goaway && !session.destroyed; i++) {
    await new Promise((resolve) => {
      if (
        !session.ping(() => {
          responded += 1;
          resolve(undefined);
        })
      )
        resolve(undefined);
      setTimeout(resolve, 500);
    });
    await sleep(gapMs);
  }
  await sleep(300);
  out.line(goaway ?? `no GOAWAY, ${responded} answers`);
  session.destroy();
}

// What an open watch and a put see while SIGTERM stops the server.
async function stopping(t: CaseRun) {
  const member = await (await t.sandbox.member({}, "stopped")).start();
  const grpc = new Grpc(t, member);
  const watch = grpc.open("a watch while the server is stopped by SIGTERM", WATCH);
  watch.send({ create_request: { key: "a" } });
  await watch.receive(1);
  let goaway = "none";
  grpc.session.on("goaway", (code) => {
    goaway = `code ${code}`;
  });
  const startedAt = Date.now();
  const exit = member.stop();
  await watch.ended(15_000);
  const seconds = (Date.now() - startedAt) / 1000;
  grpc.out.line(
    `GOAWAY ${goaway}; the watch ends ${seconds < 5 ? "at once" : seconds < 10 ? "after some seconds" : "late"}, ${watch.status === undefined ? "without a status" : `status ${watch.status} ${watch.statusText}`}`,
  );
  await exit;
  grpc.close();
}
