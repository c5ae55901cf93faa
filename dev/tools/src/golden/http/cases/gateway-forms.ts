/**
 * The forms in which the gateway takes fields: spelling, numbers, bytes, enums, oneofs, unknown
 * fields, bodies.
 */
import type { CaseRun } from "../../case-run.ts";
import type { Body, SendOptions } from "../http.ts";
import { base64, Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);
  const put = (title: string, body?: Body, options?: SendOptions) =>
    web.post(title, "/v3/kv/put", body, options);
  const range = (title: string, body?: Body, options?: SendOptions) =>
    web.post(title, "/v3/kv/range", body, options);

  await put("put two keys for later", { key: base64("a"), value: base64("1") });
  await put("the second", { key: base64("b"), value: base64("2") });

  // Field names.
  await range("snake names", { key: base64("a"), range_end: base64("z"), count_only: true });
  await range("camel names", { key: base64("a"), rangeEnd: base64("z"), countOnly: true });
  await range("both spellings of one field", '{"key":"YQ==","range_end":"eg==","rangeEnd":"eg=="}');
  await range("a name in the wrong case", { Key: base64("a") });
  await range("a field given twice", '{"key":"YQ==","key":"Yg=="}');
  await range("an unknown field", { key: base64("a"), nonsense: { deep: [1] } });
  await range("null fields", { key: base64("a"), limit: null, range_end: null });

  // Numbers.
  for (const [title, limit] of [
    ["number", "1"],
    ["string", '"1"'],
    ["number with a zero fraction", "1.0"],
    ["exponent", "1e0"],
    ["string with an exponent", '"1e0"'],
    ["fraction", "1.5"],
    ["string with a space", '" 1"'],
    ["empty string", '""'],
    ["true", "true"],
    ["max int64", "9223372036854775807"],
    ["max int64 as a string", '"9223372036854775807"'],
    ["more than int64", '"9223372036854775808"'],
    ["negative string", '"-1"'],
    ["leading zero", "01"],
    ["hex", '"0x1"'],
    ["array", "[1]"],
    ["object", "{}"],
  ] as const) {
    await range(`int64 as ${title}`, `{"key":"YQ==","range_end":"eg==","limit":${limit}}`);
  }

  // Bools.
  for (const [title, flag] of [
    ["true", "true"],
    ["false", "false"],
    ["a string", '"true"'],
    ["a number", "1"],
  ] as const) {
    await range(`bool as ${title}`, `{"key":"YQ==","keys_only":${flag}}`);
  }

  // Bytes.
  for (const [title, key] of [
    ["with padding", '"YQ=="'],
    ["without padding", '"YQ"'],
    ["half padding", '"YQ="'],
    ["URL alphabet", '"_-8="'],
    ["standard alphabet", '"/+8="'],
    ["not base64", '"a!b"'],
    ["with a newline", '"YQ\\n=="'],
    ["plain number", "5"],
    ["array of numbers", "[97]"],
    ["null", "null"],
  ] as const) {
    await range(`bytes ${title}`, `{"key":${key}}`);
  }

  // Enums.
  for (const [title, order] of [
    ["name", '"DESCEND"'],
    ["number", "2"],
    ["number in a string", '"2"'],
    ["lower case", '"descend"'],
    ["unknown name", '"SIDEWAYS"'],
    ["unknown number", "7"],
    ["negative", "-1"],
    ["null", "null"],
  ] as const) {
    await range(`enum as ${title}`, `{"key":"YQ==","range_end":"eg==","sort_order":${order}}`);
  }

  // Whole bodies.
  await range("empty body", "");
  await range("body {}", "{}");
  await range("body null", "null");
  await range("body of a space", " ");
  await range("body []", "[]");
  await range("body of a string", '"key"');
  await range("body of a number", "1");
  await range("cut off", '{"key":"YQ==');
  await range("no closing brace", '{"key":"YQ=="');
  await range("trailing comma", '{"key":"YQ==",}');
  await range("single quotes", "{'key':'YQ=='}");
  await range("bare word", "key");
  await range("two values", '{"key":"YQ=="}{"key":"Yg=="}');
  await range("garbage after the value", '{"key":"YQ=="} garbage');
  await range("byte order mark", '\ufeff{"key":"YQ=="}');
  await range("white space around", '\n\t {"key":"YQ=="}\n ');
  await range("escaped name", '{"\\u006bey":"YQ=="}');
  await range("invalid UTF-8 in a name", Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d]));
  await range("deep unknown nesting", `{"x":${"[".repeat(200)}${"]".repeat(200)},"key":"YQ=="}`);

  // Content types and other headers.
  await range(
    "content type application/json",
    { key: base64("a") },
    { headers: { "Content-Type": "application/json" } },
  );
  await range(
    "content type of a form",
    { key: base64("a") },
    { headers: { "Content-Type": "application/x-www-form-urlencoded" } },
  );
  await range("content type text/plain", { key: base64("a") }, { headers: { "Content-Type": "text/plain" } });
  await range(
    "content type application/octet-stream",
    { key: base64("a") },
    { headers: { "Content-Type": "application/octet-stream" } },
  );
  await range("accept text/html", { key: base64("a") }, { headers: { Accept: "text/html" } });
  await range("accept-encoding gzip", { key: base64("a") }, { headers: { "Accept-Encoding": "gzip" } });
  await range("TE: trailers", { key: base64("a") }, { headers: { TE: "trailers", Connection: "te" } });
  await range("chunked request body", { key: base64("a") }, { headers: { "Transfer-Encoding": "chunked" } });
  await range(
    "Expect: 100-continue",
    { key: base64("a") },
    { headers: { Expect: "100-continue", "Content-Length": "14" } },
  );

  // Nested messages and oneofs.
  const txn = (title: string, body?: Body) => web.post(title, "/v3/kv/txn", body);
  await txn(
    "two members of a oneof",
    '{"compare":[{"key":"YQ==","target":"VERSION","version":"1","value":"MQ=="}]}',
  );
  await txn("an op that is null", '{"success":[null]}');
  await txn("an op list that is an object", '{"success":{"request_range":{"key":"YQ=="}}}');
  await txn("a nested request that is a string", '{"success":[{"request_range":"YQ=="}]}');
  await txn(
    "a compare by numbers",
    '{"compare":[{"key":"YQ==","target":1,"result":0,"create_revision":2}],"success":[{"request_range":{"key":"YQ=="}}]}',
  );
  await txn(
    "a compare with an unknown result",
    '{"compare":[{"key":"YQ==","target":"VERSION","result":9,"version":1}]}',
  );
}
