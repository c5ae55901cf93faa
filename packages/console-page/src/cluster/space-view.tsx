/** Space by prefix, one level at a time. */

import { keyBytes, keyString } from "@etcd-ts/base";
import { spaceByPrefix } from "@etcd-ts/ops/doctor";
import { formatKey, parseKey, shortKey } from "../keys/key.ts";
import { etcd } from "../session.ts";
import { Await, Bar, Card, Empty, Fact, Notice, Path, prefixHref, Table } from "../ui/elements.tsx";
import { keyCount, number, size, t } from "../ui/locale.ts";
import { href, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";

export function SpaceView() {
  const prefix = parseKey(route.value.parameters.prefix ?? "");
  const space = useLoad(
    (signal) => spaceByPrefix(etcd.raw, { prefix: keyBytes(prefix), depth: 1, limit: 50 }, { signal }),
    [prefix],
  );
  const largest = href("keys", { prefix: formatKey(prefix), order: "largest" });
  const [keys, live, history] = [t("Keys", "键"), t("Live data", "当前数据"), t("History", "历史")];
  return (
    <div class="page">
      <header class="row">
        {prefix === "" ? (
          <h1>{t("Space by prefix", "各前缀占用的空间")}</h1>
        ) : (
          <Path path={prefix} view="space" />
        )}
        <a href={prefixHref(prefix)}>{t("Browse these keys", "浏览这些键")}</a>
        <span class="muted">·</span>
        <a href={largest}>{t("Largest keys", "最大的键")}</a>
      </header>
      <Await value={space}>
        {({ prefixes, total, hasHistory, approximate, keysUnread }) =>
          prefixes.length === 0 ? (
            <Empty icon="space" title={t("No keys here", "这里没有键")} />
          ) : (
            <>
              {approximate && (
                <Notice>
                  {t("These numbers are lower bounds.", "这些数字是下限。")}{" "}
                  {keysUnread > 0 &&
                    t(`Not read: ${keyCount(keysUnread)}.`, `未读取：${keyCount(keysUnread)}。`)}
                </Notice>
              )}
              <dl class="facts tiles">
                <Fact name={keys}>{number(total.keys)}</Fact>
                <Fact name={live}>{size(total.liveBytes)}</Fact>
                <Fact name={history}>
                  {hasHistory ? size(total.historyBytes) : t("Not reported", "未报告")}
                </Fact>
              </dl>
              <Card
                title={t("Largest prefixes", "最大的前缀")}
                actions={
                  <>
                    <span class="legend series-0">{live}</span>
                    <span class="legend series-1">{history}</span>
                  </>
                }
              >
                <Table
                  head={[t("Prefix", "前缀"), t("Share", "占比"), `#${keys}`, `#${live}`, `#${history}`]}
                >
                  {prefixes.map((row) => {
                    const path = keyString(row.prefix);
                    return (
                      <tr key={path}>
                        <td>
                          {path === prefix ? (
                            <a href={largest}>{t("Keys at this level", "本层的键")}</a>
                          ) : (
                            <a class="mono" href={prefixHref(path, "space")}>
                              {shortKey(path)}
                            </a>
                          )}
                        </td>
                        <td class="share">
                          <Bar
                            parts={[row.liveBytes, row.historyBytes]}
                            total={total.liveBytes + total.historyBytes}
                          />
                        </td>
                        <td class="number">{number(row.keys)}</td>
                        <td class="number">{size(row.liveBytes)}</td>
                        <td class="number">{hasHistory ? size(row.historyBytes) : "–"}</td>
                      </tr>
                    );
                  })}
                </Table>
              </Card>
            </>
          )
        }
      </Await>
    </div>
  );
}
