/** Warns before an undo writes Kubernetes objects that are being deleted, or may be. */

import { keyString } from "@etcd-ts/base";
import { type Change, kubernetesRisks, type Plan } from "@etcd-ts/ops/undo";
import { useMemo } from "preact/hooks";
import { Notice } from "../ui/elements.tsx";
import { keyCount, t } from "../ui/locale.ts";
import { shortKey } from "./key.ts";

export function KubernetesNotice({ plans }: { plans: readonly Plan[] | undefined }) {
  const { terminating, unknown } = useMemo(
    () => kubernetesRisks(plans?.flatMap(({ changes }) => changes) ?? []),
    [plans],
  );
  if (terminating.length + unknown.length === 0) return null;
  const named = (all: Change[]) =>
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
