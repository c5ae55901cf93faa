/**
 * A semaphore with two permits, each of which is a lock. So a permit has a signal and a fencing
 * token, and returns by itself if its holder crashes. All users must agree on the number.
 */
import { once } from "node:events";
import { connect } from "etcd-ts";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const permits = etcd.namespace("examples/permits/");

/** Queues for every permit, keeps the first that it gets, and leaves the other queues. */
async function acquire(count) {
  const done = new AbortController();
  const requests = Array.from({ length: count }, (_, i) => permits.lock(`${i}`, { signal: done.signal }));
  const permit = await Promise.any(requests);
  done.abort();
  for (const { value: lock } of await Promise.allSettled(requests))
    if (lock !== permit) await lock?.release();
  return permit;
}

const [a, b] = [await acquire(2), await acquire(2)];
const [c, d] = [acquire(2), acquire(2)];

// Simulates a crash, or a pause that outlasts the lease.
await Promise.all([once(a.signal, "abort"), etcd.leases.revoke(a.leaseId)]);
const third = await Promise.race([c, d]);
console.log(`a lost permit is passed on: ${third.fencingToken > a.fencingToken}`);

await b.release();
const holders = await Promise.all([c, d]);
console.log(`both waiters hold a permit: ${holders.every(({ signal }) => !signal.aborted)}`);
for (const permit of holders) await permit.release();
await etcd.close();

// Output:
// a lost permit is passed on: true
// both waiters hold a permit: true
