import assert from "node:assert/strict";
import { test } from "node:test";
import { FlagSet, parseArguments } from "@etcd-ts/embed";
import { firstCommand, summaryText, wantsSummary } from "./summary.ts";

function settings(...args: string[]) {
  const flags = new FlagSet();
  assert.equal(parseArguments(flags, args).kind, "positional");
  return flags.settings;
}

test("the summary is printed only on a terminal, with the console log format", () => {
  assert.ok(wantsSummary(settings("--log-format=console"), true));
  assert.ok(!wantsSummary(settings("--log-format=console"), false));
  assert.ok(!wantsSummary(settings(), true));
});

test("it names the addresses and the directory", () => {
  const text = summaryText(
    settings("--name=m1", "--data-dir=/d", "--listen-metrics-urls=http://127.0.0.1:1"),
  );
  assert.equal(
    text,
    [
      "",
      'etcd 3.7.1 serves as "m1"',
      "  clients  http://localhost:2379",
      "  members  http://localhost:2380",
      "  metrics  http://127.0.0.1:1",
      "  data     /d",
      "  try      etcdctl put greeting hello",
      "  stop     Ctrl-C",
      "",
      "",
    ].join("\n"),
  );
});

test("the command to try reaches the member", () => {
  assert.equal(
    firstCommand(settings("--advertise-client-urls=https://a:1")),
    "etcdctl --endpoints=https://a:1 --cacert=FILE put greeting hello",
  );
});
