/**
 * The keys of a prefix that were deleted and have not returned. Only a watch finds them. A browser
 * cannot ask a watch whether it has caught up, so it stays open, and the list never claims to be
 * complete.
 */

import { keyString } from "@etcd-ts/base";
import { decodeEvent, decodeKeyValue, FilterType } from "@etcd-ts/proto";
import { Fragment } from "preact";
import { useState } from "preact/hooks";
import { editableSpans, etcd, identity, isVisible, keyReader, pause, reasonOf } from "../session.ts";
import { openDialog } from "../ui/dialog.tsx";
import { Await, Button, Card, Empty, keyHrefAt, Table } from "../ui/elements.tsx";
import { number, t } from "../ui/locale.ts";
import { hrefWith } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { contains, intersect, type Key, keySpan, prefixSpan, shortKey } from "./key.ts";
import { ValuePreview } from "./key-list.tsx";
import { readRevisions } from "./revision-bar.tsx";
import { restoreOf, undoOfRevision } from "./undo-dialog.tsx";
import { type Preview, previewOf } from "./value-preview.ts";
import { watchSpans } from "./watch.ts";

interface Deletion {
  readonly key: Key;
  readonly revision: number;
  /** The last value, once it has been read. */
  last?: Preview | "compacted";
}

interface Found {
  readonly rows: readonly Deletion[];
  /** The first revision that is searched. */
  readonly from: number;
  readonly oldest: number;
  readonly isTruncated: boolean;
}

const ROWS_MAX = 100;
/**
 * How many revisions are searched at first. A member reads all of their changes, whatever the keys.
 */
const FIRST_REVISIONS = 10_000;
const VALUE_BYTES_MAX = 8_000_000;
const PAINT_INTERVAL_MS = 500;
const RECHECK_MS = 5000;

export function DeletedKeys({ prefix }: { prefix: Key }) {
  const [depth, setDepth] = useState(FIRST_REVISIONS);
  const found = useLoad<Found | undefined>(
    async (signal, show, previous) =>
      isVisible.value ? await follow(prefix, depth, signal, show) : previous,
    [depth],
    { refreshMs: 1000, reloadOn: isVisible.value },
  );
  const editable = editableSpans();
  return (
    <Card title={t("Deleted keys", "已删除的键")}>
      <Await value={found}>
        {(data) => {
          const { rows, from, oldest, isTruncated } = data!;
          return (
            <>
              {rows.length === 0 ? (
                <Empty icon="trash" title={t("No deleted keys found so far", "尚未找到已删除的键")}>
                  {from === oldest &&
                    oldest > 1 &&
                    t(
                      "For keys that were deleted before the compaction, use etcdctl undo with a backup or a snapshot.",
                      "在压缩之前删除的键，可以用 etcdctl undo 从备份或快照中恢复。",
                    )}
                </Empty>
              ) : (
                <Table head={[t("Key", "键"), t("Last value", "最后的值"), t("#Deleted at", "#删除于"), ""]}>
                  {rows.map(({ key, revision, last }, i) => (
                    <Fragment key={key}>
                      {rows[i - 1]?.revision !== revision &&
                        rows[i + 1]?.revision === revision &&
                        last !== "compacted" && <Together prefix={prefix} revision={revision} />}
                      <tr>
                        <td>
                          <a class="mono" href={keyHrefAt(key, revision - 1)}>
                            {shortKey(key)}
                          </a>
                        </td>
                        <td class="last-value">
                          {last === "compacted" ? (
                            <span class="badge">{t("Compacted", "已压缩")}</span>
                          ) : (
                            <ValuePreview preview={last} />
                          )}
                        </td>
                        <td class="number">
                          <a
                            href={hrefWith({ tab: "", revision: String(revision - 1) })}
                            title={t("Show the prefix before this revision", "查看此修订版本之前的前缀")}
                          >
                            {revision}
                          </a>
                        </td>
                        <td class="number">
                          <Button
                            disabled={last === "compacted" || !contains(editable, key)}
                            onClick={() => openDialog(restoreOf([keySpan(key)], revision - 1))}
                          >
                            {t("Restore", "恢复")}
                          </Button>
                        </td>
                      </tr>
                    </Fragment>
                  ))}
                </Table>
              )}
              <footer class="row">
                <span class="grow muted">
                  {from > oldest
                    ? t(
                        `Deletions since revision ${from} appear as they are found.`,
                        `修订版本 ${from} 以来的删除会陆续显示。`,
                      )
                    : oldest > 1
                      ? t(
                          `Deletions since revision ${oldest} appear as they are found. Compaction has discarded older ones.`,
                          `修订版本 ${oldest} 以来的删除会陆续显示，更早的已被压缩丢弃。`,
                        )
                      : t(
                          "Deletions in the whole history appear as they are found.",
                          "全部历史中的删除会陆续显示。",
                        )}
                  {isTruncated &&
                    t(
                      ` Only the last ${number(ROWS_MAX)} keys to be deleted are checked; a revision's link shows all of its keys.`,
                      `只检查最后删除的 ${number(ROWS_MAX)} 个键；点击修订版本可查看当时的所有键。`,
                    )}
                </span>
                {from > oldest && !isTruncated && (
                  <Button onClick={() => setDepth(10 * depth)}>{t("Look further back", "查找更早的")}</Button>
                )}
              </footer>
            </>
          );
        }}
      </Await>
    </Card>
  );
}

