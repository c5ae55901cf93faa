/** The search in a prefix. It reads every key, and shows the matches as they come. */

import { keyString, utf8String } from "@etcd-ts/base";
import { useEffect, useMemo, useState } from "preact/hooks";
import { keyReader } from "../session.ts";
import { useSubmit } from "../ui/dialog.tsx";
import { Bar, Button, Card, Empty, Failure, keyHrefAt, type Parent } from "../ui/elements.tsx";
import { keyCount, t } from "../ui/locale.ts";
import { hrefWith, navigate, route } from "../ui/route.ts";
import { isSecret } from "../value/secret.ts";
import { type Key, parseKey, prefixSpan, shortKey } from "./key.ts";

interface Scope {
  readonly prefix: Key;
  /** The revision to search, or 0 for the current one. */
  readonly revision: number;
}

const MATCHES_MAX = 500;
const CONTEXT_BYTES = 30;

/** The matches replace the children. */
export function Search({ prefix, revision, children }: Parent & Scope) {
  const { search = "", in: scope } = route.value.parameters;
  const [runs, setRuns] = useState(0);
  const { onSubmit } = useSubmit((fields) => {
    const target = hrefWith({ search: fields.search, in: fields.values ? undefined : "keys" });
    if (target === hrefWith({})) setRuns(runs + 1);
    else navigate(target);
  });
  const label = t("Search in this prefix", "在此前缀中搜索");
  return (
    <>
      <form class="row" onSubmit={onSubmit}>
        <input
          key={search}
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
      {search === "" ? (
        children
      ) : (
        <Matches
          key={`${runs} ${revision} ${scope} ${search}`}
          prefix={prefix}
          revision={revision}
          text={search}
          keysOnly={scope === "keys"}
        />
      )}
    </>
  );
}

/** Finds bytes, whatever the format of the value. Ignores the case of ASCII letters. */
function Matches({ prefix, revision, text, keysOnly }: Scope & { text: string; keysOnly: boolean }) {
  const controller = useMemo(() => new AbortController(), []);
  const [{ matches, scanned, total }, setProgress] = useState({
    matches: [] as { key: Key; excerpt: string[] }[],
    scanned: 0,
    total: 0,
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
    const reader = keyReader(controller.signal);
    reader.revision = revision;
    const total = await reader.count(prefixSpan(prefix));
    for await (const pairs of reader.scan(prefixSpan(prefix), keysOnly)) {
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
        const excerpt = isSecret(key, pair.value)
          ? ["Kubernetes Secret"]
          : cuts.slice(1).map((cut, i) => readable(pair.value.subarray(cuts[i], cut)));
        matches.push({ key, excerpt });
        if (matches.length === MATCHES_MAX) break;
      }
      setProgress({ matches, scanned, total });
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
            <a class="mono" href={keyHrefAt(key, revision)}>
              {shortKey(key)}
            </a>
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
