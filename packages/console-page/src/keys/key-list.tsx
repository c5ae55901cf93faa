/** The keys of a prefix with their values, a page at a time, and the actions on a selection. */

import { useMemo, useState } from "preact/hooks";
import { editableSpans, etcd, generation, identity } from "../session.ts";
import { openDialog } from "../ui/dialog.tsx";
import { Await, Bar, Button, CopyButton, Empty, keyHrefAt, Spinner } from "../ui/elements.tsx";
import { clock, keyCount, number, size, t } from "../ui/locale.ts";
import { hrefWith, navigate, route } from "../ui/route.ts";
import { useLoad, useNow } from "../ui/use-load.ts";
import { DeleteSelectedDialog } from "./bulk-dialogs.tsx";
import { contains, formatKey, type Key, keySpan, parseKey, shortKey } from "./key.ts";
import { ExportDialog } from "./key-dialogs.tsx";
import { type Listing, type Query, type Row, readListing } from "./listing.ts";
import { restoreOf } from "./undo-dialog.tsx";
import type { Preview } from "./value-preview.ts";

const REFRESH_MS = 3000;
const MARK_MS = 15_000;
const PAGE_STARTS_MAX = 1000;

/**
 * Maps the start of a page to that of the previous one, because upstream cannot read backward
 * cheaply.
 */
const previousStarts = new Map<string, string>();

export function KeyList({ prefix, revision }: { prefix: Key; revision: number }) {
  const { order: wanted, from = "" } = route.value.parameters;
  const orders = {
    name: t("By name", "按名称"),
    recent: t("Recently changed", "最近修改"),
    largest: t("Largest", "最大"),
  };
  const order = wanted === "recent" || wanted === "largest" ? wanted : "name";
  const [thorough, setThorough] = useState<Query["order"]>();
  const query: Query = { prefix, order, revision, from: parseKey(from), isThorough: thorough === order };
  const listing = useLoad<Listing>(
    (signal, show, previous) => readListing(query, signal, show, previous),
    [order, revision, query.isThorough],
    { refreshMs: REFRESH_MS, reloadOn: from },
  );
  const { rows = [], count } = listing.data ?? {};

  /** The selected keys of all pages, with the revisions that were last shown. */
  const selection = useMemo(() => new Map<Key, number>(), [revision]);
  const [, render] = useState({});
  for (const { key, modRevision } of rows) if (selection.has(key)) selection.set(key, modRevision);
  function select(chosen: readonly Pick<Row, "key" | "modRevision">[], isOn: boolean): void {
    for (const { key, modRevision } of chosen) isOn ? selection.set(key, modRevision) : selection.delete(key);
    render({});
  }
  const selected = [...selection.keys()].sort().map((key) => ({ key, modRevision: selection.get(key)! }));
  const editable = editableSpans();

  return (
    <section class="card key-list" aria-label={t("List of keys", "键列表")}>
      <header>
        <h2 aria-live="polite">
          {selected.length > 0
            ? t(`${number(selected.length)} selected`, `已选 ${number(selected.length)} 个`)
            : count === undefined
              ? t("Keys", "键")
              : keyCount(count)}
        </h2>
        {selected.length > 0 ? (
          <>
            <Button
              icon="download"
              onClick={() => openDialog(<ExportDialog keys={selected} revision={revision} />)}
            >
              {t("Export selected", "导出所选")}
            </Button>
            <Button
              icon={revision ? "clock" : "trash"}
              disabled={selected.some(({ key }) => !contains(editable, key))}
              onClick={() =>
                openDialog(
                  revision ? (
                    restoreOf([...selection.keys()].map(keySpan), revision)
                  ) : (
                    <DeleteSelectedDialog keys={selected} onDone={() => select(selected, false)} />
                  ),
                )
              }
            >
              {revision ? t("Restore selected", "恢复所选") : t("Delete selected", "删除所选")}
            </Button>
            <Button
              class="quiet"
              icon="close"
              aria-label={t("Clear the selection", "取消选择")}
              onClick={() => select(selected, false)}
            />
          </>
        ) : (
          <nav class="segments" aria-label={t("Order", "排序")}>
            {Object.entries(orders).map(([name, title]) => (
              <a
                key={name}
                href={hrefWith({ order: name === "name" ? "" : name, from: "" })}
                aria-current={name === order}
              >
                {title}
              </a>
            ))}
          </nav>
        )}
      </header>
      <Await value={listing}>
        {(data) =>
          data.count === 0 ? (
            <NoKeys prefix={prefix} revision={revision} />
          ) : (
            <>
              <RankingNote
                listing={data}
                isThorough={query.isThorough}
                setThorough={(isOn) => setThorough(isOn ? order : undefined)}
              />
              {rows.length > 0 && <Rows {...query} rows={rows} selection={selection} select={select} />}
              <Pager listing={data} from={from} />
            </>
          )
        }
      </Await>
    </section>
  );
}

