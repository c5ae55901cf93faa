/**
 * Requests that this server rejects from a client, but an upstream member commits. Our member must
 * apply them with the same result: when they arrive, from its WAL, and from its database.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { concatBytes, keyBytes, keyString } from "@etcd-ts/base";
import { Cluster, type Member, ours, until, upstreamOf } from "@etcd-ts/harness";
import { AuthService, bytesField, decodeKeyValue, KVService, type Method, varintField } from "@etcd-ts/proto";
import { ComparedServer } from "./differential-server.ts";

/** Beyond our limits for clients. Upstream is slow at much greater depths. */
const DEPTH = 600;
const auth = AuthService.methods;
const kv = KVService.methods;

/** A message whose fields 1, 2, ... have these values. A string has one byte per character. */
function message(...values: (string | Uint8Array)[]): Uint8Array {
  return concatBytes(
    values.map((value, i) => bytesField(i + 1, typeof value === "string" ? keyBytes(value) : value)),
  );
}

/** Every hundredth level has a false comparison, and continues in its failure branch. */
function deepTxn(put: Uint8Array): Uint8Array {
  const isFalse = bytesField(1, concatBytes([bytesField(3, keyBytes("absent")), varintField(4, 1)]));
  let txn = bytesField(2, bytesField(2, put));
  for (let level = 0; level < DEPTH; level++) {
    const op = bytesField(4, txn);
    txn = level % 100 === 0 ? concatBytes([isFalse, bytesField(3, op)]) : bytesField(2, op);
  }
  return txn;
}

async function call<Request, Response>(
  member: Member,
  token: string,
  method: Method<Request, Response>,
  request: Uint8Array,
  expected = /^0 /,
): Promise<() => Response> {
  const server = new ComparedServer(member.clientUrl);
  server.token = token;
  const response = await server.send(method.path, request).finally(() => server.close());
  assert.match(response.status, expected, `${method.path}: ${response.status}\n${member.log.slice(-2000)}`);
  // The response to a deep txn cannot be decoded.
  return () => method.response.decode(response.message);
}

async function logIn(member: Member, user: string): Promise<string> {
  return (await call(member, "", auth.authenticate, message(user, "secret")))().token;
}

async function stateOf(member: Member) {
  const root = await logIn(member, "root");
  const { kvs } = (await call(member, root, kv.range, message("\0", "\0")))();
  const { authRevision } = (await call(member, root, auth.authStatus, message()))();
  return { authRevision, kvs: kvs.map((encoded) => decodeKeyValue(encoded)) };
}

for (const minor of ["3.5", "3.6", "3.7"] as const) {
  const program = upstreamOf(minor);
  const skip = !existsSync(program) && `upstream's etcd ${minor} is not installed (npm run upstream)`;
  test(`entries that only a ${minor} peer proposes are applied and replayed`, { skip }, async (t) => {
    const flags = ["--bcrypt-cost=4", `--max-txn-ops=${2 * DEPTH}`];
    const cluster = await Cluster.createIn(t, 2, { program: ours("etcd"), flags });
    const [member, peer] = [cluster.members[0]!, cluster.members[1]!];
    await Promise.all([member.start(), peer.start(program)]);
    // Lowering the storage version makes a raft snapshot, which an older database cannot precede.
    await until(async () =>
      (await (await fetch(`${member.clientUrl}/version`)).text()).includes(`"storage":"${minor}.0"`),
    );
    await member.stop();
    const databasePath = join(member.dataDir, "member", "snap", "db");
    const emptyDatabase = readFileSync(databasePath);
    await member.start();

    const [user, other] = minor === "3.7" ? ["ann", "bob"] : ["n\xff", "n\xfe"];
    for (const name of ["root", user, other]) {
      await call(peer, "", auth.roleAdd, message(name));
      await call(peer, "", auth.userAdd, message(name, "secret"));
      await call(peer, "", auth.userGrantRole, message(name, name));
    }
    const readWrite = concatBytes([
      varintField(1, 2),
      bytesField(2, keyBytes("a")),
      bytesField(3, keyBytes("x")),
    ]);
    await call(peer, "", auth.roleGrantPermission, message(user, readWrite));
    await call(peer, "", auth.authEnable, message());
    await call(peer, await logIn(peer, other), kv.put, message("other"), /permission denied/);

    const token = await logIn(peer, user);
    await call(peer, token, kv.txn, deepTxn(message("deep")));
    await call(peer, token, kv.txn, deepTxn(message("z")), /permission denied/);
    const leased = concatBytes([message("leased"), varintField(3, 7)]);
    await call(peer, token, kv.txn, deepTxn(leased), /lease not found/);

    const root = await logIn(peer, "root");
    const replaceAll = concatBytes(
      [bytesField(3, message("y", "\0")), bytesField(2, message("y"))].map((op) => bytesField(2, op)),
    );
    await call(member, root, kv.txn, replaceAll, /duplicate key/);
    await call(peer, root, kv.txn, replaceAll);

    const unknownFields = ["7b".repeat(DEPTH) + "7c".repeat(DEPTH)];
    if (minor !== "3.7") unknownFields.push("7b000074", "78ffffffffffffffffff7f", "888080801000");
    for (const hex of unknownFields)
      await call(peer, token, kv.put, concatBytes([message("unknown"), Buffer.from(hex, "hex")]));

    const verify = async () => {
      await call(member, await logIn(peer, user), kv.put, message("ours"));
      const state = await stateOf(member);
      assert.deepEqual(state, await stateOf(peer));
      assert.deepEqual(
        state.kvs.map(({ key }) => keyString(key)),
        ["deep", "ours", "unknown", "y"],
      );
    };
    await verify();
    await member.stop("SIGKILL");
    writeFileSync(databasePath, emptyDatabase);
    await member.start();
    await verify();
    await member.stop();
    await member.start();
    await verify();
  });
}
