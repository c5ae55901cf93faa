/** The recent and live changes of a prefix, each with its difference and its Undo. */

import { useMemo, useState } from "preact/hooks";
import { contains, formatKey, intersect, type Key, keySpan, prefixSpan, shortKey } from "../keys/key.ts";
import { undoOfRevision } from "../keys/undo-dialog.tsx";
import { etcd, identity, isVisible, keyReader, pause, state } from "../session.ts";
import { openDialog } from "../ui/dialog.tsx";
import { Await, Button, Card, Empty, Failure, Icon, keyHrefAt, Spinner } from "../ui/elements.tsx";
import { number, revisionName, size, t, timeOfDay } from "../ui/locale.ts";
import { href } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { Editor } from "../value/editor.tsx";
import { formatsOf } from "../value/formats.ts";
import { useMask } from "../value/mask.tsx";
import { type Entry, Feed, type FeedChange, type Gap, ITEMS_MAX } from "./feed.ts";

type Shown = Pick<Feed, "items" | "since" | "end" | "isWatching">;

/**
 * How far the feed looks back, in revisions of the whole cluster. A member reads all of them,
 * whatever the prefix.
 */
const WINDOW = { first: 1000, max: 100_000 };
/** A busy feed replaces all of its rows each time, and nobody reads faster than that. */
const RENDER_MS = { delay: 250, interval: 1000 };
/**
 * Longer keys get no link: a key can have a megabyte, and its link would be built for each
 * rendering.
 */
const LINKED_KEY_BYTES = 10_000;

export function ChangeFeed({ prefix }: { prefix: Key }) {
  const spans = intersect(identity.value!.readable, prefixSpan(prefix));
  const [window, setWindow] = useState(WINDOW.first);
  const feed = useMemo(() => new Feed(spans, window, { now: Date.now, pause }), [String(spans), window]);
  const [isPaused, setPaused] = useState(false);
  /**
   * The change whose values are compared. It pauses the feed, which would push it off the screen.
   */
  const [opened, setOpened] = useState<FeedChange>();
  const isStopped = isPaused || opened !== undefined;
  const isWanted = !isStopped && isVisible.value && spans.length > 0;
  const { data, error } = useLoad<Shown>(
    async (signal, show, previous) => {
      const copy = () => ({
        items: [...feed.items],
        since: feed.since,
        end: feed.end,
        isWatching: feed.isWatching,
      });
      // What was on the screen stays there, although the feed is a little ahead.
      if (!isWanted) return { ...(previous ?? copy()), isWatching: false };
      let timer: ReturnType<typeof setTimeout> | undefined;
      let nextRenderMs = 0;
      const render = () => {
        nextRenderMs = performance.now() + RENDER_MS.interval;
        clearTimeout(timer);
        timer = undefined;
        show(copy());
      };
      const schedule = () => {
        timer ??= setTimeout(render, Math.max(RENDER_MS.delay, nextRenderMs - performance.now()));
      };
      return await feed.follow(etcd.raw, signal, schedule).finally(() => timer && render());
    },
    [feed],
    { refreshMs: 1000, reloadOn: isWanted },
  );
  if (spans.length === 0)
    return <Empty icon="lock" title={t("You may not read these keys", "你无权读取这些键")} />;
  const { items = [], since = 0, end = "window", isWatching } = data ?? {};
  const isLive = isWatching && error === undefined && state.value === "online";
  function resume() {
    setOpened(undefined);
    setPaused(false);
  }
  const ends = {
    window: t(`Changes before revision ${since} were not read.`, `未读取修订版本 ${since} 之前的变更。`),
    start: t("There are no earlier changes.", "没有更早的变更。"),
    compacted: t(
      `Changes before revision ${since} were compacted.`,
      `修订版本 ${since} 之前的变更已被压缩。`,
    ),
    full: t(`The feed keeps the latest ${ITEMS_MAX} revisions.`, `仅保留最近 ${ITEMS_MAX} 个修订版本。`),
    rolledBack: t(
      "The member has returned to an earlier revision, so the feed has started again.",
      "成员回到了更早的修订版本，因此已重新读取变更。",
    ),
  };
  return (
    <Card
      title={t("Recent changes", "最近的变更")}
      actions={
        <>
          <span class={`badge dot ${isStopped ? "" : isLive ? "good" : "warn"}`} role="status">
            {isStopped ? t("Paused", "已暂停") : isLive ? t("Live", "实时") : t("Connecting…", "连接中…")}
          </span>
          <Button onClick={isStopped ? resume : () => setPaused(true)}>
            {isStopped ? t("Resume", "继续") : t("Pause", "暂停")}
          </Button>
        </>
      }
    >
      {/* The page's banner reports an outage. */}
      {state.value === "online" && <Failure error={error} />}
      {items.length === 0 &&
        (since > 0 ? (
          <Empty icon="clock" title={t("No recent changes", "最近没有变更")}>
            {t("New ones appear here as they happen.", "新的变更会实时显示在这里。")}
          </Empty>
        ) : (
          !isStopped && error === undefined && <Spinner />
        ))}
      <ol class="list feed">
        {items.map((item) =>
          "changes" in item ? (
            <EntryRow key={item.revision} prefix={prefix} entry={item} opened={opened} onOpen={setOpened} />
          ) : (
            <GapRow key={-item.revision} {...item} />
          ),
        )}
      </ol>
      {since > 0 && (
        <footer class="row">
          <span class="muted grow">{ends[end]}</span>
          {end === "window" && window < WINDOW.max && (
            <Button
              onClick={() => {
                resume();
                setWindow(10 * window);
              }}
            >
              {t("Look further back", "查看更早的变更")}
            </Button>
          )}
        </footer>
      )}
    </Card>
  );
}