interface RowsProps extends Query {
  readonly rows: readonly Row[];
  readonly selection: ReadonlyMap<Key, number>;
  select(rows: readonly Row[], isOn: boolean): void;
}

function Rows({ prefix, revision, rows, selection, select }: RowsProps) {
  const leases = [...new Set(rows.flatMap(({ lease }) => lease || []))];
  const ends = useLoad((signal) => readLeaseEnds(revision ? [] : leases, signal), [], {
    refreshMs: REFRESH_MS,
    reloadOn: `${revision} ${leases.toSorted()}`,
  }).data;
  const selectAll = t("Select this page", "选择本页");
  const checkbox = (chosen: readonly Row[], label: string) => {
    const count = chosen.filter(({ key }) => selection.has(key)).length;
    return (
      <input
        type="checkbox"
        aria-label={label}
        checked={count > 0 && count === chosen.length}
        indeterminate={count > 0 && count < chosen.length}
        onChange={(event) => select(chosen, event.currentTarget.checked)}
      />
    );
  };
  return (
    <table>
      <thead>
        <tr>
          <th scope="col" data-label={selectAll}>
            {checkbox(rows, selectAll)}
          </th>
          <th scope="col">{t("Key", "键")}</th>
          <th scope="col">{t("Value", "值")}</th>
          {[t("Size", "大小"), "TTL", t("Revision", "修订版本")].map((title) => (
            <th key={title} scope="col" class="number">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => {
          const { key, modRevision, lease, change, since } = row;
          const name = shortKey(key);
          const isMarked = change !== undefined && Date.now() < change.atMs + MARK_MS;
          const cut = prefix.lastIndexOf("/") + 1;
          return (
            <tr
              key={key}
              class={
                selection.has(key) ? "selected" : isMarked ? "marked" : since === "deleted" ? "gone" : ""
              }
            >
              <td>{checkbox([row], t(`Select ${name}`, `选择 ${name}`))}</td>
              <td>
                <a class="mono" href={keyHrefAt(key, revision)}>
                  <span class="muted">{shortKey(key.slice(0, cut))}</span>
                  {shortKey(key.slice(cut))}
                </a>
                {isMarked && (
                  <span class="badge warn">{change.isNew ? t("New", "新建") : t("Changed", "已修改")}</span>
                )}
                {since === "changed" && <span class="badge warn">{t("Changed since", "之后已修改")}</span>}
                {since === "deleted" && <span class="badge bad">{t("Deleted since", "之后已删除")}</span>}
                <CopyButton text={formatKey(key)} label={t("Copy the name", "复制名称")} />
              </td>
              <td>
                <ValuePreview preview={row.preview} />
              </td>
              <td class="number">{row.size !== undefined && size(row.size)}</td>
              <td class="number" data-label="TTL">
                {lease ? <TimeLeft endMs={ends?.get(lease)} /> : lease === 0n && <span class="none">–</span>}
              </td>
              <td class="number" data-label={t("Revision", "修订版本")}>
                <a
                  href={hrefWith({ revision: String(modRevision) })}
                  title={t("Show the prefix at this revision", "查看此修订版本时的前缀")}
                >
                  {modRevision}
                </a>
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

export function ValuePreview({ preview }: { preview: Preview | undefined }) {
  if (preview === undefined) return <span class="muted">…</span>;
  const { kind, text } = preview;
  const badge = {
    text: text === "" && t("Empty", "空"),
    binary: t("Binary", "二进制"),
    kubernetes: "Kubernetes",
    encrypted: t("Encrypted", "已加密"),
  }[kind];
  return (
    <div class="value-line">
      {badge && <span class="badge">{badge}</span>}
      {text}
    </div>
  );
}

function TimeLeft({ endMs }: { endMs: number | undefined }) {
  const now = useNow();
  if (endMs === undefined) return <span class="muted">{t("Lease", "租约")}</span>;
  return <span role="timer">{clock(Math.max(0, Math.ceil((endMs - now) / 1000)))}</span>;
}

/** Sends one request at a time, which leaves the browser's other connections free. */
async function readLeaseEnds(ids: readonly bigint[], signal: AbortSignal) {
  const ends = new Map<bigint, number>();
  for (const id of ids) {
    const { ttl } = await etcd.raw.lease.leaseTimeToLive({ id }, { signal });
    ends.set(id, Date.now() + 1000 * ttl);
  }
  return ends;
}

/** Says what an order is based on, unless it is exact and current. */
function RankingNote({
  listing: { ranking, count, revision },
  isThorough,
  setThorough,
}: {
  listing: Listing;
  isThorough: boolean;
  setThorough(isOn: boolean): void;
}) {
  if (ranking === undefined || ranking.method === "sorted") return null;
  const { method, keysRead = 0 } = ranking;
  if (method === "estimating")
    return <Spinner>{t("The member is measuring its whole database…", "成员正在统计整个数据库…")}</Spinner>;
  const read = `${number(keysRead)} / ${keyCount(count)}`;
  return (
    <div class="row ranking">
      <span class="grow muted">
        {method === "scanning"
          ? t(`Reading: ${read}`, `正在读取：${read}`)
          : t(`As of revision ${revision}. `, `截至修订版本 ${revision}。`)}
        {method === "estimated" &&
          t("This is the member's estimate, which can miss keys.", "这是成员的估算，可能有遗漏。")}
        {method === "scanned" &&
          keysRead < count &&
          t(`Only the first ${keyCount(keysRead)} were compared.`, `只比较了前 ${keyCount(keysRead)}。`)}
      </span>
      {method === "scanning" ? (
        <>
          <Bar parts={[keysRead]} total={count} />
          {isThorough && <Button onClick={() => setThorough(false)}>{t("Stop", "停止")}</Button>}
        </>
      ) : keysRead < count ? (
        <Button onClick={() => setThorough(true)}>{t("Read every key", "读取所有键")}</Button>
      ) : (
        <Button onClick={() => generation.value++}>{t("Refresh", "刷新")}</Button>
      )}
    </div>
  );
}

function Pager({ listing: { offset, rows, next, count }, from }: { listing: Listing; from: string }) {
  if (offset === 0 && next === undefined) return null;
  function go(start: string, { currentTarget }: Event): void {
    navigate(hrefWith({ from: start }));
    (currentTarget as HTMLElement)
      .closest("section")!
      .firstElementChild!.scrollIntoView({ block: "nearest" });
  }
  function onNext(event: Event): void {
    const start = formatKey(next!);
    if (previousStarts.size >= PAGE_STARTS_MAX) previousStarts.delete(previousStarts.keys().next().value!);
    if (start !== from) previousStarts.set(start, from);
    go(start, event);
  }
  const back = previousStarts.get(from);
  const range = `${number(Math.min(offset + 1, count))}–${number(offset + rows.length)}`;
  return (
    <footer class="row">
      <span class="grow muted">
        {t(`${range} of ${number(count)}`, `第 ${range} 个，共 ${number(count)} 个`)}
      </span>
      <Button disabled={offset === 0} onClick={(event) => go("", event)}>
        {t("First", "首页")}
      </Button>
      <Button disabled={offset === 0 || back === undefined} onClick={(event) => go(back!, event)}>
        {t("Previous", "上一页")}
      </Button>
      <Button disabled={next === undefined} onClick={onNext}>
        {t("Next", "下一页")}
      </Button>
    </footer>
  );
}

function NoKeys({ prefix, revision }: { prefix: Key; revision: number }) {
  if (revision > 0) return <Empty icon="clock" title={t("No keys at this revision", "此修订版本没有键")} />;
  return (
    <Empty icon="key" title={t("No keys here", "这里没有键")}>
      {!identity.value!.isRoot
        ? t("Only keys that you may read are shown.", "仅显示你有权读取的键。")
        : prefix === "" &&
          t("Create one, or run: etcdctl put greeting hello", "新建一个，或运行：etcdctl put greeting hello")}
      <a href={hrefWith({ tab: "deleted" })}>{t("Look for deleted keys", "查找已删除的键")}</a>
    </Empty>
  );
}
