import assert from "node:assert/strict";
import { test } from "node:test";
import { tlsSettings } from "@etcd-ts/transport";
import { FlagSet, parseArguments } from "../flags/flag-set.ts";
import { checkStart, reusePortReason, type StartFailure } from "./start-checks.ts";

const MEMBER = ["--name=m1", "--initial-cluster=m1=http://a:1", "--initial-advertise-peer-urls=http://a:1"];

function settings(...args: string[]) {
  const flags = new FlagSet();
  assert.equal(parseArguments(flags, [...MEMBER, ...args]).kind, "positional");
  return flags.settings;
}

test("the default settings pass the start checks", () => {
  assert.equal(checkStart(settings(), true), undefined);
});

test("each start failure is reported at its stage", () => {
  const table: ReadonlyArray<readonly [string, StartFailure["stage"], string]> = [
    ["--cipher-suites=NOTHING", "start", 'unexpected TLS cipher suite "NOTHING"'],
    [
      "--listen-peer-urls=https://127.0.0.1:1",
      "peer listener",
      "cannot listen on TLS for 127.0.0.1:1: KeyFile and CertFile are not presented",
    ],
    [
      "--listen-client-urls=https://127.0.0.1:1",
      "start",
      "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
    ],
    [
      "--listen-client-http-urls=http://localhost:2379",
      "start",
      "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url http://localhost:2379",
    ],
    [
      "--auto-compaction-retention=x",
      "start",
      'error parsing CompactionRetention: time: invalid duration "x"',
    ],
    [
      "--initial-cluster=m1=",
      "start",
      "error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ",
    ],
    ["--name=m2", "bootstrap", `couldn't find local name "m2" in the initial cluster configuration`],
    [
      "--listen-metrics-urls=https://127.0.0.1:1",
      "start",
      "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
    ],
  ];
  for (const [arg, stage, reason] of table)
    assert.deepEqual(checkStart(settings(arg), true), { stage, reason });
});

test("--initial-cluster is checked only for a new member", () => {
  assert.equal(checkStart(settings("--name=m2"), false), undefined);
});

test("TLS versions and cipher suites are mapped to OpenSSL names", () => {
  const of1_3 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
  const chosen = [
    "TLS_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_RSA_WITH_AES_256_CBC_SHA",
  ];
  const byDefault = [
    "AES128-GCM-SHA256",
    "AES256-GCM-SHA384",
    "CHACHA20-POLY1305",
    "AES128-SHA",
    "AES256-SHA",
  ]
    .map((suite) => `ECDHE-ECDSA-${suite}:ECDHE-RSA-${suite}`)
    .join(":");
  const cases: readonly (readonly [readonly string[], string, string])[] = [
    [[], "TLSv1.3", byDefault],
    [
      [`--cipher-suites=${chosen.join(",")}`, "--tls-max-version=TLS1.2"],
      "TLSv1.2",
      "ECDHE-RSA-AES128-GCM-SHA256:AES256-SHA",
    ],
  ];
  for (const [flags, version, suites] of cases) {
    const outcome = tlsSettings(settings(...flags));
    assert.ok(outcome.ok);
    const { minVersion, maxVersion, ciphers } = outcome.value;
    assert.deepEqual([minVersion, maxVersion, ciphers], ["TLSv1.2", version, `${of1_3}:${suites}`]);
  }
});

test("a runtime without SO_REUSEPORT is reported", () => {
  const wished = settings("--socket-reuse-port");
  for (const able of ["22.12.0", "22.20.1", "23.1.0", "24.0.0", "26.10.0"])
    assert.equal(reusePortReason(wished, able), undefined);
  for (const unable of ["20.19.0", "22.11.0", "23.0.0"])
    assert.equal(
      reusePortReason(wished, unable),
      `--socket-reuse-port needs Node 22.12 or newer: this is ${unable}`,
    );
  assert.equal(reusePortReason(settings(), "20.19.0"), undefined);
});
