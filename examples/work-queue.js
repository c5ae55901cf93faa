/**
 * A work queue. A worker claims a job with a lock, so the job returns if the worker crashes. A job
 * can therefore run more than once, but only the holder of its claim can record a result.
 */
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "etcd-ts";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const queue = etcd.namespace("examples/queue/");
const jobs = queue.namespace("jobs/");
const claims = queue.namespace("claims/");
const results = etcd.namespace("examples/results/");

/** Runs jobs, oldest first, until the client closes. An ID must not contain a slash. */
async function work(handle) {
  const events = new EventEmitter();
  const view = await queue.cache({ onChange: () => events.emit("change") });
  const { signal } = view;
  while (!signal.aborted) {
    const entries = [...view].sort((a, b) => a.createRevision - b.createRevision);
    const idsIn = (prefix) =>
      entries.filter(({ key }) => key.startsWith(prefix)).map(({ key }) => key.split("/")[1]);
    const claimed = new Set(idsIn("claims/"));
    const id = idsIn("jobs/").find((id) => !claimed.has(id));
    // Every claim changes the view, so a view that lags behind does not cause a busy loop.
    try {
      await Promise.all([once(events, "change", { signal }), id !== undefined && attempt(id, handle)]);
    } catch {
      // The job is claimed, or still in the queue. A real worker logs the error, and limits the attempts.
      if (!signal.aborted) await sleep(100);
    }
  }
}

function attempt(id, handle) {
  const run = async (lock) => {
    const job = await jobs.get(id);
    if (job === undefined) return; // Another worker has finished it.
    const result = await handle(job.value, lock);
    await jobs.txn().ifUnchanged(job).delete(id).in(results).put(id, result).commit({ guard: lock });
  };
  return claims.withLock(id, run, { ifAvailable: true, ttlSeconds: 10 });
}

const runs = new Map();
async function handle(task, lock) {
  const run = (runs.get(task) ?? 0) + 1;
  runs.set(task, run);
  if (run === 1 && task !== "resize") await etcd.leases.revoke(lock.leaseId); // The lease expires...
  if (run === 1 && task === "index") await new Promise(() => {}); // ...because the worker crashed,
  return `${task}, in run ${run}`; // ...or because it was paused, and it continues.
}

const finished = results.watch({ all: true });
await finished.ready;
await jobs.txn().put("1", "resize").put("2", "index").put("3", "notify").commit();
for (let i = 0; i < 3; i++) void work(handle);

for await (const _ of finished) if ((await jobs.count()) === 0) break;
for await (const { value, version } of results.list()) console.log(`${value}; recorded ${version} time`);
await results.deleteRange({ all: true });
await etcd.close();

// Output:
// resize, in run 1; recorded 1 time
// index, in run 2; recorded 1 time
// notify, in run 2; recorded 1 time
