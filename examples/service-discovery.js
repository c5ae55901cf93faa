/** Instances register under a session, and a consumer keeps a live map of them. */
import { connect } from "@etcd-ts/client";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const services = etcd.namespace("examples/services/").json();

/** The key disappears when the session is closed, or 30 seconds after the process dies. */
async function register(name, address) {
  const session = await etcd.session({ ttlSeconds: 30 });
  await services.put(name, { address }, { lease: session });
  return session; // A real service registers again when `session.signal` aborts.
}

const sessions = [await register("api-1", "10.0.0.1:80"), await register("api-2", "10.0.0.2:80")];

const instances = new Map();
for await (const update of services.follow()) {
  if (update.type === "reset") {
    instances.clear();
    for (const { key, value } of update.entries) instances.set(key, value.address);
  } else {
    for (const event of update.events) {
      if (event.type === "put") instances.set(event.key, event.value.address);
      else instances.delete(event.key);
    }
  }
  console.log(`available: ${[...instances.values()].join(", ") || "none"}`);
  if (sessions.length === 0) break;
  await sessions.shift().close(); // One instance shuts down.
}
await etcd.close();

// Output:
// available: 10.0.0.1:80, 10.0.0.2:80
// available: 10.0.0.2:80
// available: none
