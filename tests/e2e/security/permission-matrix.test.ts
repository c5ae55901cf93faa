/**
 * `permission-matrix.txt` contains the responses that each kind of caller gets from every RPC and
 * gateway path. This server and upstream must both give these responses. ETCD_TS_WRITE=1 writes the
 * file from upstream's responses.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, ROOT, scratch, upstream, withoutUpstream } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { MATRIX_FLAGS, PermissionMatrix } from "./permission-matrix.ts";

const EXPECTED = new URL("./permission-matrix.txt", import.meta.url);

const directory = scratch();

async function matrixOf(program: string): Promise<string> {
  const authority = new TestAuthority("the authority");
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const server = authority.issue({ names: ["127.0.0.1"], usage: "server" });
  // Upstream's gateway uses this certificate to call its own server.
  const gateway = authority.issue({});
  const flags = [
    `--cert-file=${file("server.pem", server.cert)}`,
    `--key-file=${file("server.key", server.key)}`,
    `--client-cert-file=${file("gateway.pem", gateway.cert)}`,
    `--client-key-file=${file("gateway.key", gateway.key)}`,
    `--trusted-ca-file=${file("ca.pem", authority.cert)}`,
    "--client-cert-auth=true",
    ...MATRIX_FLAGS,
  ];
  const member = await Member.create({ program, clientScheme: "https", flags });
  let matrix: PermissionMatrix | undefined;
  try {
    await member.start();
    matrix = new PermissionMatrix(member.clientUrl, authority);
    return await matrix.run();
  } finally {
    matrix?.close();
    await member.dispose();
  }
}

/** Compares the actual responses of each request with the expected ones. */
function differences(matrix: string): string[] {
  const [actual, expected] = [matrix, readFileSync(EXPECTED, "utf8")].map(
    (text) => new Map(text.split(/\n(?! )/).map((part) => [part.split("\n", 1)[0]!, part])),
  ) as [Map<string, string>, Map<string, string>];
  return [...new Set([...expected.keys(), ...actual.keys()])]
    .filter((request) => actual.get(request) !== expected.get(request))
    .map((request) => `${actual.get(request)}\nnot\n${expected.get(request)}`);
}

/** Every RPC and gateway path of upstream's .proto files. `top.test.ts` covers our own service. */
function declaredRequests(): string[] {
  const directory = join(ROOT, "packages", "proto", "proto");
  const declared: string[] = [];
  for (const file of readdirSync(directory).filter((name) => name !== "usage.proto")) {
    let service = "";
    for (const [, kind, name = ""] of readFileSync(join(directory, file), "utf8").matchAll(
      /\b(service|rpc|post:) ?"?([\w/-]+)/g,
    )) {
      if (kind === "service") service = name;
      else declared.push(kind === "rpc" ? `${service}/${name}` : name);
    }
  }
  return declared;
}

test("the matrix has every RPC and every path of the gateway", () => {
  const queried = readFileSync(EXPECTED, "utf8").match(/^\S+/gm) ?? [];
  assert.deepEqual([...new Set(queried)].sort(), declaredRequests().sort());
});

test("older: MemberList requires a user, and Snapshot an administrator", () => {
  const matrix = readFileSync(EXPECTED, "utf8");
  const allowed = (request: string) =>
    new RegExp(`^${request} .*\\n(?: .*\\n)*? +(.*): 200$`, "m").exec(matrix)?.[1];
  assert.equal(allowed("/v3/cluster/member/list"), "reader, writer, ranged, root");
  assert.equal(allowed("/v3/maintenance/snapshot"), "root");
});

test("upstream's permissions match the matrix", { skip: withoutUpstream("etcd") }, async () => {
  const matrix = await matrixOf(upstream("etcd"));
  if (process.env.ETCD_TS_WRITE) writeFileSync(EXPECTED, matrix);
  assert.deepEqual(differences(matrix), []);
});

test("this server's permissions match the matrix", async () => {
  assert.deepEqual(differences(await matrixOf(ours("etcd"))), []);
});
