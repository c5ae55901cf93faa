/** WebSockets on gateway paths: one text message for each JSON message, both ways. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { Body, Headers } from "../http.ts";
import { base64, exchange, Web } from "../http.ts";
import { WebSocket } from "../websocket.ts";

const OPCODES: Record<number, string> = { 1: "text", 2: "binary", 8: "close", 9: "ping", 10: "pong" };

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "bcrypt-cost": 4 })).start();
  const web = Web.of(t, member);
  const post = async (path: string, body?: Body, headers?: Headers) =>
    JSON.parse(
      (
        await exchange({ port: member.clientPort, method: "POST", path, headers, body: JSON.stringify(body) })
      ).body.toString(),
    );

  const socket = async (
    title: string,
    path: string,
    headers: Headers,
    act: (socket: WebSocket) => unknown,
    frames?: number,
  ) => {
    web.out.title(title);
    web.out.line(t.mask.text(`GET ${path} (upgrade to a WebSocket)`));
    for (const [name, value] of Object.entries(headers)) web.out.line(t.mask.text(`${name}: ${value}`));
    const ws = new WebSocket(member.clientPort, path, headers);
    for (let i = 0; i < 300 && !ws.head && !ws.closed; i++) await sleep(10);
    web.out.line("----");
    const headLines = (ws.head ?? "(no answer)").split("\r\n");
    for (const line of headLines)
      web.out.line(
        t.mask.text(
          line
            .replace(/(accept: ).*/i, `$1${ws.accepted ? "<right>" : "<wrong>"}`)
            .replace(/^Date: .*/, "Date: <date>"),
        ),
      );
    await act(ws);
    await ws.frameCount(frames!, 700);
    await sleep(150);
    for (const frame of ws.frames) {
      const text =
        frame.opcode === 8
          ? `${frame.text.length > 1 ? frame.text.readUInt16BE(0) : ""} ${frame.text.subarray(2)}`
          : String(frame.text);
      let shown = text;
      try {
        shown = JSON.stringify(t.mask.json(JSON.parse(text))) + (text.endsWith("\n") ? " (newline)" : "");
      } catch {
        /* not JSON */
      }
      web.out.line(`${OPCODES[frame.opcode]}${frame.final ? "" : " (not final)"} ${t.mask.text(shown)}`);
    }
    web.out.line(ws.closed ? "(closed by the server)" : "(still open)");
    ws.end();
  };

  await socket("range", "/v3/kv/range", {}, (ws) => ws.send(JSON.stringify({ key: base64("a") })), 1);
  await socket(
    "range, then a close",
    "/v3/kv/range",
    {},
    async (ws) => {
      ws.send(JSON.stringify({ key: base64("a") }));
      await sleep(200);
      ws.sendClose();
    },
    2,
  );
  await socket("an error", "/v3/kv/range", {}, (ws) => ws.send("{}"), 1);
  await socket("malformed JSON", "/v3/kv/range", {}, (ws) => ws.send("nonsense"), 1);
  await socket("an unknown path", "/v3/nothing", {}, (ws) => ws.send("{}"), 1);
  await socket("a path outside of the gateway", "/version", {}, () => {}, 0);
  await socket(
    "watch",
    "/v3/watch",
    {},
    async (ws) => {
      ws.send(JSON.stringify({ create_request: { key: base64("a") } }));
      await ws.frameCount(1);
      await post("/v3/kv/put", { key: base64("a"), value: base64("2") });
      await ws.frameCount(2);
      ws.send(JSON.stringify({ create_request: { key: base64("b") } }));
      await ws.frameCount(3);
      ws.send(JSON.stringify({ cancel_request: { watch_id: 0 } }));
      await ws.frameCount(4);
      ws.send(JSON.stringify({ progress_request: {} }));
    },
    5,
  );
  await post("/v3/lease/grant", { ID: 7, TTL: 100 });
  await socket(
    "keep-alive, twice",
    "/v3/lease/keepalive",
    {},
    async (ws) => {
      ws.send('{"ID":7}');
      await ws.frameCount(1);
      ws.send('{"ID":8}');
    },
    2,
  );
  await socket("close by the client", "/v3/watch", {}, (ws) => ws.sendClose(), 1);
  await socket("ping", "/v3/watch", {}, (ws) => ws.send("hello", 9), 1);
  await socket(
    "another origin",
    "/v3/watch",
    { Origin: "http://elsewhere" },
    (ws) => ws.send(JSON.stringify({ create_request: { key: base64("a") } })),
    1,
  );
  await socket(
    "a method parameter",
    "/v3/watch?method=GET",
    {},
    (ws) => ws.send(JSON.stringify({ create_request: { key: base64("a") } })),
    1,
  );

  await post("/v3/auth/user/add", { name: "root", password: "p" });
  await post("/v3/auth/user/grant", { user: "root", role: "root" });
  await post("/v3/auth/enable", {});
  const { token } = await post("/v3/auth/authenticate", { name: "root", password: "p" });
  t.mask.name(token ?? "-", "token");
  // Watches, since a unary call gives no response before the client closes.
  const watch = (ws: WebSocket) => ws.send(JSON.stringify({ create_request: { key: base64("a") } }));
  await socket("auth on, no token", "/v3/watch", {}, watch, 1);
  await socket(
    "a token as a subprotocol",
    "/v3/watch",
    { "Sec-WebSocket-Protocol": `Bearer, ${token}` },
    watch,
    1,
  );
  await socket(
    "a wrong token as a subprotocol",
    "/v3/watch",
    { "Sec-WebSocket-Protocol": "Bearer, nonsense" },
    watch,
    1,
  );
  await socket("a token as a cookie", "/v3/watch", { Cookie: `token=${token}` }, watch, 1);
  await socket("a token in the Authorization header", "/v3/watch", { Authorization: token }, watch, 1);
  await socket("another subprotocol", "/v3/watch", { "Sec-WebSocket-Protocol": "nothing" }, watch, 1);
}
