import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createPlainServer, type IncomingHttpHeaders } from "node:http";
import { createServer } from "node:https";
import { syncBuiltinESMExports } from "node:module";
import { type AddressInfo, createServer as createTcpServer, type Server } from "node:net";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { type TestContext, test } from "node:test";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { S3Store } from "./s3-store-on-demand.ts";

const directory = mkdtempSync(join(tmpdir(), "etcd-backup-"));
process.once("exit", () => rmSync(directory, { recursive: true }));
for (const name in process.env) if (/^AWS_|_proxy$/i.test(name)) delete process.env[name];

function setFile(variable: string, content: string): void {
  process.env[variable] = join(directory, variable);
  writeFileSync(join(directory, variable), content);
}

const setKey = (id: string) =>
  setFile("AWS_SHARED_CREDENTIALS_FILE", `[default]\naws_access_key_id=${id}\naws_secret_access_key=s\n`);
const put = (store: S3Store) => store.put("t/file", Readable.from([Buffer.from("content")]));

async function portOf(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test("an upload trusts AWS_CA_BUNDLE, has a checksum, and uses rotated credentials", async (t) => {
  const authority = new TestAuthority("s3");
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(
    authority.issue({ names: ["127.0.0.1"], usage: "both" }),
    (request, response) => {
      seen.push(request.headers);
      request.resume().on("end", () => response.setHeader("Connection", "close").end());
    },
  );
  setFile("AWS_CA_BUNDLE", authority.cert);
  const store = new S3Store(new URL(`s3://bucket?endpoint=https://127.0.0.1:${await portOf(t, server)}`));
  for (const id of ["OLD", "NEW"]) {
    setKey(id);
    await put(store);
    assert.match(seen.at(-1)!.authorization!, new RegExp(`Credential=${id}/`));
  }
  assert.equal(seen[0]!["content-md5"], createHash("md5").update("content").digest("base64"));
});

test("an upload needs no home directory", async (t) => {
  delete process.env.HOME;
  t.mock.method(os, "homedir", () => assert.fail("uv_os_homedir returned ENOENT"));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  setKey("ID");
  const server = createPlainServer((request, response) =>
    request.resume().on("end", () => response.setHeader("Connection", "close").end()),
  );
  await put(new S3Store(new URL(`s3://bucket?endpoint=http://127.0.0.1:${await portOf(t, server)}`)));
});

test("a response that is no complete listing is an error, and not an empty one", async (t) => {
  let body = "";
  const server = createPlainServer((_, response) => response.setHeader("Connection", "close").end(body));
  setKey("ID");
  const store = new S3Store(new URL(`s3://bucket?endpoint=http://127.0.0.1:${await portOf(t, server)}`));
  const page = (inner: string) => `<ListBucketResult>${inner}</ListBucketResult>`;
  for (body of [
    "",
    "<html><body>Down for maintenance</body></html>",
    page("<IsTruncated>true</IsTruncated><NextMarker>a</NextMarker>"),
    page("<IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>"),
  ])
    await assert.rejects(store.directories(), /listing/);
  body = page("<IsTruncated>false</IsTruncated>");
  assert.deepEqual(await store.directories(), []);
});

test("HTTPS_PROXY is used, with either form of address", async (t) => {
  let request = "";
  const proxy = createTcpServer((socket) =>
    socket.once("data", (data) => {
      request = String(data);
      socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    }),
  );
  setKey("ID");
  process.env.HTTPS_PROXY = `127.0.0.1:${await portOf(t, proxy)}`;
  for (const [query, host] of [
    ["", "s3.invalid"],
    ["&addressing=virtual", "bucket.s3.invalid"],
  ]) {
    await assert.rejects(put(new S3Store(new URL(`s3://bucket?endpoint=https://s3.invalid${query}`))), /403/);
    assert.equal(request.split(" ")[1], `${host}:443`);
  }
});
