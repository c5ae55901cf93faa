/** What `etcdctl doctor` finds, kept up to date. */

import { diagnose, observe } from "@etcd-ts/doctor";
import { etcd, httpGet } from "../session.ts";
import { Await, Card, Notice } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import { type MemberState, newestStatus } from "./members.ts";

export function Findings({ members }: { members: readonly MemberState[] }) {
  // The doctor learns from these whether the others are down, or only unreachable from here.
  const endpoints = members.flatMap(({ status, endpoint }) => (status ? endpoint : []));
  const report = useLoad(
    async (signal) =>
      diagnose(
        await observe({ raw: etcd.raw, endpoints, get: httpGet, discover: false, hashes: false, signal }),
      ),
    [endpoints.join(), newestStatus(members)?.errors.join()],
    { refreshMs: 10_000 },
  );
  return (
    <Card title={t("Doctor", "诊断")}>
      <Await value={report}>
        {({ findings, passed, skipped }) => (
          <>
            {findings.length === 0 && passed.length > 0 && (
              <Notice tone="good">{t("No problems found", "未发现问题")}</Notice>
            )}
            <ul class="list">
              {findings.map(({ id, severity, member, title, evidence, consequence, fix }) => (
                <li key={id + member + title} class="stack">
                  <div class="row">
                    <span class={`badge ${severity === "critical" ? "bad" : "warn"}`}>
                      {severity === "critical" ? t("Critical", "严重") : t("Warning", "警告")}
                    </span>
                    <strong lang="en">{title}</strong>
                  </div>
                  <p lang="en">
                    {evidence} <span class="muted">{consequence}</span>
                  </p>
                  <pre class="preview mono" lang="en">
                    {fix.join("\n")}
                  </pre>
                </li>
              ))}
            </ul>
            <footer class="muted">
              <details>
                <summary>
                  {t(
                    `${passed.length} checks passed, ${skipped.length} skipped`,
                    `${passed.length} 项检查通过，${skipped.length} 项跳过`,
                  )}
                </summary>
                {skipped.map(({ id, reason }) => (
                  <p key={id + reason} lang="en">
                    {id}: {reason}
                  </p>
                ))}
              </details>
            </footer>
          </>
        )}
      </Await>
    </Card>
  );
}
