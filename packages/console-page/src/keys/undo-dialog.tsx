/** Undoing a deletion and restoring a version, with the code of `etcdctl undo`. */

import { keyBytes, keyString } from "@etcd-ts/base";
import { applyUndo, type Change, leaseExists, planUndo, type State } from "@etcd-ts/undo";
import { etcd } from "../session.ts";
import { Dialog, type Fields } from "../ui/dialog.tsx";
import { Await, Notice } from "../ui/elements.tsx";
import { keyCount, number, t } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import type { Version } from "../value/versions.ts";
import { encodeSpan, type Key, type Span, shortKey } from "./key.ts";

const PREVIEW_KEYS = 5;

const clusterOf = (signal: AbortSignal) => ({ raw: etcd.raw, options: { signal }, isHalfDuplex: true });

/** `revision` has deleted keys in each of the spans. */
export function UndoDialog({ revision, spans }: { revision: number; spans: readonly Span[] }) {
  const plans = useLoad(async (signal) => {
    const request = { base: revision - 1, isOneRevision: true };
    const made = [];
    for (const span of spans)
      made.push(await planUndo(clusterOf(signal), { ...request, range: encodeSpan(span) }));
    return made;
  }, []);
  const changes = plans.data?.flatMap((plan) => plan.changes) ?? [];
  const having = (state: State) => changes.filter((change) => change.state === state);
  async function run(_: Fields, signal: AbortSignal, report: (progress: string) => void) {
    for (const plan of plans.data!)
      await applyUndo(clusterOf(signal), plan, (count) => report(keyCount(count)));
    const done = having("done").length;
    const skipped = number(changes.length - done);
    return t(
      `Restored ${keyCount(done)}, skipped ${skipped}`,
      `已恢复 ${keyCount(done)}，跳过 ${skipped} 个`,
    );
  }
  const groups = [
    [having("pending"), t("Restore", "恢复")],
    [having("changed"), t("Skip, changed later", "跳过（之后已被修改）")],
    [having("leaseGone"), t("Skip, lease is gone", "跳过（租约已不存在）")],
  ] as const;
  return (
    <Dialog
      title={t(`Undo revision ${revision}`, `撤销修订版本 ${revision}`)}
      verb={t("Undo", "撤销")}
      isDisabled={groups[0][0].length === 0}
      run={run}
    >
      <Await value={plans}>
        {() =>
          groups.map(
            ([keys, title], i) =>
              (keys.length > 0 || i === 0) && (
                <div key={title} class="preview">
                  <strong>
                    {t(`${title}: ${keyCount(keys.length)}`, `${title}：${keyCount(keys.length)}`)}
                  </strong>
                  {keys.slice(0, PREVIEW_KEYS).map(({ key }, at) => (
                    <div key={at} class="mono">
                      {shortKey(keyString(key))}
                    </div>
                  ))}
                </div>
              ),
          )
        }
      </Await>
      {plans.data?.some((plan) => !plan.isHistoryComplete) && (
        <Notice>
          {t(
            "A part of the history cannot be read. A key that was created and deleted again in it returns too.",
            "部分历史无法读取。在此期间被重新创建又删除的键也会被恢复。",
          )}
        </Notice>
      )}
      <p>
        {t(
          "The keys are written again, with their leases. Later changes are kept.",
          "这些键将连同租约重新写入。之后的修改会被保留。",
        )}
      </p>
    </Dialog>
  );
}

/** Writes the value of `old` if `current` is still current. Returns whether it did. */
export async function restoreVersion(
  name: Key,
  old: Version,
  current: Version | undefined,
  signal: AbortSignal,
) {
  const cluster = clusterOf(signal);
  const key = keyBytes(name);
  const lease =
    current?.lease ?? (old.lease !== 0n && (await leaseExists(cluster, old.lease)) ? old.lease : 0n);
  const modRevision = current?.modRevision ?? 0;
  const change: Change = { key, old: { value: old.value, lease }, modRevision, state: "pending" };
  const range = { key, rangeEnd: new Uint8Array() };
  // The user has chosen this version, whatever has been deleted since.
  await applyUndo(cluster, { range, changes: [change], revision: Infinity, isHistoryComplete: true });
  return change.state === "done";
}