/** Heads the keys of one deletion. Its button also restores those that the list has no room for. */
function Together({ prefix, revision }: { prefix: Key; revision: number }) {
  const mayWrite = intersect(editableSpans(), prefixSpan(prefix)).length > 0;
  const undo = undoOfRevision(revision, [prefixSpan(prefix)]);
  return (
    <tr class="together">
      <th scope="rowgroup" colSpan={4}>
        <div class="row">
          <span class="grow">
            {t(`Deleted together at revision ${revision}`, `在修订版本 ${revision} 一起删除`)}
          </span>
          <Button class="primary" disabled={!mayWrite} onClick={() => openDialog(undo)}>
            {t("Restore all", "全部恢复")}
          </Button>
        </div>
      </th>
    </tr>
  );
}

/** Returns only after a compaction has overtaken the watch. */
async function follow(prefix: Key, depth: number, signal: AbortSignal, show: (found: Found) => void) {
  const spans = intersect(identity.value!.readable, prefixSpan(prefix));
  const { oldest, current } = await readRevisions(signal);
  const from = Math.max(oldest, current - depth);
  let found: Found = { rows: [], from, oldest, isTruncated: false };
  if (spans.length === 0) return found;
  let newest: Deletion[] = [];
  let [isTruncated, checkAtMs] = [false, 0];
  const ended = new AbortController();
  // One revision can have deleted a million keys.
  const options = { startRevision: from, filters: [FilterType.NOPUT], fragment: true };
  const watches = spans.map((span) => ({ span, ...options }));

  async function collect(): Promise<void> {
    for await (const { events } of watchSpans(etcd.raw, watches, AbortSignal.any([signal, ended.signal]))) {
      const byKey = new Map(newest.map((deletion) => [deletion.key, deletion]));
      for (const event of events) {
        const { key, modRevision: revision } = decodeKeyValue(decodeEvent(event).kv!);
        byKey.set(keyString(key), { key: keyString(key), revision });
      }
      isTruncated ||= byKey.size > ROWS_MAX;
      newest = [...byKey.values()].sort((a, b) => b.revision - a.revision).slice(0, ROWS_MAX);
      checkAtMs = 0;
    }
  }

  async function publish(): Promise<void> {
    for (await pause(PAINT_INTERVAL_MS); !ended.signal.aborted; await pause(PAINT_INTERVAL_MS)) {
      if (performance.now() < checkAtMs) continue;
      const startMs = performance.now();
      checkAtMs = startMs + RECHECK_MS;
      const missing = new Map(newest.map((deletion) => [deletion.key, deletion]));
      for await (const pairs of keyReader(signal).lookup([...missing.keys()], true))
        for (const { key } of pairs) missing.delete(keyString(key));
      const rows = [...missing.values()];
      found = { rows, from, oldest, isTruncated };
      show(found);
      await readLastValues(rows, signal);
      show(found);
      // Constant deletions must not become constant reads.
      await pause(Math.min(RECHECK_MS, 4 * (performance.now() - startMs)));
    }
  }

  try {
    await Promise.race([collect(), publish()]);
    return found;
  } finally {
    ended.abort();
  }
}

/** Leaves what exceeds its budget to the next call. */
async function readLastValues(rows: readonly Deletion[], signal: AbortSignal): Promise<void> {
  let bytes = 0;
  for (const row of rows) {
    if (row.last !== undefined || bytes > VALUE_BYTES_MAX) continue;
    try {
      const { value } = (await keyReader(signal).get(row.key, row.revision - 1))!;
      row.last = previewOf(row.key, value);
      bytes += value.length;
    } catch (error) {
      if (reasonOf(error) !== "compacted") throw error;
      row.last = "compacted";
    }
  }
}
