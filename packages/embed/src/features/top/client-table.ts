/** The load of each client during one measurement. A client is a user at an address. */

import type { TracedCall } from "@etcd-ts/grpc";
import { type ClientUsage, createClientUsage } from "@etcd-ts/proto";

/** Further clients share one row without an address. */
export const CLIENTS_MAX = 5000;

interface Row {
  readonly usage: ClientUsage;
  readonly requestsByPath: Map<string, number>;
}

type Caller = Partial<Pick<TracedCall, "caller" | "peer">>;

export class ClientTable {
  private readonly rows = new Map<string, Row>();
  /** The request sizes of calls in flight, whose users may not be known yet. */
  private readonly pending = new Map<TracedCall, number>();

  constructor(private readonly byConnection: boolean) {}

  onReceived(call: TracedCall, bytes: number): void {
    this.settle(call);
    this.pending.set(call, bytes);
  }

  /** Counts the last request of the call. */
  settle(call: TracedCall): void {
    const bytes = this.pending.get(call);
    if (bytes === undefined) return;
    this.pending.delete(call);
    const { usage, requestsByPath } = this.rowOf(call);
    usage.requests++;
    usage.receivedBytes += bytes;
    requestsByPath.set(call.path, (requestsByPath.get(call.path) ?? 0) + 1);
  }

  usageOf(caller: Caller): ClientUsage {
    return this.rowOf(caller).usage;
  }

  result(): ClientUsage[] {
    for (const call of this.pending.keys()) this.settle(call);
    return [...this.rows.values()].map(({ usage, requestsByPath }) => {
      const [path = ""] = [...requestsByPath].sort((a, b) => b[1] - a[1])[0] ?? [];
      return { ...usage, method: path.slice(path.lastIndexOf("/") + 1) };
    });
  }

  private rowOf({ caller: user = "", peer }: Caller): Row {
    const connection = peer?.address || "local";
    const address = this.byConnection ? connection : connection.replace(/:\d+$/, "");
    const name = `${address} ${user}`;
    const known = this.rows.get(name) ?? this.rows.get("");
    if (known !== undefined) return known;
    const hasRoom = this.rows.size < CLIENTS_MAX;
    const row = { usage: createClientUsage(hasRoom ? { user, address } : {}), requestsByPath: new Map() };
    this.rows.set(hasRoom ? name : "", row);
    return row;
  }
}
