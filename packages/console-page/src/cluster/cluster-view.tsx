/** Members, alarms, the doctor's findings, and maintenance. */

import type { StatusResponse } from "@etcd-ts/proto";
import { etcd } from "../session.ts";
import { Action } from "../ui/dialog.tsx";
import { Await, Bar, Card, download, Fact, Field, Notice, Table } from "../ui/elements.tsx";
import { number, size, t } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import { Findings } from "./findings.tsx";
import { type MemberState, newestStatus, readMembers } from "./members.ts";
import { Plots } from "./plots.tsx";

interface MembersProps {
  readonly members: readonly MemberState[];
}

export function ClusterView() {
  const members = useLoad(readMembers, [], { refreshMs: 1500 });
  const newest = newestStatus(members.data ?? []);
  return (
    <div class="page">
      <header class="row">
        <h1>{t("Cluster", "集群")}</h1>
        {newest && <Maintenance status={newest} />}
      </header>
      <Await value={members}>
        {(all) => (
          <>
            <Alarms members={all} />
            <Members members={all} />
            <Plots members={all} />
            <Findings members={all} />
          </>
        )}
      </Await>
    </div>
  );
}

function Maintenance({ status: { header, dbSize } }: { status: StatusResponse }) {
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
        run={({ revision }) => etcd.maintenance.compact(Number(revision))}
      >
        <p>
          {t(
            "Old versions before this revision are discarded for good, and watchers that are behind it must start over. The files shrink only when you defragment them.",
            "此修订版本之前的旧版本将被永久丢弃，落后于它的监听者必须重新开始。文件只有在碎片整理后才会变小。",
          )}
        </p>
        <Field
          label={t("Revision", "修订版本")}
          name="revision"
          type="number"
          min={1}
          defaultValue={String(header!.revision)}
          required
        />
      </Action>
      <Action
        title={t("Download a snapshot", "下载快照")}
        verb={t("Download snapshot", "下载快照")}
        icon="download"
        run={saveSnapshot}
      >
        <p>
          {t(
            `The file has about ${size(dbSize)}. It contains all keys and password hashes, unencrypted. Restore it with etcdutl snapshot restore.`,
            `文件约 ${size(dbSize)}，包含所有键和密码哈希，且未加密。可用 etcdutl snapshot restore 恢复。`,
          )}
        </p>
      </Action>
    </>
  );
}

/** Read from the statuses, because each listing of the alarms is a raft proposal. */
function Alarms({ members }: MembersProps) {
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

function Members({ members }: MembersProps) {
  const newest = newestStatus(members);
  const leader = members.find(({ id }) => id === newest?.leader);
  const responding = members.filter(({ status }) => status);
  return (
    <>
      <dl class="facts tiles">
        <Fact name={t("Members responding", "有响应的成员")}>
          {responding.length} / {members.length}
        </Fact>
        <Fact name={t("Leader", "领导者")}>{leader?.name ?? t("None", "无")}</Fact>
        <Fact name={t("Revision", "修订版本")}>{newest ? number(newest.header!.revision) : "–"}</Fact>
        <Fact name={t("Raft term", "Raft 任期")}>{newest?.raftTerm ?? "–"}</Fact>
      </dl>
      <Card title={t("Members", "成员")}>
        <Table
          head={[
            t("Name", "名称"),
            t("Role", "角色"),
            t("Version", "版本"),
            t("#Entries behind", "#落后条目"),
            t("Size and quota", "大小与配额"),
            "",
          ]}
        >
          {members.map((member) => (
            <MemberRow
              key={String(member.id)}
              member={member}
              leader={leader}
              index={newest?.raftIndex ?? 0}
            />
          ))}
        </Table>
        {members.some(({ status, endpoint }) => !status && endpoint.startsWith("https:")) &&
          !localStorage.secret && (
            <footer class="muted">
              {t(
                "Members that require a client certificate can be reached only through etcdctl console.",
                "要求客户端证书的成员只能通过 etcdctl console 访问。",
              )}
            </footer>
          )}
      </Card>
    </>
  );
}

function MemberRow({
  member,
  leader,
  index,
}: {
  member: MemberState;
  leader: MemberState | undefined;
  index: number;
}) {
  const { id, name, endpoint, status, metrics, isLearner } = member;
  const heading = (
    <th scope="row">
      {name}
      <small class="mono">
        {id.toString(16)} · {endpoint}
      </small>
    </th>
  );
  if (status === undefined)
    return (
      <tr>
        {heading}
        <td>
          <span class="badge bad dot">{t("Unreachable", "无法访问")}</span>
        </td>
        <td colSpan={4} class="muted">
          {member.error}
        </td>
      </tr>
    );
  const { dbSize, dbSizeInUse } = status;
  const quota = status.dbSizeQuota || metrics?.get("etcd_server_quota_backend_bytes") || 0;
  const unused = size(dbSize - dbSizeInUse);
  return (
    <tr>
      {heading}
      <td>
        <span class={`badge dot ${member === leader ? "good" : ""}`}>
          {member === leader
            ? t("Leader", "领导者")
            : isLearner
              ? t("Learner", "学习者")
              : t("Follower", "跟随者")}
        </span>
      </td>
      <td class="nowrap">{status.version}</td>
      <td class="number">{number(Math.max(0, index - status.raftAppliedIndex))}</td>
      <td class="nowrap">
        {size(dbSize)}
        {quota > 0 && (
          <>
            <span class="muted"> / {size(quota)}</span>
            <Bar parts={[dbSizeInUse, dbSize - dbSizeInUse]} total={quota} />
          </>
        )}
      </td>
      <td class="number">
        {leader?.status && member !== leader && !isLearner && (
          <Action
            title={t(`Make ${name} the leader`, `让 ${name} 成为领导者`)}
            verb={t("Make leader", "设为领导者")}
            run={() => etcd.raw.maintenance.moveLeader({ targetId: id }, { endpoint: leader.endpoint })}
          >
            <p>
              {t(
                `${leader.name} hands over the leadership. Writes pause briefly, and those in flight may fail.`,
                `${leader.name} 将移交领导权。写入会短暂停顿，进行中的写入可能失败。`,
              )}
            </p>
          </Action>
        )}{" "}
        <Action
          title={t(`Defragment ${name}`, `整理 ${name} 的碎片`)}
          verb={t("Defragment", "碎片整理")}
          run={() => etcd.maintenance.defragment({ endpoint })}
        >
          <p>
            {t(
              `This rewrites the database and frees about ${unused}. It needs ${size(dbSizeInUse)} of free disk space. The member may not serve requests meanwhile, so defragment one at a time.`,
              `将重写数据库并释放约 ${unused}，需要 ${size(dbSizeInUse)} 的空闲磁盘空间。期间该成员可能无法处理请求，请逐个整理。`,
            )}
          </p>
        </Action>
      </td>
    </tr>
  );
}
