/** Warns before the keys of locks and elections are written by someone other than their owners. */

import { Notice } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { type Key, shortKey } from "./key.ts";

/**
 * The key of a lock or an election is recognized by its name, which ends with the ID of its lease.
 */
export function LockNotice({ keys }: { keys: readonly { key: Key; lease: bigint }[] }) {
  const found = keys.find(({ key, lease }) => lease !== 0n && key.endsWith(`/${lease.toString(16)}`));
  if (found === undefined) return null;
  return (
    <Notice>
      {t(
        `${shortKey(found.key)} belongs to a lock or an election, and its owner will not learn of this change. The lock can stay blocked until the lease ends, or get two holders.`,
        `${shortKey(found.key)} 属于某个锁或选举，其所有者不会得知此次修改。该锁可能一直阻塞到租约结束，也可能同时出现两个持有者。`,
      )}
    </Notice>
  );
}
