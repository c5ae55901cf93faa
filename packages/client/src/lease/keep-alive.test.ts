import assert from "node:assert/strict";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { GrpcServer, LocalChannel } from "@etcd-ts/grpc";
import { ClusterService, createResponseHeader, ERRORS, LeaseService } from "@etcd-ts/proto";
import { RpcClient } from "../rpc/rpc-client.ts";
import { nowMs } from "../runtime/timers.ts";
import { KeepAlive, keepGranted, LeaseLostError } from "./keep-alive.ts";

const { memberList } = ClusterService.methods;
const { leaseKeepAlive } = LeaseService.methods;

/** A member that renews every lease in term 2. Without `quorumTerm`, it cannot reach a quorum. */
function setUp(t: TestContext, quorumTerm: number | undefined) {
  const server = new GrpcServer({});
  const counts = { probes: 0 };
  server.addUnary(memberList.path, (call) => {
    counts.probes++;
    if (quorumTerm === undefined) return call.fail(ERRORS.timeout.code, ERRORS.timeout.message);
    const header = createResponseHeader({ raftTerm: quorumTerm });
    call.respond(memberList.response.encode({ header, members: [] }));
  });
  const renewal = { header: createResponseHeader({ raftTerm: 2 }), id: 1n, ttl: 3600 };
  server.addStream(leaseKeepAlive.path, (call) => ({
    onMessage: () => void call.send(leaseKeepAlive.response.encode(renewal)),
    onHalfClose: () => call.end(),
    onCancel() {},
    onDrain() {},
  }));
  const client = new RpcClient({ endpoints: ["a"], channel: () => new LocalChannel(server) });
  t.after(() => client.close());
  /** Resolves with the reason of the loss. A renewal that counts delays that by an hour. */
  const keep = async (remainingMs: number) => {
    const { signal } = new KeepAlive(client, 1n, remainingMs);
    await once(signal, "abort");
    return signal.reason;
  };
  return { client, counts, keep };
}

test("a renewal by a leader without a quorum does not extend the deadline", async (t) => {
  assert.ok((await setUp(t, undefined).keep(300)) instanceof LeaseLostError);
});

test("a renewal from an earlier term than the quorum's does not extend the deadline", async (t) => {
  assert.ok((await setUp(t, 3).keep(300)) instanceof LeaseLostError);
});

test("the renewals of many leases share one quorum probe", async (t) => {
  const { client, counts } = setUp(t, 2);
  // A grant of half a TTL ago is renewed at once.
  for (let i = 0; i < 100; i++) await keepGranted(client, { id: 1n, ttl: 3600 }, nowMs() - 1_800_000);
  assert.equal(counts.probes, 1);
});
