/** Routing of the gateway: methods, paths, aliases, metadata headers, deadlines. */
import type { CaseRun } from "../../case-run.ts";
import type { Headers } from "../http.ts";
import { base64, exchange, rawExchange, Web } from "../http.ts";

const KEY = { key: base64("a") };

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);

  for (const method of ["GET", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS", "TRACE", "FOO"]) {
    await web.send(`${method} on a gateway path`, method, "/v3/kv/range", {
      show: { cors: method === "OPTIONS" },
    });
  }
  for (const path of [
    "/v3",
    "/v3/",
    "/v3/kv",
    "/v3/kv/",
    "/v3/kv/range/",
    "/v3/kv/Range",
    "/v3/kv//range",
    "/v3/nothing",
    "/v3/kv/range:x",
    "/v3/kv/%72ange",
    "/v3/kv/range?key=YQ%3D%3D",
    "/v3/../v3/kv/range",
    "/v3/./kv/range",
    "/v3/kv/rangestream",
    "/v3/kv/range%2f",
    "/v3/kv/range%zz",
  ]) {
    await web.post(`path ${path}`, path, KEY);
  }
  for (const path of [
    "/v3beta/kv/range",
    "/v3alpha/kv/range",
    "/v2/keys",
    "/v2/members",
    "/etcdserverpb.KV/Range",
    "/",
    "/nothing",
    "/config",
    "/v3beta",
  ]) {
    await web.post(`path ${path}`, path, KEY);
  }
  await web.get("GET /", "/");
  await web.get("GET /v3/", "/v3/");
  await web.get("GET /v3/nothing", "/v3/nothing");
  await web.get("GET /v2/keys", "/v2/keys");

  const range = (title: string, headers?: Headers, timeoutMs?: number) =>
    web.post(title, "/v3/kv/range", KEY, { headers, timeoutMs });
  await range("Grpc-Timeout", { "Grpc-Timeout": "5S" });
  await range("Grpc-Timeout of no unit", { "Grpc-Timeout": "5" });
  await range("Grpc-Timeout of a wrong unit", { "Grpc-Timeout": "5x" });
  await range("Grpc-Timeout of words", { "Grpc-Timeout": "soon" });
  await range("Grpc-Timeout that is over", { "Grpc-Timeout": "1n" });
  await range("Grpc-Metadata-hasleader", { "Grpc-Metadata-Hasleader": "true" });
  await range("Grpc-Metadata-client-api-version", { "Grpc-Metadata-Client-Api-Version": "3.7" });
  await range("binary metadata that is not base64", { "Grpc-Metadata-Some-Bin": "!!" });
  await range("binary metadata", { "Grpc-Metadata-Some-Bin": "YQ==" });
  await range("a token while auth is off", { Authorization: "nonsense" });
  await range("X-Forwarded-For", { "X-Forwarded-For": "10.0.0.1", "X-Forwarded-Host": "x" });
  await range("X-HTTP-Method-Override", { "X-HTTP-Method-Override": "GET" });
  await web.send("GET with X-HTTP-Method-Override", "GET", "/v3/kv/range", {
    headers: { "X-HTTP-Method-Override": "POST" },
  });

  // Requests below HTTP libraries.
  const raw = async (title: string, text: string) => {
    web.out.title(title);
    web.out.line(JSON.stringify(web.mask.text(text)));
    const { ended, bytes } = await rawExchange(member.clientPort, text);
    web.out.line("----");
    web.out.line(
      web.mask
        .text(String(bytes))
        .replace(/Date: .*GMT/g, "Date: <date>")
        .replaceAll("\r", "")
        .replace(/\n$/, ""),
    );
    web.out.line(ended ? "(closed by the server)" : "(kept open)");
  };
  await raw("no Host header", "GET /version HTTP/1.1\r\n\r\n");
  await raw("HTTP/1.0", "GET /version HTTP/1.0\r\n\r\n");
  await raw("HTTP/1.0 keep-alive", "GET /version HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  await raw("Connection: close", "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  await raw(
    "two requests in one packet",
    "GET /version HTTP/1.1\r\nHost: x\r\n\r\nGET /nothing HTTP/1.1\r\nHost: x\r\n\r\n",
  );
  await raw("an absolute URI", "GET http://somewhere/version HTTP/1.1\r\nHost: x\r\n\r\n");
  await raw("a malformed request line", "GET\r\n\r\n");
  await raw("a malformed header", "GET /version HTTP/1.1\r\nHost x\r\n\r\n");
  await raw("two Host headers", "GET /version HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n");
  await raw("a wrong version", "GET /version HTTP/9.9\r\nHost: x\r\n\r\n");
  await raw("a bad Content-Length", "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: abc\r\n\r\n");
  await raw("lower-case method", "get /version HTTP/1.1\r\nHost: x\r\n\r\n");
  await raw("bare line feeds", "GET /version HTTP/1.1\nHost: x\n\n");
  const large = await exchange({
    port: member.clientPort,
    path: "/version",
    headers: { X: "x".repeat(500_000) },
  });
  web.out.title("headers of 500 kB");
  web.response(large);
}
