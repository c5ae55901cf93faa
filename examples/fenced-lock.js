/** A holder that was paused beyond its lease cannot overwrite the work of its successor. */
import { connect } from "etcd-ts";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const store = etcd.namespace("examples/");

/** A resource outside etcd remembers the highest token, and rejects lower ones. */
let highestToken = 0;
function upload(fencingToken) {
  highestToken = Math.max(highestToken, fencingToken);
  return fencingToken === highestToken;
}

async function publish(lock, report) {
  const write = store.put("latest-report", report, { guard: lock });
  const outcome = await write.then(
    () => "stored",
    (error) => error.name,
  );
  console.log(`${report}: ${outcome}, uploaded ${upload(lock.fencingToken)}`);
}

const stale = await store.lock("report");
await etcd.leases.revoke(stale.leaseId); // Simulates a pause that outlasts the lease.
await store.withLock("report", (lock) => publish(lock, "new"));
await publish(stale, "old");

await store.delete("latest-report");
await etcd.close();

// Output:
// new: stored, uploaded true
// old: LeaseLostError, uploaded false
