/** Tests application code against the loss of the leader, on an embedded cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { RequestError, startCluster } from "etcd-ts";

/** The code under test. The condition makes it safe to repeat after an unknown outcome. */
async function placeOrder(etcd, id) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await etcd.namespace("orders/").txn().ifAbsent(id).put(id, "placed").commit({ timeoutMs: 2000 });
    } catch (error) {
      if (!(error instanceof RequestError) || attempt === 30) throw error;
    }
  }
}

test("each order is seen exactly once although the leader dies", async (t) => {
  const cluster = await startCluster({ members: 3 });
  t.after(() => cluster.close());
  const etcd = cluster.client();
  const watch = etcd.watch({ prefix: "orders/" });
  await watch.ready;

  for (const id of ["1", "2", "3"]) {
    if (id === "2") await (await cluster.leader()).kill();
    await placeOrder(etcd, id);
    const { value: change } = await watch.next();
    assert.equal(change.events[0].key, `orders/${id}`);
  }
});
