import assert from "node:assert/strict";
import { test } from "node:test";
import { parseUrls, SILENT_LOGGER, type Url } from "@etcd-ts/base";
import {
  advertisedUrlsError,
  type InitialCluster,
  parseInitialCluster,
  showInitialCluster,
  validateInitialCluster,
} from "./initial-cluster.ts";

function cluster(text: string): InitialCluster {
  const parsed = parseInitialCluster(text);
  assert.ok(parsed.ok);
  return parsed.value;
}

function urls(list: string): readonly Url[] {
  const parsed = parseUrls(list);
  assert.ok(parsed.ok);
  return parsed.value;
}

test("a member name may repeat in --initial-cluster for several URLs", () => {
  assert.equal(
    showInitialCluster(cluster("b=http://b:1,a=http://a:2,a=http://a:1")),
    "a=http://a:1,a=http://a:2,b=http://b:1",
  );
});

test("an invalid URL in --initial-cluster is rejected", () => {
  const reason = "error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ";
  for (const text of ["m1=", "http://a:1"])
    assert.deepEqual(parseInitialCluster(text), { ok: false, reason });
});

test("--initial-cluster must contain the member with its advertised URLs", async () => {
  const table: ReadonlyArray<readonly [string, string, string | undefined]> = [
    ["m1=http://10.0.0.1:1,m2=http://10.0.0.2:1", "http://10.0.0.1:1", undefined],
    [
      "m2=http://10.0.0.1:1",
      "http://10.0.0.1:1",
      `couldn't find local name "m1" in the initial cluster configuration`,
    ],
    ["m1=http://[fd00:0::1]:1", "http://[FD00::1]:1", undefined],
    ["", "http://10.0.0.1:1", `couldn't find local name "m1" in the initial cluster configuration`],
    [
      "m1=http://10.0.0.1:1,m2=http://10.0.0.1:1",
      "http://10.0.0.1:1",
      "initial cluster m1=http://10.0.0.1:1,m2=http://10.0.0.1:1 has duplicate url",
    ],
    [
      "m1=http://10.0.0.2:1",
      "http://10.0.0.1:1",
      '--initial-cluster has m1=http://10.0.0.2:1 but missing from --initial-advertise-peer-urls=http://10.0.0.1:1 (resolved urls: "http://10.0.0.1:1" != "http://10.0.0.2:1")',
    ],
    [
      "m1=http://10.0.0.1:1,m1=http://10.0.0.2:1",
      "http://10.0.0.2:1",
      '--initial-cluster has m1=http://10.0.0.1:1 but missing from --initial-advertise-peer-urls=http://10.0.0.2:1 (len(["http://10.0.0.2:1"]) != len(["http://10.0.0.1:1" "http://10.0.0.2:1"]))',
    ],
    [
      "m1=http://10.0.0.1:1",
      "http://10.0.0.1:1,http://10.0.0.2:1",
      "--initial-advertise-peer-urls has http://10.0.0.2:1 but missing from --initial-cluster=m1=http://10.0.0.1:1",
    ],
  ];
  for (const [text, advertised, expected] of table) {
    const members = cluster(text);
    const error =
      validateInitialCluster(members, "m1") ??
      (await advertisedUrlsError("m1", members.get("m1")!, urls(advertised), SILENT_LOGGER));
    assert.equal(error, expected);
  }
});
