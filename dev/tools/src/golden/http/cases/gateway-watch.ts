/** Watch through the gateway: one JSON line for each message of the stream. */
import type { CaseRun } from "../../case-run.ts";
import type { Body, StreamOptions } from "../http.ts";
import { base64, exchange, maskDeadline, Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);
  const quietly = (rpc: string, body?: Body) =>
    exchange({ port: member.clientPort, method: "POST", path: `/v3/kv/${rpc}`, body: JSON.stringify(body) });
  const put = (key: string, value: string) => quietly("put", { key: base64(key), value: base64(value) });
  const watch = (title: string, body?: Body, options?: StreamOptions) =>
    web.stream(title, "/v3/watch", body, options);

  await watch("create only", { create_request: { key: base64("a") } });
  await watch(
    "create, then a put and a delete",
    { create_request: { key: base64("a") } },
    {
      lines: 3,
      act: async (stream) => {
        await stream.until(() => stream.lines.length >= 1, 5000);
        await put("a", "1");
        await stream.until(() => stream.lines.length >= 2, 5000);
        await quietly("deleterange", { key: base64("a") });
      },
    },
  );
  for (const [key, value] of [
    ["a", "1"],
    ["a", "2"],
    ["b", "<&>"],
    ["c", ""],
  ] as const)
    await put(key!, value!);
  await watch(
    "history of a prefix",
    { create_request: { key: base64("a"), range_end: base64("z"), start_revision: 1 } },
    { lines: 2 },
  );
  await watch(
    "history with prev_kv",
    { create_request: { key: base64("a"), start_revision: "2", prev_kv: true } },
    { lines: 2 },
  );
  await watch(
    "history without deletes",
    { create_request: { key: base64("a"), start_revision: 1, filters: ["NODELETE"] } },
    { lines: 2 },
  );
  await watch(
    "history without puts",
    { create_request: { key: base64("a"), start_revision: 1, filters: [0] } },
    { lines: 2 },
  );
  await watch("an unknown filter name", { create_request: { key: base64("a"), filters: ["NOTHING"] } });
  await watch(
    "camel names and a watch id",
    { createRequest: { key: base64("a"), watchId: 5, startRevision: 5 } },
    { lines: 2 },
  );
  await watch("no key", { create_request: {} });
  await watch("negative start revision", { create_request: { key: base64("a"), start_revision: -1 } });
  await watch("empty range", { create_request: { key: base64("b"), range_end: base64("a") } });
  await watch(
    "future start revision",
    { create_request: { key: base64("a"), start_revision: 9 } },
    {
      lines: 2,
      act: async (stream) => {
        await stream.until(() => stream.lines.length >= 1, 5000);
        await put("a", "too early");
        await put("a", "in time");
      },
    },
  );
  await watch(
    "two creates in one body",
    '{"create_request":{"key":"YQ=="}}\n{"create_request":{"key":"Yg=="}}',
    { lines: 2 },
  );
  await watch("a body that stays open", '{"create_request":{"key":"YQ=="}}\n', {
    chunked: true,
    timeoutMs: 1500,
  });
  await watch(
    "create and cancel in one body",
    '{"create_request":{"key":"YQ==","watch_id":3}} {"cancel_request":{"watch_id":3}}',
    { lines: 2 },
  );
  await watch("cancel of an unknown id", '{"cancel_request":{"watch_id":99}}', { lines: 1, timeoutMs: 700 });
  await watch("an empty message", "{}", { lines: 1, timeoutMs: 700 });
  await watch("an empty body", "", { lines: 1, timeoutMs: 700 });
  await watch("malformed JSON", '{"create_request":', { end: true, timeoutMs: 2000 });
  await watch("malformed JSON after a create", '{"create_request":{"key":"YQ=="}} nonsense', {
    lines: 2,
    timeoutMs: 2000,
  });
  await watch(
    "a duplicate id",
    '{"create_request":{"key":"YQ==","watch_id":3}} {"create_request":{"key":"Yg==","watch_id":3}}',
    { lines: 2 },
  );
  await quietly("compaction", { revision: 6 });
  await watch(
    "history below the compacted revision",
    { create_request: { key: base64("a"), start_revision: 2 } },
    { lines: 2 },
  );
  await watch(
    "a deadline",
    { create_request: { key: base64("a") } },
    { end: true, headers: { "Grpc-Timeout": "300m" }, timeoutMs: 5000, show: { line: maskDeadline } },
  );
  await watch(
    "hasleader",
    { create_request: { key: base64("a") } },
    { headers: { "Grpc-Metadata-Hasleader": "true" } },
  );
  await web.get("GET on the watch path", "/v3/watch");
}
