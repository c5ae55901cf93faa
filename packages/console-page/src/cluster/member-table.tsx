/** A row for each member, with the actions on it. */

import type { MemberReport } from "@etcd-ts/ops";
import { etcd, membership } from "../session.ts";
import { Action } from "../ui/dialog.tsx";
import { Bar, Card, ErrorText, Table } from "../ui/elements.tsx";
import { number, size, t } from "../ui/locale.ts";
import type { MemberState } from "./health.ts";
import { consoleHref } from "./outage.tsx";
import { type ClusterProps, describe } from "./overview.tsx";

export function MemberTable({ members, health }: ClusterProps) {
  return (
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
        {members.map((member) => {
          const { id, name, endpoint, report, condition, error } = member;
          const { tone, label } = describe(condition);
          const link =
            report && !member.isUpstream && id !== membership.value?.ownId && consoleHref([endpoint]);
          return (
            <tr key={String(id)}>
              <th scope="row">
                {name}
                <small class="mono">
                  {id.toString(16)} ·{" "}
                  {link ? (
                    <a href={link} title={t(`The console of ${name}`, `${name} 的控制台`)}>
                      {endpoint}
                    </a>
                  ) : (
                    endpoint
                  )}
                </small>
              </th>
              <td>
                <span class={`badge dot ${tone}`}>
                  {condition === "refused" ? describe("unreachable").label : label}
                </span>
              </td>
              {report ? (
                <Details member={member} report={report} leader={health.leader} />
              ) : (
                <td colSpan={4} class="muted">
                  {condition === "refused"
                    ? t(
                        "Connection refused: nothing listens at its URL.",
                        "连接被拒绝：没有进程在其 URL 上监听。",
                      )
                    : condition === "silent"
                      ? t("It may be frozen, overloaded or cut off.", "它可能已卡住、过载或网络不通。")
                      : error && <ErrorText error={error} />}
                </td>
              )}
            </tr>
          );
        })}
      </Table>
      {members.some(
        ({ condition, endpoint }) => condition === "unreachable" && endpoint.startsWith("https:"),
      ) &&
        !localStorage.secret && (
          <footer class="muted">
            {t(
              "Members that require a client certificate can be reached only through etcdctl console.",
              "要求客户端证书的成员只能通过 etcdctl console 访问。",
            )}
          </footer>
        )}
    </Card>
  );
}

function Details({
  member: { id, name, endpoint, isLearner, entriesBehind },
  report: { version, release, sizeBytes, inUseBytes, quotaBytes },
  leader,
}: {
  member: MemberState;
  report: MemberReport;
  leader: MemberState | undefined;
}) {
  const unused = size(sizeBytes - inUseBytes);
  return (
    <>
      <td>
        {version}
        {release && <small class="mono">etcd-ts {release}</small>}
      </td>
      <td class="number">{number(entriesBehind)}</td>
      <td class="nowrap">
        {size(sizeBytes)}
        {quotaBytes > 0 && (
          <>
            <span class="muted"> / {size(quotaBytes)}</span>
            <Bar parts={[inUseBytes, sizeBytes - inUseBytes]} total={quotaBytes} />
          </>
        )}
      </td>
      <td class="number">
        {leader?.report && id !== leader.id && !isLearner && (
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
              `This rewrites the database and frees about ${unused}. It needs ${size(inUseBytes)} of free disk space. The member may not serve requests meanwhile, so defragment one at a time.`,
              `将重写数据库并释放约 ${unused}，需要 ${size(inUseBytes)} 的空闲磁盘空间。期间该成员可能无法处理请求，请逐个整理。`,
            )}
          </p>
        </Action>
      </td>
    </>
  );
}
