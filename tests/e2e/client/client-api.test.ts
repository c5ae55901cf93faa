/** The client library on upstream servers, and on clusters whose members change. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { connect, gateway, LeaseLostError } from "@etcd-ts/client";
import { Cluster, eventually, Member, until, upstreamOf } from "@etcd-ts/harness";
import { runClientCases } from "../../fixtures/client-cases.ts";
import { clientOf, SERVERS } from "../../fixtures/client-fixtures.ts";

const OLDER_SERVERS = (["3.5", "3.6"] as const).map((minor) => ({
  name: `upstream ${minor}`,
  program: upstreamOf(minor),
  skip: !existsSync(upstreamOf(minor)) && `upstream ${minor} is not installed (npm run upstream)`,
}));

for (const { name, program, skip } of [SERVERS[1]!, ...OLDER_SERVERS])
  for (const [transport, options] of Object.entries({ gRPC: {}, gateway: { channel: gateway() } }))
    test(`the client over ${transport}, on ${name}`, { skip }, async (t) => {
      const { clientUrl } = await Member.startIn(t, { program, flags: ["--bcrypt-cost=4"] });
      await runClientCases(t, (more) => connect({ endpoints: clientUrl, ...options, ...more }), {
        LeaseLostError,
      });
    });

for (const { name, program, skip } of SERVERS)
  test(`promotion, leadership transfer and downgrade, on ${name}`, { skip }, async (t) => {
    const cluster = await Cluster.startIn(t, 1, { program, flags: ["--strict-reconfig-check=false"] });
    const learner = await cluster.extend();
    const { members, maintenance } = await clientOf(
      t,
      cluster.members.map(({ clientUrl }) => clientUrl),
    );
    const { leader } = await maintenance.status();
    const { id } = await members.add([learner.peerUrl], { isLearner: true });
    await assert.rejects(members.promote(id), { reason: "learnerNotReady", outcome: "not-applied" });
    await learner.start();
    await eventually(() => members.promote(id));
    // A member ignores a leadership transfer until it has applied its promotion. Only then does it
    // accept writes.
    const promoted = await clientOf(t, [learner.clientUrl]);
    await eventually(() => promoted.put("promoted", "yes"));
    for (const target of [id, leader]) {
      await maintenance.moveLeader(target);
      await until(async () => (await maintenance.status()).leader === target);
    }
    await assert.rejects(maintenance.validateDowngrade("3.1"), /invalid downgrade target version/);
    await maintenance.validateDowngrade("3.6");
    await maintenance.enableDowngrade("3.6");
    assert.equal((await maintenance.status()).downgradeInfo?.enabled, true);
    await maintenance.cancelDowngrade();
    assert.equal((await maintenance.status()).downgradeInfo?.enabled, false);
  });
