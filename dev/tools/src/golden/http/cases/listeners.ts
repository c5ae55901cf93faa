/**
 * Which listener serves what: one port for both, split ports, metrics ports; HTTP/1.1 and HTTP/2 on
 * one port.
 */

import http2 from "node:http2";
import { freePort } from "@etcd-ts/harness";
import type { CaseRun } from "../../case-run.ts";
import type { Headers } from "../http.ts";
import { Web } from "../http.ts";

const PATHS = [
  "/version",
  "/health",
  "/livez",
  "/readyz",
  "/livez/serializable_read",
  "/readyz/linearizable_read",
  "/metrics",
  "/debug/vars",
  "/v3/kv/range",
  "/members",
  "/raft",
  "/nothing",
  "/",
];
const brief = { show: { body: (text: string) => (text.length > 200 ? "<long body>\n" : text) } };

export default async function run(t: CaseRun) {
  // One port.
  const one = await (await t.sandbox.member({ "listen-metrics-urls": await metricsUrl(t) }, "m1")).start();
  await paths(Web.of(t, one), "client port");
  await paths(new Web(t, { port: portOf(String(one.settings["listen-metrics-urls"])) }), "metrics port");
  for (const [title, headers] of [
    ["plain GET", {}],
    ["with application/grpc", { "content-type": "application/grpc" }],
    [
      "POST to the gateway",
      { ":method": "POST", ":path": "/v3/kv/range", "content-type": "application/json" },
    ],
    ["GET health", { ":path": "/health" }],
  ] as const) {
    await overHttp2(t, one.clientPort, `HTTP/2 on the client port: ${title}`, {
      ":path": "/version",
      ...headers,
    });
  }
  await overHttp2(t, one.peerPort, "HTTP/2 on the peer port", { ":path": "/version" });
  await overHttp2(t, portOf(String(one.settings["listen-metrics-urls"])), "HTTP/2 on the metrics port", {
    ":path": "/health",
  });
  const web = Web.of(t, one);
  await web.get("upgrade to h2c", "/version", {
    headers: {
      Connection: "Upgrade, HTTP2-Settings",
      Upgrade: "h2c",
      "HTTP2-Settings": "AAMAAABkAARAAAAAAAIAAAAA",
    },
  });
  await web.send("HTTP/1.1 with content type application/grpc", "POST", "/etcdserverpb.KV/Range", {
    headers: { "Content-Type": "application/grpc" },
    body: "",
  });

  // Two ports.
  const two = await t.sandbox.member({}, "m2");
  two.httpPort = await freePort();
  t.mask.literal(`127.0.0.1:${two.httpPort}`, "<m2-http>");
  two.settings["listen-client-http-urls"] = `http://127.0.0.1:${two.httpPort}`;
  await two.start();
  await paths(Web.of(t, two, { file: "split" }), "http port");
  const split = new Web(t, { port: two.clientPort, file: "split" });
  for (const path of ["/version", "/health"])
    await split.get(`grpc port, HTTP/1.1: ${path}`, path, { timeoutMs: 3000 });
  await overHttp2(t, two.clientPort, "grpc port: HTTP/2 GET", { ":path": "/version" }, "split");
  await overHttp2(
    t,
    two.clientPort,
    "grpc port: HTTP/2 with application/grpc",
    { ":path": "/version", "content-type": "application/grpc", ":method": "POST" },
    "split",
  );
  await overHttp2(t, two.httpPort, "http port: HTTP/2 GET", { ":path": "/version" }, "split");
}

async function metricsUrl(t: CaseRun) {
  const port = await freePort();
  t.mask.literal(`127.0.0.1:${port}`, "<metrics>");
  return `http://127.0.0.1:${port}`;
}

const portOf = (url: string) => Number(new URL(url).port);

async function paths(web: Web, what: string) {
  for (const path of PATHS) await web.get(`${what}: GET ${path}`, path, brief);
  await web.post(`${what}: POST /v3/kv/range`, "/v3/kv/range", { key: "YQ==" });
}

function overHttp2(t: CaseRun, port: number, title: string, headers: Headers, file?: string) {
  const out = t.file(file);
  out.title(title);
  return new Promise((resolve) => {
    const session = http2.connect(`http://127.0.0.1:${port}`);
    let finished = false;
    const finish = (text: string) => {
      if (finished) return;
      finished = true;
      out.line(text);
      clearTimeout(timer);
      session.destroy();
      resolve(undefined);
    };
    const timer = setTimeout(() => finish("---- no answer"), 3000);
    session.on("error", () => finish("---- not HTTP/2"));
    session.on("close", () => finish("---- not HTTP/2"));
    const request = session.request({ ":method": "GET", ...headers });
    let body = "";
    let head: http2.IncomingHttpHeaders = {};
    request.on("error", () => finish("---- not HTTP/2"));
    request.on("response", (got) => {
      head = got;
    });
    request.on("data", (data) => {
      body += data;
    });
    request.on("end", () => {
      if (!head[":status"]) {
        finish("---- not HTTP/2");
        return;
      }
      const { ":status": status, date, ...rest } = head;
      const fields = Object.entries(rest)
        .map(([name, value]) => `${name}: ${t.mask.text(String(value))}`)
        .sort();
      finish(
        [`---- ${status} (HTTP/2)`, ...fields, ...(body ? [`  ${t.mask.text(body.trimEnd())}`] : [])].join(
          "\n",
        ),
      );
    });
    request.end();
  });
}
