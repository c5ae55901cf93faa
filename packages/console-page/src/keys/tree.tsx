/**
 * The tree of keys. Each open prefix shows one window of its children, so neither the requests nor
 * the document grow with the number of keys. The keyboard follows the ARIA tree pattern.
 */

import { keyString } from "@etcd-ts/base";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { identity, keyReader } from "../session.ts";
import { ErrorText, Icon, keyHref, keyHrefAt, type Parent, prefixHref } from "../ui/elements.tsx";
import { number, t } from "../ui/locale.ts";
import { href, navigate, pastRevision } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import {
  childPrefix,
  contains,
  formatKey,
  type Key,
  parentPrefix,
  parseKey,
  prefixSpan,
  shortKey,
} from "./key.ts";
import type { Child } from "./key-reader.ts";

type Selection = Pick<Child, "path" | "isPrefix">;

interface Position {
  readonly prefix: Key;
  readonly depth: number;
  readonly selected: Selection;
}

const WINDOW_ROWS = 100;
/** A key of a thousand slashes must not open a thousand levels. */
const REVEALED_DEPTH_MAX = 16;
const PAINT_INTERVAL_MS = 100;

export function Tree({ selected }: { selected: Selection }) {
  const [typed, setTyped] = useState("");
  const input = useRef<HTMLInputElement>(null);
  const tree = useRef<HTMLDivElement>(null);
  const [hasFocus, setHasFocus] = useState(false);
  const filter = parseKey(typed);
  const rows = () => [...tree.current!.querySelectorAll<HTMLElement>("[role=treeitem]")];
  useLayoutEffect(() => {
    const onSlash = (event: KeyboardEvent) => {
      if (event.key !== "/" || (event.target as Element).closest("input, dialog, .editor")) return;
      event.preventDefault();
      input.current!.focus();
    };
    addEventListener("keydown", onSlash);
    return () => removeEventListener("keydown", onSlash);
  }, []);

  async function onInputKey(event: KeyboardEvent) {
    if (event.isComposing) return;
    if (event.key === "ArrowDown") rows()[0]?.focus();
    if (event.key !== "Enter") return;
    const { pairs } = await keyReader()
      .preview(prefixSpan(filter), 1)
      .catch(() => ({ pairs: undefined }));
    const first = pairs?.[0] && keyString(pairs[0].key);
    // If nothing starts with the text, it may be the name of a deleted key.
    const isGone = pairs?.length === 0 && /[^/]$/.test(filter) && contains(identity.value!.readable, filter);
    navigate(
      first === filter
        ? keyHref(filter)
        : isGone
          ? href("keys", { key: formatKey(filter), tab: "history" })
          : prefixHref(filter),
    );
  }

  function onTreeKey(event: KeyboardEvent) {
    const all = rows();
    const row = event.target as HTMLElement;
    const at = all.indexOf(row);
    const toggle = () => row.querySelector<HTMLElement>(".toggle")!.click();
    const parent = () =>
      all.slice(0, at).findLast((other) => Number(other.ariaLevel) < Number(row.ariaLevel));
    const move = {
      ArrowDown: () => all[at + 1]?.focus(),
      ArrowUp: () => (all[at - 1] ?? input.current)?.focus(),
      ArrowRight: () => (row.ariaExpanded === "false" ? toggle() : row.ariaExpanded && all[at + 1]?.focus()),
      ArrowLeft: () => (row.ariaExpanded === "true" ? toggle() : parent()?.focus()),
      Home: () => all[0]?.focus(),
      End: () => all.at(-1)?.focus(),
    }[event.key];
    if (move === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    move();
  }

  function onFocus({ target }: FocusEvent) {
    setHasFocus(true);
    if (target === tree.current && tree.current!.matches(":focus-visible"))
      (rows().find((row) => row.ariaSelected === "true") ?? rows()[0])?.focus();
  }

  const label = t("Jump to a key or prefix", "跳转到键或前缀");
  return (
    <div class="side">
      <div class="jump">
        <input
          ref={input}
          type="search"
          spellcheck={false}
          autocapitalize="off"
          aria-label={label}
          placeholder={label}
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={onInputKey}
        />
        {typed === "" && <kbd>/</kbd>}
      </div>
      <div
        ref={tree}
        role="tree"
        aria-label={t("Keys", "键")}
        tabIndex={hasFocus ? -1 : 0}
        onKeyDown={onTreeKey}
        onFocusIn={onFocus}
        onFocusOut={() => setHasFocus(false)}
      >
        <Level key={filter} prefix={parentPrefix(filter)} filter={filter} depth={1} selected={selected} />
      </div>
    </div>
  );
}

function Level({ prefix, filter = prefix, depth, selected }: Position & { filter?: Key }) {
  // The first key of each window that the user has moved to.
  const [starts, setStarts] = useState<Key[]>([]);
  const start = starts.at(-1) ?? "";
  const revision = pastRevision();
  const { data, error } = useLoad<{ rows: Child[]; next?: Key; isPartial?: boolean }>(
    async (signal, show, previous) => {
      const rows: Child[] = [];
      let paintAtMs = 0;
      const reader = Object.assign(keyReader(signal), { revision });
      for await (const child of reader.children(prefix, filter, start)) {
        if (rows.length === WINDOW_ROWS) return { rows, next: child.path };
        rows.push(child);
        if (previous !== undefined || performance.now() < paintAtMs) continue;
        paintAtMs = performance.now() + PAINT_INTERVAL_MS;
        show({ rows: [...rows], isPartial: true });
      }
      return { rows };
    },
    [start],
    { refreshMs: 5000, reloadOn: revision },
  );
  const isComplete = data !== undefined && !data.isPartial;
  const revealed = useRef<Key | undefined>(undefined);
  useLayoutEffect(() => {
    if (!isComplete || revealed.current === selected.path) return;
    revealed.current = selected.path;
    if (!selected.path.startsWith(filter) || selected.path === prefix) return;
    const target = childPrefix(prefix, selected.path) ?? selected.path;
    if (target < start || (data.next !== undefined && target >= data.next)) setStarts([target]);
  }, [selected.path, isComplete]);
  const move = (next: Key[]) => (event: Event) => {
    (event.currentTarget as HTMLElement).parentElement!.focus({ preventScroll: true });
    setStarts(next);
  };
  return (
    <>
      {start !== "" && (
        <Note depth={depth} onClick={move(starts.slice(0, -1))}>
          {t("Previous…", "上一页…")}
        </Note>
      )}
      {data?.rows.map((child) => (
        <Row key={child.path} child={child} prefix={prefix} depth={depth} selected={selected} />
      ))}
      {data?.next !== undefined && (
        <Note depth={depth} onClick={move([...starts, data.next])}>
          {t("Next…", "下一页…")}
        </Note>
      )}
      {data?.rows.length === 0 && <Note depth={depth}>{t("No keys", "没有键")}</Note>}
      {data?.rows.length === 0 && depth === 1 && filter !== "" && (
        <Note depth={depth} onClick={() => navigate(href("keys", { search: formatKey(filter) }))}>
          <span class="name">{t(`Search for “${shortKey(filter)}”`, `搜索“${shortKey(filter)}”`)}</span>
        </Note>
      )}
      {!isComplete && (
        <Note depth={depth}>
          <span class="remark">{error ? <ErrorText error={error} /> : t("Loading…", "加载中…")}</span>
        </Note>
      )}
    </>
  );
}

function Row({ child: { path, isPrefix, count }, prefix, depth, selected }: Position & { child: Child }) {
  const isSelected = selected.path === path && selected.isPrefix === isPrefix;
  const leadsToSelection = isPrefix && selected.path.startsWith(path) && depth < REVEALED_DEPTH_MAX;
  const [isOpen, setOpen] = useState(leadsToSelection);
  const revision = pastRevision();
  const element = useRef<HTMLAnchorElement>(null);
  useLayoutEffect(() => {
    if (leadsToSelection) setOpen(true);
    if (isSelected) element.current!.scrollIntoView({ block: "nearest" });
  }, [selected.path]);
  function onClick(event: MouseEvent) {
    if (!isPrefix) return;
    const isToggle = isSelected || (event.target as Element).closest(".toggle");
    if (isToggle) event.preventDefault();
    setOpen(!isToggle || !isOpen);
  }
  return (
    <>
      <a
        ref={element}
        role="treeitem"
        tabIndex={isSelected ? 0 : -1}
        href={
          isPrefix
            ? href("keys", { prefix: formatKey(path), revision: String(revision || "") })
            : keyHrefAt(path, revision)
        }
        style={{ "--depth": depth }}
        aria-level={depth}
        aria-selected={isSelected}
        aria-expanded={isPrefix ? isOpen : undefined}
        onClick={onClick}
      >
        <span class="toggle">{isPrefix && <Icon name="chevron" />}</span>
        <Icon name={isPrefix ? "prefix" : "key"} />
        <span class="name">{shortKey(path.slice(prefix.length) || path)}</span>
        {isPrefix && <span class="count">{number(count)}</span>}
      </a>
      {isOpen && <Level prefix={path} depth={depth + 1} selected={selected} />}
    </>
  );
}

const Note = ({ depth, onClick, children }: Parent & { depth: number; onClick?: (event: Event) => void }) => (
  <button
    type="button"
    role="treeitem"
    tabIndex={-1}
    aria-level={depth}
    aria-disabled={!onClick}
    style={{ "--depth": depth }}
    onClick={onClick}
  >
    <span class="toggle" />
    {children}
  </button>
);
