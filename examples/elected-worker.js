/** Three workers share a queue. Only the leader works, and another takes over when it is lost. */
import { connect } from "etcd-ts";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const jobs = etcd.namespace("examples/jobs/");
const election = etcd.election("examples/worker");
await jobs.txn().put("1", "resize").put("2", "index").put("3", "notify").commit();

const shutdown = new AbortController(); // A real service aborts it on SIGTERM.

async function processJobs(leadership) {
  for await (const job of jobs.list({ signal: leadership.signal })) {
    // This rejects if the worker no longer leads, even if it has not noticed yet.
    await jobs.delete(job.key, { guard: leadership });
    console.log(`done: ${job.value}`);
    if (job.key === "1") await etcd.leases.revoke(leadership.leaseId); // Simulates a partition.
  }
  shutdown.abort();
}

await Promise.all(
  ["a", "b", "c"].map((name) => election.run(name, processJobs, { signal: shutdown.signal })),
);
await etcd.close();

// Output:
// done: resize
// done: index
// done: notify
