/** gofail's HTTP endpoint. It has its own thread, so that it responds while the member sleeps. */

import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { workerData } from "node:worker_threads";
import { errorMessage, splitHostPort } from "@etcd-ts/base";
import { enable, enableAll, NAMES, type Settings, settingOf, withSettings } from "./registry.ts";

const { address, status } = workerData as { address: string; status: Int32Array };

const server = createServer(async (request, response) => {
  const { method = "", url = "/" } = request;
  if (!["GET", "PUT", "DELETE"].includes(method))
    return void response.writeHead(405, { Allow: "GET, PUT, DELETE" }).end("Method not allowed\n");
  try {
    const body = await text(request);
    // The response is written under the lock, or a panic could end the process before it.
    withSettings(
      (settings) =>
        method === "GET" ? query(settings, url.slice(1)) : update(settings, method, url.slice(1), body),
      (result) => response.writeHead(method === "GET" ? 200 : 204).end(result),
    );
  } catch (error) {
    response.writeHead(method === "GET" ? 404 : 400).end(`${errorMessage(error)}\n`);
  }
});

function query(settings: Settings, path: string): string {
  if (path === "") return NAMES.map((name) => `${name}=${settings.get(name)?.text ?? ""}\n`).join("");
  const setting = settingOf(settings, path.replace(/\/count$/, ""));
  return path.endsWith("/count") ? String(setting.count) : `${setting.text}\n`;
}

function update(settings: Settings, method: string, path: string, body: string): undefined {
  if (method === "DELETE") {
    settingOf(settings, path);
    settings.delete(path);
  } else if (path === "failpoints") enableAll(settings, body);
  else enable(settings, path, body);
}

function report(isListening: boolean): void {
  Atomics.store(status, 0, isListening ? 1 : -1);
  Atomics.notify(status, 0);
}

process.on("uncaughtExceptionMonitor", () => report(false));
const { host, port } = splitHostPort(address) ?? {};
server.listen(Number(port), host || undefined, () => report(true));
