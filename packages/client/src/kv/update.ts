/** Read, modify and write for one key. */

import { createDeleteRangeRequest, createRangeRequest, KVService, type RequestOp } from "@etcd-ts/proto";
import { comparison } from "./comparison.ts";
import type { WriteOptions } from "./guard.ts";
import type { Key, Keyspace } from "./keyspace.ts";
import { OptimisticWrite } from "./optimistic.ts";

/** The type of `DELETE` and `KEEP`. An async callback would widen a `unique symbol`. */
export type UpdateAction = symbol & { readonly updateAction: true };

/** Return this from the callback of `update` to delete the key. */
export const DELETE = Symbol.for("etcd-ts.delete") as UpdateAction;
/** Return this from the callback of `update` to write nothing. */
export const KEEP = Symbol.for("etcd-ts.keep") as UpdateAction;

/** The result of `update`. */
export interface UpdateResult<V> {
  /** The value afterwards. Undefined if the key is absent. */
  readonly value: V;
  /** A revision at which the key had this value. */
  readonly revision: number;
  /** False after `KEEP`, and after `DELETE` of an absent key. */
  readonly changed: boolean;
}

export async function runUpdate<V>(
  keyspace: Keyspace<V>,
  name: Key,
  change: (current: V | undefined) => V | UpdateAction | Promise<V | UpdateAction>,
  options: WriteOptions,
): Promise<UpdateResult<V | undefined>> {
  const write = new OptimisticWrite(keyspace.client, options);
  const key = keyspace.key(name);
  for (;;) {
    const read = await keyspace.client.invoke(
      KVService.methods.range,
      createRangeRequest({ key }),
      write.budget(),
    );
    const current = keyspace.maybeEntry(read.kvs[0]);
    const next = await change(current?.value);
    if (next === KEEP || (next === DELETE && current === undefined)) {
      await write.checkGuard();
      // The value is decoded again, because the callback may have modified its argument.
      return {
        value: keyspace.maybeEntry(read.kvs[0])?.value,
        revision: read.header!.revision,
        changed: false,
      };
    }
    const operation: RequestOp =
      next === DELETE
        ? { case: "requestDeleteRange", value: createDeleteRangeRequest({ key }) }
        : {
            case: "requestPut",
            value: keyspace.putRequest(name, next as V, { keepLease: current !== undefined }),
          };
    const isUnchanged = comparison(key, "modRevision", "==", current?.modRevision ?? 0);
    const revision = await write.commit([isUnchanged], [operation]);
    if (revision !== undefined)
      return { value: next === DELETE ? undefined : (next as V), revision, changed: true };
    await write.pauseAfterConflict();
  }
}
