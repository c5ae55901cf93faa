/** A prefix: its first keys, and the search in it. */

import { keyString, utf8String } from "@etcd-ts/base";
import { useEffect, useMemo, useState } from "preact/hooks";
import { identity, keyReader } from "../session.ts";
import { openDialog, useSubmit } from "../ui/dialog.tsx";
import { Await, Bar, Button, Card, Empty, Failure, KeyLink, Path, Table } from "../ui/elements.tsx";
import { keyCount, number, t } from "../ui/locale.ts";
import { hrefWith, navigate, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { intersect, type Key, parseKey, prefixSpan } from "./key.ts";
import { CreateDialog, DeleteDialog, ExportDialog } from "./key-dialogs.tsx";

const LISTED_KEYS = 25;
const MATCHES_MAX = 500;
const CONTEXT_BYTES = 30;

export function PrefixView({ prefix }: { prefix: Key }) {
  const { search = "", in: scope } = route.value.parameters;
  const span = prefixSpan(prefix);
  const preview = useLoad((signal) => keyReader(signal).preview(span, LISTED_KEYS), [], { refreshMs: 5000 });
  const mayWrite = intersect(identity.value!.writable, span).length > 0;
  const [runs, setRuns] = useState(0);
  const { onSubmit } = useSubmit((fields) => {
    const target = hrefWith({ search: fields.search, in: fields.values ? undefined : "keys" });
    if (target === hrefWith({})) setRuns(runs + 1);
    else navigate(target);
  });
  const label = t("Search in this prefix", "在此前缀中搜索");
  return (
    <div class="page">
      <header class="row">
        {prefix === "" ? <h1>{t("All keys", "所有键")}</h1> : <Path path={prefix} />}
        <Button
          icon="download"
          disabled={!preview.data?.count}
          onClick={() => openDialog(<ExportDialog span={span} />)}
        >
          {t("Export", "导出")}
        </Button>
        <Button
          icon="trash"
          disabled={!mayWrite || !preview.data?.count}
          onClick={() => openDialog(<DeleteDialog span={span} />)}
        >
          {t("Delete", "删除")}
        </Button>
        <Button
          icon="plus"
          class="primary"
          disabled={!mayWrite}
          onClick={() => openDialog(<CreateDialog name={prefix} />)}
        >
          {t("New key", "新建键")}
        </Button>
      </header>
      <form class="row" onSubmit={onSubmit}>
        <input
          class="grow"
          type="search"
          name="search"
          aria-label={label}
          placeholder={label}
          defaultValue={search}
          spellcheck={false}
        />
        <label class="row">
          <input type="checkbox" name="values" defaultChecked={scope !== "keys"} />
          {t("Include values", "包括值")}
        </label>
        <Button type="submit" icon="search">
          {t("Search", "搜索")}
        </Button>
      </form>
      {search !== "" ? (
        <Search
          key={`${runs} ${scope} ${search}`}
          prefix={prefix}
          text={search}
          keysOnly={scope === "keys"}
          total={preview.data?.count ?? 0}
        />
      ) : (
        <Await value={preview}>
          {({ count, pairs }) =>
            count === 0 ? (
              <Empty icon="key" title={t("No keys here", "这里没有键")}>
                {identity.value!.isRoot
                  ? t(
                      "Create one, or run: etcdctl put greeting hello",
                      "新建一个，或运行：etcdctl put greeting hello",
                    )
                  : t("Only keys that you may read are shown.", "仅显示你有权读取的键。")}
              </Empty>
            ) : (
              <Card
                title={keyCount(count)}
                actions={
                  count > pairs.length && (
                    <span class="muted">
                      {t(`The first ${pairs.length}; the tree has all`, `前 ${pairs.length} 个，其余见键树`)}
                    </span>
                  )
                }
              >
                <Table head={[t("Key", "键"), t("#Version", "#版本"), t("#Revision", "#修订版本")]}>
                  {pairs.map(({ key, version, modRevision }) => (
                    <tr key={keyString(key)}>
                      <td>
                        <KeyLink name={keyString(key)} />
                      </td>
                      <td class="number">{number(version)}</td>
                      <td class="number">{modRevision}</td>
                    </tr>
                  ))}
                </Table>
              </Card>
            )
          }
        </Await>
      )}
    </div>
  );
}

/** Finds bytes, whatever the format of the value. Ignores the case of ASCII letters. */
function Search({
  prefix,
  text,
  keysOnly,
  total,
}: {
  prefix: Key;
  text: string;
  keysOnly: boolean;
  total: number;
}) {
  const controller = useMemo(() => new AbortController(), []);
  const [{ matches, scanned }, setProgress] = useState({
    matches: [] as { key: Key; excerpt: string[] }[],
    scanned: 0,
  });
  const [end, setEnd] = useState<{ isComplete?: boolean; error?: unknown }>();
  async function run() {
    const needle = parseKey(text);
    const pattern = new RegExp(
      needle.replace(/[^\d]/g, (c) =>
        /[a-z]/i.test(c) ? `[${c.toLowerCase()}${c.toUpperCase()}]` : `\\${c}`,
      ),
    );
    let scanned = 0;
    for await (const pairs of keyReader(controller.signal).scan(prefixSpan(prefix), keysOnly)) {
      for (const pair of pairs) {
        const [key, value] = [keyString(pair.key), keyString(pair.value)];
        const at = value.search(pattern);
        scanned++;
        if (at < 0 && !pattern.test(key)) continue;
        const after = at + needle.length;
        const cuts =
          at < 0
            ? [0, 2 * CONTEXT_BYTES]
            : [Math.max(0, at - CONTEXT_BYTES), at, after, after + CONTEXT_BYTES];
        const excerpt = cuts.slice(1).map((cut, i) => readable(pair.value.subarray(cuts[i], cut)));
        if (matches.push({ key, excerpt }) === MATCHES_MAX) break;
      }
      setProgress({ matches, scanned });
      if (matches.length === MATCHES_MAX) return {};
    }
    return { isComplete: true };
  }
  useEffect(() => {
    run().then(setEnd, (error) => setEnd(controller.signal.aborted ? {} : { error }));
    return () => controller.abort();
  }, []);
  const status =
    end === undefined
      ? t("Searching", "搜索中")
      : end.isComplete
        ? t("Complete", "已完成")
        : matches.length === MATCHES_MAX
          ? t("Too many matches", "匹配过多")
          : t("Stopped", "已停止");
  return (
    <Card
      title={t(`Matches: ${matches.length}`, `匹配：${matches.length}`)}
      actions={
        <>
          <span class="muted">
            <span role="status">{status}</span> ·{" "}
            {t(`${keyCount(scanned)} read`, `已读取 ${keyCount(scanned)}`)}
          </span>
          {!end && (
            <>
              <Bar parts={[scanned]} total={total} />
              <Button onClick={() => controller.abort()}>{t("Stop", "停止")}</Button>
            </>
          )}
        </>
      }
    >
      <Failure error={end?.error} />
      {end?.isComplete && matches.length === 0 && (
        <Empty icon="search" title={t("Nothing matches", "没有匹配项")} />
      )}
      <ul class="list">
        {matches.map(({ key, excerpt: [before, match, after] }) => (
          <li key={key}>
            <KeyLink name={key} />
            <div class="mono muted">
              {before}
              {match && <mark>{match}</mark>}
              {after}
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

const readable = (bytes: Uint8Array) => utf8String(bytes).replace(/[\p{C}\ufffd]/gu, "·");
