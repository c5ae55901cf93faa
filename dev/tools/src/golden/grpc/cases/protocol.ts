/**
 * Below the services: paths, content types, compression, sizes, metadata, deadlines, broken frames.
 */
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { frame, Grpc } from "../grpc.ts";

const RANGE = "/etcdserverpb.KV/Range";
const PUT = "/etcdserverpb.KV/Put";
const KEY = { key: "a" };

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const range = (title: string, options?: CallOptions) => grpc.call(title, RANGE, KEY, options);
  await grpc.call("put", PUT, { key: "a", value: "1" });

  // Paths.
  const path = (method: string) => grpc.call(`path ${method}`, RANGE, KEY, { headers: { ":path": method } });
  for (const method of [
    "/etcdserverpb.KV/Nothing",
    "/etcdserverpb.KV/range",
    "/etcdserverpb.Nothing/Range",
    "/nothing.KV/Range",
    "/etcdserverpb.KV",
    "/etcdserverpb.KV/",
    "/",
    "/a/b/c",
    "/etcdserverpb.KV/Range/",
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    "/etcdserverpb.KV/%52ange",
    "/etcdserverpb.KV/Range?x=1",
    "/v3/kv/range",
    "/version",
    "/health",
  ])
    await path(method);
  for (const method of ["GET", "PUT", "DELETE", "OPTIONS"])
    await range(`method ${method}`, { headers: { ":method": method } });

  // Content types and other headers.
  for (const type of [
    "application/grpc",
    "application/grpc+proto",
    "application/grpc;charset=utf-8",
    "application/grpc+json",
    "application/grpc+nothing",
    "application/grpc-web",
    "application/grpc-web+proto",
    "application/json",
    "application/octet-stream",
    "text/plain",
    "APPLICATION/GRPC",
    "application/grpcx",
    "",
  ])
    await range(`content-type "${type}"`, { headers: { "content-type": type } });
  await range("no content-type", { omit: ["content-type"] });
  await range("no te", { omit: ["te"] });
  await range("user-agent", { headers: { "user-agent": "golden/1" } });
  await range("accept-encoding", { headers: { "grpc-accept-encoding": "gzip,deflate" } });

  // Compression.
  await grpc.call("gzip", PUT, { key: "a", value: "x".repeat(100) }, { gzip: true });
  await grpc.call("gzip of a range", RANGE, KEY, { gzip: true });
  await range("grpc-encoding gzip, message not compressed", { headers: { "grpc-encoding": "gzip" } });
  await range("grpc-encoding identity", { headers: { "grpc-encoding": "identity" } });
  for (const encoding of ["deflate", "snappy", "zstd", "nothing", ""])
    await range(`grpc-encoding "${encoding}"`, { headers: { "grpc-encoding": encoding } });
  const raw = async (title: string, bytes: Buffer, options: CallOptions = {}) => {
    const stream = grpc.open(title, RANGE, options);
    stream.send(bytes, { raw: true });
    stream.halfClose();
    await stream.end({ timeoutMs: 3000 });
  };
  await raw("compressed flag without grpc-encoding", Buffer.from("010000000000", "hex").subarray(0, 5));
  await raw("compressed flag and garbage", Buffer.from("01000000030a0161", "hex"), {
    headers: { "grpc-encoding": "gzip" },
  });
  await raw("compressed flag 2", Buffer.from("02000000030a0161", "hex"));
  await raw("compressed flag with identity", Buffer.from("01000000030a0161", "hex"), {
    headers: { "grpc-encoding": "identity" },
  });

  // Frames.
  await raw("no message", Buffer.alloc(0));
  await raw("half a header", Buffer.from("0000", "hex"));
  await raw("half a message", Buffer.from("00000000030a", "hex"));
  await raw(
    "two messages for a unary call",
    Buffer.concat([frame(Buffer.from("0a0161", "hex")), frame(Buffer.from("0a0162", "hex"))]),
  );
  await raw("an empty message", frame(Buffer.alloc(0)));
  await raw("a length of 4 GiB", Buffer.from("00ffffffff0a", "hex"));
  await raw("an undecodable message", frame(Buffer.from("0a0561", "hex")));
  await raw("a group", frame(Buffer.from("0b0c", "hex")));

  // Sizes.
  const put = (title: string, size: number) =>
    grpc.call(title, PUT, { key: "big", value: Buffer.alloc(size, "x") });
  await put("a value of 1.5 MiB less 1 KiB", 1_572_864 - 1024);
  await put("a value of 1.5 MiB", 1_572_864);
  await put("a value just below the receive limit", 2_097_152 - 64);
  await put("a value above the receive limit", 2_097_152);
  await put("a value of 5 MiB", 5_242_880);
  await grpc.call("a txn of 1.6 MB in several puts", "/etcdserverpb.KV/Txn", {
    success: Array.from({ length: 16 }, (_, i) => ({
      request_put: { key: `t${i}`, value: Buffer.alloc(100_000) },
    })),
  });
  await range("metadata of 10 kB", { metadata: { filler: "x".repeat(10_000) }, show: {} });

  // Metadata.
  await range("client-api-version", { metadata: { "client-api-version": "3.7" } });
  await range("client-api-version nonsense", { metadata: { "client-api-version": "nonsense" } });
  await range("client-api-version empty", { metadata: { "client-api-version": "" } });
  await range("client-api-version that is not UTF-8", { metadata: { "client-api-version": "\u00ff\u00fe" } });
  await range("hasleader true", { metadata: { hasleader: "true" } });
  await range("hasleader false", { metadata: { hasleader: "false" } });
  await range("hasleader TRUE", { metadata: { hasleader: "TRUE" } });
  await range("a token while auth is off", { metadata: { token: "nonsense" } });
  await range("binary metadata", { metadata: { "some-bin": "YQ" } });
  await range("binary metadata that is not base64", { metadata: { "some-bin": "!" } });
  await range("grpcgateway-accept", { metadata: { "grpcgateway-accept": "x" } });

  // Deadlines.
  for (const timeout of ["10S", "10000m", "10000000u", "99999999n", "1H", "1M"])
    await range(`grpc-timeout ${timeout}`, { timeout });
  for (const timeout of ["1n", "0S"]) await range(`grpc-timeout ${timeout}`, { timeout });
  for (const timeout of ["10", "S", "10x", "-1S", "123456789S", "", "1 S"])
    await range(`bad grpc-timeout "${timeout}"`, { headers: { "grpc-timeout": timeout } });

  // A unary method called as a stream, a stream as unary.
  await grpc.call("a watch as a unary call", "/etcdserverpb.Watch/Watch", {}, { timeout: "300m" });
  const late = grpc.open("a unary call whose half-close comes later", RANGE);
  late.send(KEY);
  await late.silence(300);
  late.halfClose();
  await late.end();
  const open = grpc.open("a unary call that is cancelled", RANGE);
  open.send(KEY);
  open.cancel();
  await open.end({ timeoutMs: 1000 });
  grpc.close();
}
