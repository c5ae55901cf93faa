/** Undoing changes and restoring a version, with the code of `etcdctl undo`. */

import { keyBytes, keyString } from "@etcd-ts/base";
import {
  applyUndo,
  kubernetesRisks,
  leaseExists,
  phaseOf,
  planUndo,
  revisionsName,
  type UndoChange,
  type UndoPlan,
} from "@etcd-ts/ops/undo";
import { useMemo } from "preact/hooks";
import { editableSpans, etcd } from "../session.ts";
import { Dialog, type Fields, Message } from "../ui/dialog.tsx";
import { Await, KeyGroup, Notice } from "../ui/elements.tsx";
import { keyCount, number, t } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import type { Version } from "../value/versions.ts";
import { contains, decodeSpan, encodeSpan, intersect, type Key, type Span, shortKey, union } from "./key.ts";
import { LockNotice } from "./lock-notice.tsx";

/**
 * Each of the revisions has written keys in each of the spans. A transaction that wrote nothing has
 * no revision: its header has that of somebody else's write.
 */
export interface Write {
  readonly spans: readonly Span[];
  readonly revisions: readonly number[];
}

const PREVIEW_KEYS = 5;

const clusterOf = (signal: AbortSignal) => ({ raw: etcd.raw, options: { signal }, isHalfDuplex: true });

/**
 * The dialog that reverts these revisions, or undefined if the user can revert none. The spans only
 * select among the user's permissions. Within those, a revision is reverted as a whole, because half
 * of a rename would lose the key.
 */
export function undoOf(...writes: readonly Write[]) {
  const parts = editableSpans()
    .map((span) => ({
      span,
      revisions: writes
        .flatMap(({ spans, revisions }) => (intersect(spans, span).length > 0 ? revisions : []))
        .sort((a, b) => a - b),
    }))
    .filter(({ revisions }) => revisions.length > 0);
  return parts.length > 0 ? <UndoDialog parts={parts} /> : undefined;
}

/** Like {@link undoOf}, for a revision of which only the part in `seen` is known. */
export function undoOfRevision(revision: number, seen: readonly Span[]) {
  const parts = editableSpans().map((span) => ({
    span,
    revisions: [revision],
    mayBeUntouched: intersect(seen, span).length === 0,
  }));
  return <UndoDialog parts={parts} />;
}

/** The dialog that brings back the keys in `spans` that existed at `base` and are missing now. */
export function restoreOf(spans: readonly Span[], base: number) {
  const wanted = union(spans);
  const around = intersect(editableSpans(), [wanted[0]![0], wanted.at(-1)![1]]);
  return <UndoDialog parts={around.map((span) => ({ span, revisions: [] }))} missing={{ base, wanted }} />;
}

interface UndoProps {
  readonly parts: readonly { span: Span; revisions: readonly number[]; mayBeUntouched?: boolean }[];
  readonly missing?: { readonly base: number; readonly wanted: readonly Span[] };
}

