import assert from "node:assert/strict";
import { test } from "node:test";
import { RELEASE } from "@etcd-ts/base";
import { FlagSet, parseArguments } from "@etcd-ts/embed";
import { firstCommand, summaryText } from "./terminal.ts";

function settings(...args: string[]) {
  const flags = new FlagSet();
  assert.equal(parseArguments(flags, args).kind, "positional");
  return flags.settings;
}

test("the startup summary names the addresses and the directory", () => {
  const text = summaryText(
    settings("--name=m1", "--data-dir=/d", "--listen-metrics-urls=http://127.0.0.1:1"),
  );
  assert.equal(
    text,
    [
      "",
      'etcd 3.7.1 is serving as "m1"',
      `  release  etcd-ts ${RELEASE}+unknown`,
      "  clients  http://localhost:2379",
      "  peers    http://localhost:2380",
      "  metrics  http://127.0.0.1:1",
      "  data     /d",
      "  try      etcdctl put greeting hello",
      "  log      --log-level=info shows every message",
      "  stop     Ctrl-C",
      "",
      "",
    ].join("\n"),
  );
});

test("the command suggested at startup reaches the member", () => {
  assert.equal(
    firstCommand(settings("--advertise-client-urls=https://a:1")),
    "etcdctl --endpoints=https://a:1 --cacert=FILE put greeting hello",
  );
});
