/** Metrics of the memory that clients use. Only this server has them. */

import type { ByteBudget } from "@etcd-ts/base";
import { counter, type Family, gauge } from "@etcd-ts/server";

export function edgeFamilies(budget: ByteBudget): Family[] {
  return [
    gauge("etcd_client_memory_bytes", "Memory that connections make the server hold.", budget.heldBytes),
    gauge("etcd_client_memory_max_bytes", "The bound of that memory.", budget.bytesMax),
    counter(
      "etcd_client_memory_cut_offs_total",
      "Connections that were cut off because they held most when the bound was reached.",
      budget.cutOffs,
    ),
  ];
}
