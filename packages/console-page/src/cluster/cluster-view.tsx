/** The state of the cluster, with its health first, and maintenance. */

import type { MemberReport } from "@etcd-ts/ops";
import { etcd } from "../session.ts";
import { Action } from "../ui/dialog.tsx";
import { Card, download, Field, Notice, Spinner } from "../ui/elements.tsx";
import { size, t } from "../ui/locale.ts";
import { Clients } from "./clients.tsx";
import { Findings } from "./findings.tsx";
import { assess, type MemberState } from "./health.ts";
import { MemberTable } from "./member-table.tsx";
import { newestStatus, useMembers } from "./members.ts";
import { Headline, Tiles } from "./overview.tsx";
import { Picture, Timeline } from "./picture.tsx";
import { Plots } from "./plots.tsx";

export function ClusterView() {
  const { members, staleSinceMs } = useMembers();
  const health = assess(members, staleSinceMs !== undefined);
  const isStale = health.kind === "unknown";
  const { newest, kind, links } = health;
  return (
    <div class="page cluster">
      <header class="row">
        <h1>{t("Cluster", "集群")}</h1>
        {newest && !isStale && <Maintenance report={newest} />}
      </header>
      {members.length === 0 ? (
        <Spinner />
      ) : (
        <>
          <Headline members={members} health={health} staleSinceMs={staleSinceMs} />
          <div class={isStale ? "stack stale" : "stack"}>
            <Alarms members={members} />
            <Tiles members={members} health={health} />
            <div class="columns">
              <Picture members={members} health={health} />
              <Timeline members={members} />
            </div>
            <MemberTable members={members} health={health} />
            {isStale || kind === "checking" ? (
              <Card title={t("Doctor", "诊断")}>
                <p class="note">{t("Waiting for the members to respond.", "正在等待成员响应。")}</p>
              </Card>
            ) : (
              // A report does not outlive the situation that it describes.
              <Findings
                key={kind + links.map(({ state }) => state)}
                members={members}
                isHealthy={kind === "healthy"}
              />
            )}
            <Plots members={members} />
            <Clients members={members} />
          </div>
        </>
      )}
    </div>
  );
}

function Maintenance({ report: { revision, sizeBytes } }: { report: MemberReport }) {
  async function saveSnapshot(_: unknown, signal: AbortSignal, report: (progress: string) => void) {
    // The browser can move blobs to the disk.
    const parts: Blob[] = [];
    let bytes = 0;
    for await (const chunk of etcd.maintenance.snapshot({ signal })) {
      parts.push(new Blob([chunk.slice()]));
      bytes += chunk.length;
      report(size(bytes));
    }
    download(`etcd-${new Date().toISOString().replace(/[-:]|\.\d+/g, "")}.db`, parts);
  }
  return (
    <>
      <Action
        title={t("Compact the history", "压缩历史")}
        verb={t("Compact", "压缩")}
        icon="trash"
        isDangerous
        run={(fields) => etcd.maintenance.compact(Number(fields.revision))}
      >
        <p>
          {t(
            "Old versions before this revision are discarded for good, and watchers that are behind it must start over. The files shrink only when you defragment them.",
            "此修订版本之前的旧版本将被永久丢弃，落后于它的监听者必须重新开始。文件只有在碎片整理后才会变小。",
          )}
        </p>
        <Field label={t("Revision", "修订版本")} name="revision" type="number" min={1} required />
        <Notice>
          <span>
            {t(
              `The current revision is ${revision}. Compacting there discards all history, so that no earlier change can be undone.`,
              `当前修订版本是 ${revision}。压缩到这里将丢弃全部历史，此前的任何修改都无法再撤销。`,
            )}
          </span>
        </Notice>
      </Action>
      <Action
        title={t("Download a snapshot", "下载快照")}
        verb={t("Download snapshot", "下载快照")}
        icon="download"
        run={saveSnapshot}
      >
        <p>
          {t(
            `The file has about ${size(sizeBytes)}. It contains all keys and password hashes, unencrypted. Restore it with etcdutl snapshot restore.`,
            `文件约 ${size(sizeBytes)}，包含所有键和密码哈希，且未加密。可用 etcdutl snapshot restore 恢复。`,
          )}
        </p>
      </Action>
    </>
  );
}

/** Shows the alarms from the members' statuses, because listing the alarms is a raft proposal. */
function Alarms({ members }: { members: readonly MemberState[] }) {
  const errors = newestStatus(members)?.errors.join() ?? "";
  const alarms = {
    NOSPACE: [
      t("A database has reached its quota, and writes are rejected.", "数据库已达到配额，写入被拒绝。"),
      t(
        "Compact and defragment first, or the alarm returns with the next write.",
        "请先压缩并整理碎片，否则下次写入时告警会再次出现。",
      ),
    ],
    CORRUPT: [
      t("The members' data differs, and requests are rejected.", "成员之间的数据不一致，请求被拒绝。"),
      t(
        "Replace the corrupt member first, or it will serve wrong data.",
        "请先替换损坏的成员，否则它会返回错误的数据。",
      ),
    ],
  };
  async function disarm(type: string) {
    for (const alarm of await etcd.maintenance.alarms())
      if (alarm.type === type) await etcd.maintenance.disarm(alarm);
  }
  return Object.entries(alarms).map(
    ([type, [meaning, advice]]) =>
      errors.includes(type) && (
        <Notice key={type} tone="bad">
          <span>
            <strong>{type}</strong> {meaning}
          </span>
          <Action
            title={t(`Disarm ${type}`, `解除 ${type} 告警`)}
            verb={t("Disarm", "解除")}
            isDangerous
            run={() => disarm(type)}
          >
            <p>{advice}</p>
          </Action>
        </Notice>
      ),
  );
}