function UndoDialog({ parts, missing }: UndoProps) {
  const plans = useLoad(async (signal) => {
    const made = [];
    for (const { span, revisions, mayBeUntouched } of parts) {
      if (mayBeUntouched && !(await hasWritten(revisions[0]!, span, signal))) continue;
      const selection = { base: revisions[0]! - 1, last: revisions.at(-1), only: new Set(revisions) };
      const request = { ...(missing ? { base: missing.base } : selection), range: encodeSpan(span) };
      const plan = await planUndo(clusterOf(signal), request);
      const changes = plan.changes.filter(({ key }) => !missing || contains(missing.wanted, keyString(key)));
      made.push({ ...plan, changes });
    }
    return made;
  }, []);
  const changes = plans.data?.flatMap((plan) => plan.changes) ?? [];
  const having = (kind: ReturnType<typeof kindOf>) => changes.filter((change) => kindOf(change) === kind);
  async function run(_: Fields, signal: AbortSignal, report: (progress: string) => void) {
    const writes: Write[] = [];
    // The two names of a renamed key can be in different plans, so the phases span all of them.
    const phased = [0, 1, 2].flatMap((phase) =>
      plans.data!.map((plan) => ({ ...plan, changes: plan.changes.filter((it) => phaseOf(it) === phase) })),
    );
    try {
      for (const plan of plans.data!.length > 1 ? phased : plans.data!) {
        const revisions = await applyUndo(clusterOf(signal), plan, (count) => report(keyCount(count)));
        writes.push({ spans: [decodeSpan(plan.range)], revisions });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
      const [count, total] = [number(having("done").length), keyCount(changes.length)];
      return t(`Stopped. Reverted at least ${count} of ${total}`, `已停止，${total}中至少已还原 ${count} 个`);
    }
    const done = having("done").length;
    const skipped = number(changes.length - done);
    return new Message(
      done === changes.length
        ? t(`Reverted ${keyCount(done)}`, `已还原 ${keyCount(done)}`)
        : t(`Reverted ${keyCount(done)}, skipped ${skipped}`, `已还原 ${keyCount(done)}，跳过 ${skipped} 个`),
      undoOf(...writes),
    );
  }
  const groups = [
    [having("create"), t("Restore", "恢复")],
    [having("update"), t("Revert", "还原")],
    [having("delete"), t("Delete", "删除")],
    [having("changed"), t("Skip, changed later", "跳过（之后已被修改）")],
    [having("leaseGone"), t("Skip, lease is gone", "跳过（租约已不存在）")],
  ] as const;
  const first = Math.min(...parts.map(({ revisions }) => revisions[0]!));
  const last = Math.max(...parts.map(({ revisions }) => revisions.at(-1)!));
  const isEmpty = !changes.some(({ state }) => state === "pending");
  return (
    <Dialog
      title={
        missing
          ? t(`Restore from revision ${missing.base}`, `从修订版本 ${missing.base} 恢复`)
          : t(
              `Undo ${revisionsName(first, last)}`,
              `撤销修订版本 ${first}${last > first ? ` 至 ${last}` : ""}`,
            )
      }
      verb={missing ? t("Restore", "恢复") : t("Undo", "撤销")}
      isDisabled={isEmpty}
      run={run}
    >
      <Await value={plans}>
        {() =>
          groups.map(
            ([keys, title]) =>
              keys.length > 0 && (
                <KeyGroup
                  key={title}
                  title={title}
                  count={keys.length}
                  keys={keys.slice(0, PREVIEW_KEYS).map(({ key }) => ({ key: keyString(key) }))}
                  shown={PREVIEW_KEYS}
                />
              ),
          )
        }
      </Await>
      {having("delete").length > 0 && having("changed").length + having("leaseGone").length > 0 && (
        <Notice>
          {t(
            "Some keys are deleted although others are skipped. If this was a rename, a value can end up under neither name.",
            "部分键会被删除，而另一些会被跳过。如果撤销的是重命名，某些值可能在新旧名称下都不存在。",
          )}
        </Notice>
      )}
      <KubernetesNotice plans={plans.data} />
      <LockNotice
        keys={having("create").map(({ key, old }) => ({ key: keyString(key), lease: old!.lease }))}
      />
      {having("create").length > 0 && plans.data!.some((plan) => !plan.isHistoryComplete) && (
        <Notice>
          {t(
            "A part of the history cannot be read. A key that was created and deleted again in it returns too.",
            "部分历史无法读取。在此期间被重新创建又删除的键也会被恢复。",
          )}
        </Notice>
      )}
      <p>
        {plans.data && isEmpty
          ? t("There is nothing to undo. Later changes are kept.", "没有可撤销的内容。之后的修改会被保留。")
          : t(
              "The keys return to their earlier values and leases, as a new change. Later changes are kept.",
              "这些键将恢复为之前的值和租约，并记为一次新的修改。之后的修改会被保留。",
            )}
      </p>
    </Dialog>
  );
}

/**
 * Whether a revision has changed a span. It uses reads, because a watch cannot tell a browser that
 * a revision has no event there.
 */
async function hasWritten(revision: number, span: Span, signal: AbortSignal): Promise<boolean> {
  const read = (fields: object) => etcd.raw.kv.range({ ...encodeSpan(span), ...fields }, { signal });
  const before = await read({ revision: revision - 1, countOnly: true });
  if (before.count !== (await read({ revision, countOnly: true })).count) return true;
  return (await read({ revision, minModRevision: revision, keysOnly: true, limit: 1 })).kvs.length > 0;
}

const kindOf = ({ state, old, modRevision }: UndoChange) =>
  state !== "pending" ? state : !old ? "delete" : modRevision === 0 ? "create" : "update";

/** Writes the value of `old` if `current` is still current. Returns its revisions, or undefined. */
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
  const change: UndoChange = { key, old: { value: old.value, lease }, modRevision, state: "pending" };
  const range = { key, rangeEnd: new Uint8Array() };
  // The user has chosen this version, whatever has been deleted since.
  const plan = { range, changes: [change], revision: Infinity, isHistoryComplete: true };
  const revisions = await applyUndo(cluster, plan);
  return change.state === "done" ? revisions : undefined;
}

/** Warns before an undo writes Kubernetes objects that are being deleted, or may be. */
function KubernetesNotice({ plans }: { plans: readonly UndoPlan[] | undefined }) {
  const { terminating, unknown } = useMemo(
    () => kubernetesRisks(plans?.flatMap(({ changes }) => changes) ?? []),
    [plans],
  );
  if (terminating.length + unknown.length === 0) return null;
  const named = (all: UndoChange[]) =>
    `${keyCount(all.length)} (${shortKey(keyString(all[0]!.key))}${all.length > 1 ? ", …" : ""})`;
  return (
    <Notice>
      {terminating.length > 0 &&
        t(
          `Kubernetes objects with a deletionTimestamp: ${named(terminating)}. `,
          `带有 deletionTimestamp 的 Kubernetes 对象：${named(terminating)}。`,
        )}
      {unknown.length > 0 &&
        t(
          `Encrypted or unreadable Kubernetes objects, which may have a deletionTimestamp: ${named(unknown)}. `,
          `已加密或无法读取、可能带有 deletionTimestamp 的 Kubernetes 对象：${named(unknown)}。`,
        )}
      {t(
        "Kubernetes deletes such an object again, with everything that it contains or owns. Restore a version from before the deletion began.",
        "Kubernetes 会再次删除这类对象及其包含或拥有的所有对象。请恢复删除开始之前的版本。",
      )}
    </Notice>
  );
}
