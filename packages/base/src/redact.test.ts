import assert from "node:assert/strict";
import { test } from "node:test";
import { redactArguments, redactUrls } from "./redact.ts";

test("the value of a secret flag is redacted in every form", () => {
  for (const [given, shown] of [
    ["--discovery-password=a=b --name=m", "--discovery-password=xxxxx --name=m"],
    ["--backup-recipients=age1a,AGE-SECRET-KEY-1A", "--backup-recipients=age1a,xxxxx"],
    ["-discovery-password a --name secret m", "-discovery-password xxxxx --name secret m"],
    ["--discovery-password --password=a --name m", "--discovery-password xxxxx --name m"],
    ["--backup-url s3://id:a@bucket", "--backup-url s3://xxxxx@bucket"],
  ] as const)
    assert.equal(redactArguments(given.split(" ")).join(" "), shown);
});

test("the credentials of URLs are redacted, and nothing else", () => {
  assert.equal(redactUrls("a=http://h:1,b=https://u:p@ss@h:2"), "a=http://h:1,b=https://xxxxx@h:2");
  assert.equal(redactUrls('{"url":"s3://id:a/b+c@bucket/p"}'), '{"url":"s3://xxxxx@bucket/p"}');
  for (const text of [
    "unix://@name",
    "http://h:1/a@b",
    "http://[::1]:1/a@b",
    '["http://h:1","ann@example.com"]',
  ])
    assert.equal(redactUrls(text), text);
});
