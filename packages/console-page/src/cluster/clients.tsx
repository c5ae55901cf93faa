/** The clients that cause the load, as in `etcdctl top clients`. */

import { RequestError } from "@etcd-ts/client/browser";
import { Code } from "@etcd-ts/client/raw";
import { etcd } from "../session.ts";
import { Await, Card, Table } from "../ui/elements.tsx";
import { number, rounded, size, t } from "../ui/locale.ts";
import { useLoad } from "../ui/use-load.ts";
import type { MemberState } from "./health.ts";

const DURATION_MS = 1000;
const TIMEOUT_MS = 4000;
const ROWS_MAX = 8;

export function Clients({ members }: { members: readonly MemberState[] }) {
  const asked = members.filter(({ report, isUpstream }) => report && !isUpstream);
  const loaded = useLoad((signal) => measure(asked, signal), [], {
    refreshMs: 1000,
    reloadOn: asked.map(({ endpoint }) => endpoint).join(),
  });
  return (
    <Card title={t("Busiest clients", "最繁忙的客户端")}>
      <Await value={loaded}>
        {({ loads, measured, isUnsupported }) => {
          if (measured.length === 0)
            return (
              <p class="note">
                {isUnsupported || members.some(({ isUpstream }) => isUpstream)
                  ? t(
                      "Not reported: upstream etcd does not tell clients apart.",
                      "未报告：上游 etcd 不区分客户端。",
                    )
                  : t("No member has reported its clients.", "还没有成员报告其客户端。")}
              </p>
            );
          const missing = members.flatMap(({ id, name }) => (measured.includes(id) ? [] : name)).join(", ");
          return (
            <>
              <Table
                head={[
                  t("Client", "客户端"),
                  t("Top method", "主要方法"),
                  t("#Requests/s", "#请求/秒"),
                  t("#Traffic/s", "#流量/秒"),
                  t("#Watchers", "#监听者"),
                ]}
              >
                {loads.slice(0, ROWS_MAX).map(({ name, method, requests, bytes, watchers }) => (
                  <tr key={name}>
                    <th scope="row">{name || t("Others", "其他")}</th>
                    <td>{method || "–"}</td>
                    <td class="number">{rounded(requests)}</td>
                    <td class="number">{size(bytes)}</td>
                    <td class="number">{number(watchers)}</td>
                  </tr>
                ))}
              </Table>
              <footer class="muted">
                {t("By user and host, including this console.", "按用户和主机统计，包括此控制台。")}{" "}
                {missing && t(`Not reported by ${missing}.`, `${missing} 未报告。`)}
              </footer>
            </>
          );
        }}
      </Await>
    </Card>
  );
}

/** Measures one member at a time, which leaves the browser's other connections free. */
async function measure(members: readonly MemberState[], signal: AbortSignal) {
  const rows = [];
  const measured: bigint[] = [];
  let isUnsupported = false;
  for (const { id, endpoint } of members)
    try {
      const { clients, durationMs } = await etcd.raw.usage.clients(
        { durationMs: DURATION_MS },
        { endpoint, signal, timeoutMs: TIMEOUT_MS, isSingleAttempt: true },
      );
      measured.push(id);
      for (const { user, address, method, watchers, ...counts } of clients)
        rows.push({
          name: (user && `${user}@`) + address,
          method,
          watchers,
          requests: (1000 * counts.requests) / durationMs,
          bytes: (1000 * (counts.receivedBytes + counts.sentBytes)) / durationMs,
        });
    } catch (error) {
      isUnsupported ||= error instanceof RequestError && error.code === Code.Unimplemented;
    }
  // A client's method is the one on the member that it uses most.
  const byName = new Map<string, (typeof rows)[number]>();
  for (const row of rows.sort((a, b) => b.requests - a.requests)) {
    const sum = byName.get(row.name);
    if (sum === undefined) byName.set(row.name, row);
    else for (const field of ["requests", "bytes", "watchers"] as const) sum[field] += row[field];
  }
  const loads = [...byName.values()].sort((a, b) => b.requests - a.requests || b.watchers - a.watchers);
  return { loads, measured, isUnsupported };
}