interface EntryProps {
  readonly prefix: Key;
  readonly entry: Entry;
  readonly opened: FeedChange | undefined;
  onOpen(change: FeedChange | undefined): void;
}

function EntryRow({ prefix, entry, opened, onOpen }: EntryProps) {
  const { revision, seenAtMs, changes, count, isPartial } = entry;
  const more = count - changes.length;
  const undo = () => {
    const spans = more > 0 ? [...entry.spans] : changes.map(({ key }) => keySpan(key));
    openDialog(undoOfRevision(revision, spans));
  };
  const kinds = {
    created: ["good", t("Created", "创建")],
    changed: ["", t("Changed", "修改")],
    deleted: ["bad", t("Deleted", "删除")],
  };
  return (
    <li>
      <div class="when">
        <a
          href={href("keys", { prefix: formatKey(prefix), revision: String(revision) })}
          title={t("Show the keys at this revision", "查看此修订版本时的键")}
        >
          {revisionName(revision)}
        </a>
        {seenAtMs && (
          <small title={t("When this page saw it", "本页面收到的时间")}>{timeOfDay(seenAtMs)}</small>
        )}
      </div>
      <div class="what">
        {changes.map((change) => {
          const { key, kind } = change;
          return (
            <div key={key} class="change">
              <span class={`badge ${kinds[kind][0]}`}>{kinds[kind][1]}</span>
              {key.length > LINKED_KEY_BYTES ? (
                <span class="mono">{shortKey(key)}</span>
              ) : (
                <a class="mono" href={keyHrefAt(key, revision)}>
                  {shortKey(key)}
                </a>
              )}
              <button
                type="button"
                class="quiet excerpt"
                aria-expanded={change === opened}
                title={t("Show the whole difference", "查看完整差异")}
                onClick={() => onOpen(change === opened ? undefined : change)}
              >
                <Icon name="chevron" />
                <Summary {...change} />
              </button>
            </div>
          );
        })}
        {(more > 0 || isPartial) && (
          <div class="muted">
            {isPartial
              ? t("and more keys, which were not read", "以及更多未读取的键")
              : t(`and ${number(more)} more`, `以及另外 ${number(more)} 个`)}
          </div>
        )}
      </div>
      {changes.every(({ key }) => contains(identity.value!.writable, key)) && (
        <Button
          class="undo"
          aria-label={t(`Undo revision ${revision}`, `撤销修订版本 ${revision}`)}
          onClick={undo}
        >
          {t("Undo", "撤销")}
        </Button>
      )}
      {opened && changes.includes(opened) && (
        <Difference key={opened.key} change={opened} revision={revision} />
      )}
    </li>
  );
}

function Summary({ kind, sizeBefore, size: sizeAfter, excerpt }: FeedChange) {
  const [before, removed, added, after] = excerpt ?? [];
  if (kind !== "created" && sizeBefore === undefined)
    return <span>{t("The previous value was compacted", "之前的值已被压缩")}</span>;
  if (!removed && !added && excerpt)
    return <span>{kind === "changed" ? t("Same value", "值未改变") : t("Empty value", "空值")}</span>;
  return (
    <span class="mono">
      {excerpt ? (
        <>
          {before}
          {removed && <del>{removed}</del>}
          {added && <ins>{added}</ins>}
          {after}
        </>
      ) : (
        [sizeBefore, kind === "deleted" ? undefined : sizeAfter]
          .flatMap((bytes) => (bytes === undefined ? [] : size(bytes)))
          .join(" → ")
      )}
    </span>
  );
}

function Difference({ change: { key, sizeBefore }, revision }: { change: FeedChange; revision: number }) {
  const mask = useMask(key);
  const versions = useLoad(async (signal) => {
    const revisions = sizeBefore === undefined ? [revision] : [revision - 1, revision];
    const found = await Promise.all(revisions.map((at) => keyReader(signal).get(key, at)));
    return found.filter((version) => version !== undefined);
  }, []);
  return (
    <div class="difference">
      <Await value={versions}>
        {(found) =>
          found.length > 0 &&
          (mask(...found) ?? (
            <Editor
              format={formatsOf(found.at(-1)!.value)[0]!}
              panes={found.map(({ modRevision, value }) => ({
                label: revisionName(modRevision),
                content: value,
              }))}
            />
          ))
        }
      </Await>
    </div>
  );
}

const GapRow = ({ from, revision, reason }: Gap) => (
  <li class="notice warn">
    <Icon name="warning" />
    <span>
      {t(
        `Changes in revisions ${from} to ${revision} may be missing. `,
        `修订版本 ${from} 至 ${revision} 的变更可能有遗漏。`,
      )}
      {reason === "compacted"
        ? t("They were compacted.", "它们已被压缩。")
        : t("They were skipped to keep up.", "为跟上最新变更，已跳过它们。")}
    </span>
  </li>
);
