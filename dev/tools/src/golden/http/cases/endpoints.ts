/**
 * The other endpoints of the client port: version, debug, pprof, CORS, host whitelist, switched-off
 * gateway, TLS.
 */
import type { CaseRun } from "../../case-run.ts";
import type { Json } from "../../mask.ts";
import type { Flags } from "../../sandbox.ts";
import { exchange, Web } from "../http.ts";

const ACCESS = { show: { cors: true } };

export default async function run(t: CaseRun) {
  const start = async (name: string, flags: Flags, options?: { scheme?: string; file?: string }) => {
    const member = await t.sandbox.member(flags, name);
    member.scheme = options?.scheme ?? "http";
    await member.start();
    return Web.of(t, member, { file: options?.file ?? name });
  };

  // As it comes.
  const plain = await start("plain", {});
  for (const path of [
    "/version",
    "/version/",
    "/version?x=1",
    "/Version",
    "//version",
    "/",
    "/config",
    "/config/local/log",
    "/v2",
    "/v2/stats/self",
    "/members",
    "/raft",
    "/debug",
    "/debug/",
    "/debug/requests",
    "/debug/events",
    "/debug/pprof/",
    "/debug/pprof/heap",
    "/favicon.ico",
    "/metrics/",
    "/v3",
    "/v3/",
    "/health/x",
    "/debug/vars/",
  ])
    await plain.get(`plain: ${path}`, path);
  await debugVars(plain);

  // Profiling and debug pages.
  const pprof = await start("pprof", { "enable-pprof": true });
  await profiles(pprof);
  const debug = await start("debug", { "log-level": "debug" });
  await profiles(debug);
  for (const path of ["/debug/requests", "/debug/events", "/debug/vars"])
    await debug.get(`log level debug: ${path}`, path, { show: { body: () => "<page>\n" } });

  // Access checks.
  const cors = await start("cors", { cors: "http://a.example:80,https://b.example:8080" });
  for (const [title, headers] of [
    ["no origin", {}],
    ["a listed origin", { Origin: "http://a.example:80" }],
    ["a listed origin with a port", { Origin: "https://b.example:8080" }],
    ["another origin", { Origin: "http://c.example" }],
    ["a listed origin in capitals", { Origin: "HTTP://A.EXAMPLE:80" }],
    ["a listed origin without its port", { Origin: "http://a.example" }],
    ["a listed origin with a slash", { Origin: "http://a.example:80/" }],
    ["star", { Origin: "*" }],
  ] as const) {
    await cors.get(`cors: ${title}`, "/health", { headers, ...ACCESS });
    await cors.send(`cors: OPTIONS, ${title}`, "OPTIONS", "/v3/kv/range", { headers, ...ACCESS });
  }
  await cors.post(
    "cors: gateway",
    "/v3/kv/range",
    { key: "YQ==" },
    { headers: { Origin: "http://a.example:80" }, ...ACCESS },
  );
  await cors.get("cors: an unknown path", "/nothing", {
    headers: { Origin: "http://a.example:80" },
    ...ACCESS,
  });
  for (const path of ["/health", "/nothing", "/v3/kv/range", "/metrics", "/"])
    await plain.send(`cors *: OPTIONS ${path}`, "OPTIONS", path, {
      headers: { Origin: "http://any" },
      ...ACCESS,
    });
  const star = await start("cors-star", { cors: "*" }, { file: "cors" });
  await star.get("cors=*: with an origin", "/health", { headers: { Origin: "http://any" }, ...ACCESS });

  const hosts = await start("hosts", { "host-whitelist": "127.0.0.1,good.example" });
  for (const host of [
    "127.0.0.1",
    "127.0.0.1:1",
    "good.example",
    "good.example:2379",
    "GOOD.example",
    "sub.good.example",
    "bad.example",
    "localhost",
    "[::1]:1",
  ]) {
    await hosts.get(`host "${host}"`, "/health", { headers: { Host: host }, ...ACCESS });
  }
  await hosts.post(
    "a bad host on the gateway",
    "/v3/kv/range",
    { key: "YQ==" },
    { headers: { Host: "bad.example" }, ...ACCESS },
  );
  await hosts.send("a bad host with OPTIONS", "OPTIONS", "/health", {
    headers: { Host: "bad.example" },
    ...ACCESS,
  });

  const noHosts = await t.sandbox.member({ "host-whitelist": "" }, "no-hosts");
  noHosts.launch();
  await noHosts.responds();
  const nobody = Web.of(t, noHosts, { file: "hosts" });
  for (const host of ["127.0.0.1", "bad.example"])
    await nobody.get(`empty whitelist, host "${host}"`, "/health", { headers: { Host: host }, ...ACCESS });

  // Without the gateway.
  const bare = await start("no-gateway", { "enable-grpc-gateway": "false" });
  for (const path of ["/v3/kv/range", "/v3/", "/v3beta/kv/range", "/health", "/version"])
    await bare.send(`no gateway: POST ${path}`, "POST", path, { body: "{}" });
  await bare.get("no gateway: GET /health", "/health");

  // TLS with a certificate of its own making.
  const tls = await t.sandbox.member({ "auto-tls": true, "host-whitelist": "good.example" }, "tls");
  tls.scheme = "https";
  tls.settings["listen-client-urls"] = tls.clientUrl;
  tls.settings["advertise-client-urls"] = tls.clientUrl;
  await tls.start();
  const secure = Web.of(t, tls, { file: "tls" });
  await secure.get("tls: version", "/version");
  await secure.get("tls: any host passes", "/health", { headers: { Host: "bad.example" } });
  await secure.post("tls: gateway", "/v3/kv/put", { key: "YQ==", value: "MQ==" });
  const clear = await exchange({ port: tls.clientPort, path: "/version" });
  secure.out.title("tls: a plain request");
  secure.response(clear);
}

