/** What `etcdctl doctor` finds, kept up to date. */

import { diagnose, observe } from "@etcd-ts/ops/doctor";
import { useMemo } from "preact/hooks";
import { etcd, httpGet } from "../session.ts";
import { Await, Card, CopyButton, ErrorText, Notice } from "../ui/elements.tsx";
import { language, t, timeOfDay } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import type { MemberState } from "./health.ts";
import { newestStatus } from "./members.ts";

/** The doctor asks only the members that respond, so its silence means little unless `isHealthy`. */
export function Findings({ members, isHealthy }: { members: readonly MemberState[]; isHealthy: boolean }) {
  // The doctor learns from these whether the others are down, or only unreachable from here.
  const endpoints = members.flatMap(({ report, endpoint }) => (report ? endpoint : []));
  const { data, error } = useLoad(
    (signal) => observe({ raw: etcd.raw, endpoints, get: httpGet, discover: false, hashes: false, signal }),
    [endpoints.join(), newestStatus(members)?.errors.join()],
    { refreshMs: 10_000 },
  );
  const report = useMemo(() => data && diagnose(data, { language: language.value }), [data, language.value]);
  return (
    <Card title={t("Doctor", "诊断")}>
      <Await value={{ ...(report && { data: report }), error }}>
        {({ findings, passed, skipped }) => (
          <>
            {findings.length === 0 &&
              (isHealthy && passed.length > 0 ? (
                <Notice tone="good">{t("No problems found", "未发现问题")}</Notice>
              ) : (
                <Notice>{t("The cause has not been found yet.", "尚未找到原因。")}</Notice>
              ))}
            <ul class="list">
              {findings.map(({ id, severity, member, title, evidence, consequence, fix }) => (
                <li key={id + member + title} class="stack">
                  <div class="row">
                    <span class={`badge ${severity === "critical" ? "bad" : "warn"}`}>
                      {severity === "critical" ? t("Critical", "严重") : t("Warning", "警告")}
                    </span>
                    <strong>{title}</strong>
                  </div>
                  <p>
                    {id === "endpoint-unreachable" ? <ErrorText error={evidence} /> : evidence}
                    {t(" ", "")}
                    <span class="muted">{consequence}</span>
                  </p>
                  <pre class="preview mono">
                    {fix.join("\n")}
                    <CopyButton text={fix.join("\n")} label={t("Copy the steps", "复制步骤")} />
                  </pre>
                </li>
              ))}
            </ul>
            <footer class="muted">
              {t(`Examined at ${timeOfDay(data!.atMs)}. `, `检查于 ${timeOfDay(data!.atMs)}。`)}
              {members.length > 1 &&
                t(
                  "To compare the members' data, run etcdctl doctor.",
                  "如需比较各成员的数据是否一致，请运行 etcdctl doctor。",
                )}
              <details>
                <summary>
                  {t(
                    `${passed.length} checks passed, ${skipped.length} skipped`,
                    `${passed.length} 项检查通过，${skipped.length} 项跳过`,
                  )}
                </summary>
                {skipped.map(({ id, reason }) => (
                  <p key={id + reason}>{t(`${id}: ${reason}`, `${id}：${reason}`)}</p>
                ))}
              </details>
            </footer>
          </>
        )}
      </Await>
    </Card>
  );
}
