/** Instances stay registered, and a consumer keeps a live map of them. */
import { EventEmitter, once } from "node:events";
import { connect } from "etcd-ts";

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const services = etcd.namespace("examples/services/").json();

// Each key disappears when its registration is closed, or 30 seconds after the process dies.
const first = await services.register("api-1", { address: "10.0.0.1:80" });
const second = await services.register("api-2", { address: "10.0.0.2:80" });

const events = new EventEmitter();
function onChange(instances, keys) {
  if (keys.length === 0) return; // Only `instances.isStale` has changed.
  const addresses = [...instances].map(({ value }) => value.address).sort();
  console.log(`available: ${addresses.join(", ") || "none"}`);
  events.emit(`size ${instances.size}`);
}
await services.cache({ onChange });

// A key that is deleted by mistake, or with its lease, comes back.
await Promise.all([once(events, "size 2"), services.delete("api-1")]);
await Promise.all([once(events, "size 1"), first.close()]);
await Promise.all([once(events, "size 0"), second.close()]);
await etcd.close();

// Output:
// available: 10.0.0.1:80, 10.0.0.2:80
// available: 10.0.0.2:80
// available: 10.0.0.1:80, 10.0.0.2:80
// available: 10.0.0.2:80
// available: none