async function debugVars(web: Web) {
  const { status, headers, body } = await exchange({ port: web.port, path: "/debug/vars" });
  const vars = JSON.parse(String(body));
  web.out.title("shape of /debug/vars");
  web.out.line(`---- ${status} ${headers["content-type"]}`);
  web.out.line(`variables: ${Object.keys(vars).sort().join(", ")}`);
  web.out.line(`cmdline is the command line: ${Array.isArray(vars.cmdline) && vars.cmdline.length > 1}`);
  web.out.line(`file_descriptor_limit: ${typeof vars.file_descriptor_limit}`);
  web.out.line(`raft.status: ${JSON.stringify(shape(vars["raft.status"]))}`);
  web.out.line(
    `layout: ${JSON.stringify(String(body).slice(0, 14))} ... ${JSON.stringify(String(body).slice(-3))}`,
  );
}

// The keys and types of a value; ids used as keys become <id>, small texts stay.
function shape(value: Json): Json {
  if (Array.isArray(value)) return value.map(shape);
  if (value !== null && typeof value === "object")
    return Object.fromEntries(
      Object.entries(value).map(([key, v]) => [key.replace(/^[0-9a-f]{14,16}$/, "<id>"), shape(v)]),
    );
  if (typeof value === "string") return /^[0-9a-f]{14,16}$/.test(value) ? "<id>" : value;
  return typeof value;
}

async function profiles(web: Web) {
  for (const path of [
    "/debug/pprof",
    "/debug/pprof/",
    "/debug/pprof/cmdline",
    "/debug/pprof/symbol",
    "/debug/pprof/heap",
    "/debug/pprof/heap?debug=1",
    "/debug/pprof/goroutine?debug=1",
    "/debug/pprof/threadcreate?debug=1",
    "/debug/pprof/block?debug=1",
    "/debug/pprof/mutex?debug=1",
    "/debug/pprof/allocs?debug=1",
    "/debug/pprof/profile?seconds=1",
    "/debug/pprof/trace?seconds=1",
    "/debug/pprof/nothing",
  ]) {
    const { status, headers } = await exchange({ port: web.port, path });
    web.out.title(`profile ${path}`);
    web.out.line(`---- ${status} ${headers?.["content-type"] ?? ""} ${headers?.location ?? ""}`.trimEnd());
  }
}
