/** The visual elements that all views share. */

import { errorMessage } from "@etcd-ts/base";
import { RequestError } from "@etcd-ts/client/browser";
import type { ComponentChildren, ComponentProps } from "preact";
import { useState } from "preact/hooks";
import { formatKey, type Key, shortKey } from "../keys/key.ts";
import { generation, state } from "../session.ts";
import { errorInChinese } from "./errors.ts";
import { keyCount, language, number, t } from "./locale.ts";
import { href, route } from "./route.ts";
import type { Loaded } from "./use-load.ts";

export interface Parent {
  readonly children?: ComponentChildren;
}

export const PREVIEW_KEYS = 8;

const CIRCLE = "M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18";
const ICONS = {
  key: "M8 12a4 4 0 1 0 0 8a4 4 0 0 0 0-8M11 13l9-9M16 8l3 3",
  prefix: "M3 7q0-2 2-2h4l2 3h8q2 0 2 2v7q0 2-2 2H5q-2 0-2-2z",
  chevron: "M9 6l6 6l-6 6",
  cluster: "M4 4h16v6H4zM4 14h16v6H4zM8 7h0M8 17h0",
  space: `${CIRCLE}v9h9`,
  clock: `${CIRCLE}M12 7v5l3 2`,
  user: "M12 4a4 4 0 1 0 0 8a4 4 0 0 0 0-8M4 21q1-6 8-6t8 6",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  search: "M11 4a7 7 0 1 0 0 14a7 7 0 0 0 0-14M16 16l5 5",
  plus: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6L6 18",
  download: "M12 4v11M7 11l5 5l5-5M5 20h14",
  upload: "M12 15V4M7 8l5-5l5 5M5 20h14",
  copy: "M9 9h11v11H9zM15 5V4H4v11h1",
  rename: "M4 12h11M11 7l5 5l-5 5M20 5v14",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  edit: "M4 20l1-5L16 4l4 4L9 19z",
  check: `${CIRCLE}M8 12l3 3l5-6`,
  warning: "M12 4l9 16H3zM12 10v4M12 17h0",
  theme: "M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10",
};
export type IconName = keyof typeof ICONS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
    <path d={ICONS[name]} />
  </svg>
);

export const Button = ({ icon, children, ...rest }: ComponentProps<"button"> & { icon?: IconName }) => (
  <button type="button" {...rest}>
    {icon && <Icon name={icon} />}
    {children}
  </button>
);

/** Copies `text` to the clipboard. It shows only an icon, so `label` says what is copied. */
export function CopyButton({ text, label }: { text: string; label: string }) {
  const [isCopied, setCopied] = useState(false);
  async function copy(button: HTMLElement) {
    if (isSecureContext) return await navigator.clipboard.writeText(text).then(() => true);
    // Plain HTTP has only the older interface, which copies the selection.
    const area = Object.assign(document.createElement("textarea"), { value: text, className: "hidden" });
    button.after(area);
    area.select();
    const isDone = document.execCommand("copy");
    area.remove();
    button.focus();
    return isDone;
  }
  return (
    <Button
      class="quiet copy"
      icon={isCopied ? "check" : "copy"}
      aria-label={isCopied ? t("Copied", "已复制") : label}
      aria-live="polite"
      title={label}
      onClick={async ({ currentTarget }) => {
        setCopied(await copy(currentTarget).catch(() => false));
        setTimeout(() => setCopied(false), 2000);
      }}
    />
  );
}

export const Field = ({ label, ...rest }: ComponentProps<"input"> & { label: string }) => (
  <label class="field">
    {label}
    <input autocomplete="off" autocapitalize="off" spellcheck={false} {...rest} />
  </label>
);

/** `options` are pairs of value and label. */
export function Choice({
  label,
  options,
  ...rest
}: ComponentProps<"select"> & { label: string; options: readonly (readonly string[])[] }) {
  return (
    <label class="field">
      {label}
      <select aria-label={label} {...rest}>
        {options.map(([value, text = value]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

export const Card = ({
  title,
  actions,
  children,
}: Parent & { title: string; actions?: ComponentChildren }) => (
  <section class="card" aria-label={title}>
    <header>
      <h2>{title}</h2>
      {actions}
    </header>
    {children}
  </section>
);

export const Empty = ({ icon, title, children }: Parent & { icon: IconName; title: string }) => (
  <div class="empty">
    <Icon name={icon} />
    <strong>{title}</strong>
    {children}
  </div>
);

export const Notice = ({ tone = "warn", children }: Parent & { tone?: "good" | "warn" | "bad" }) => (
  <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
    <Icon name={tone === "good" ? "check" : "warning"} />
    {children}
  </div>
);

/** What a request is waiting for during an outage. */
export const awaited = () =>
  state.value === "no-leader"
    ? t("Waiting for a leader…", "正在等待领导者…")
    : state.value === "offline"
      ? t("Waiting for the member…", "正在等待成员响应…")
      : undefined;

export const Spinner = ({ children }: Parent) => (
  <div class="spinner" role="status">
    {children ?? t("Loading…", "加载中…")}
  </div>
);

export function Failure({ error, children }: Parent & { error: unknown }) {
  if (error === undefined) return null;
  const isUnknown = error instanceof RequestError && error.outcome === "unknown";
  return (
    <Notice tone="bad">
      <span>
        <ErrorText error={error}>
          {isUnknown && t(" (the change may have been applied)", "修改可能已生效。")}
        </ErrorText>
      </span>
      {children}
    </Notice>
  );
}

/** An error or its message. In Chinese, the English text follows, because people search for it. */
export function ErrorText({ error, children }: Parent & { error: unknown }) {
  const message = errorMessage(error);
  // The page's own errors are in its language already.
  const needsChinese = language.value === "zh" && !/\p{Script=Han}/u.test(message);
  return (
    <>
      {needsChinese ? (errorInChinese(message) ?? "发生了意外错误。") : message}
      {children}
      {needsChinese && <small lang="en">{message}</small>}
    </>
  );
}

/** Older data stays visible below an error, without its colors. The cluster view needs no leader. */
export function Await<T>({
  value: { data, error },
  children,
}: {
  value: Loaded<T>;
  children: (data: T) => ComponentChildren;
}) {
  return (
    <>
      <Failure error={error}>
        <Button onClick={() => generation.value++}>{t("Retry", "重试")}</Button>
      </Failure>
      {error !== undefined && <i class="stale-below" hidden />}
      {data !== undefined
        ? children(data)
        : error === undefined && <Spinner>{route.value.view === "cluster" ? undefined : awaited()}</Spinner>}
    </>
  );
}

/**
 * A heading that starts with `#` belongs to numbers, and an empty one to buttons. On a phone, the
 * first cell of a row is its title, and the style sheet labels the others with their headings.
 */
export const Table = ({ head, children }: Parent & { head: readonly string[] }) => (
  // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls on a narrow screen
  <div class="table" tabIndex={0}>
    <table
      style={Object.fromEntries(
        head.map((text, i) => [`--head-${i + 1}`, JSON.stringify(text.replace("#", ""))]),
      )}
    >
      <thead>
        <tr>
          {head.map((text) => (
            <th key={text} scope="col" class={text[0] === "#" ? "number" : ""}>
              {text.replace("#", "") || <span class="hidden">{t("Actions", "操作")}</span>}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  </div>
);

export const Fact = ({ name, children }: Parent & { name: string }) => (
  <div>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
);

/** A stacked bar for numbers that are also given as text. */
export const Bar = ({ parts, total }: { parts: readonly number[]; total: number }) => (
  <span class="bar">
    {parts.map((part, i) => (
      <i key={i} style={{ width: part > 0 ? `max(2px, ${(100 * part) / total}%)` : "0" }} />
    ))}
  </span>
);

export const keyHref = (key: Key) => href("keys", { key: formatKey(key) });
/** Leads to the version that was current at `revision`, unless that is 0. */
export const keyHrefAt = (key: Key, revision: number) =>
  revision ? href("keys", { key: formatKey(key), tab: "history", until: String(revision) }) : keyHref(key);
export const prefixHref = (prefix: Key, view = "keys") => href(view, { prefix: formatKey(prefix) });
export const KeyLink = ({ name }: { name: Key }) => (
  <a class="mono" href={keyHref(name)}>
    {shortKey(name)}
  </a>
);

/** A number of keys, and the first of their names. */
export function KeyGroup({
  title,
  keys,
  count = keys.length,
  shown = PREVIEW_KEYS,
}: {
  title?: string;
  keys: readonly { key: Key }[];
  count?: number;
  shown?: number;
}) {
  const more = number(count - shown);
  return (
    <div class="preview">
      <strong>{(title ? t(`${title}: `, `${title}：`) : "") + keyCount(count)}</strong>
      {keys.slice(0, shown).map(({ key }) => (
        <div key={key} class="mono">
          {shortKey(key)}
        </div>
      ))}
      {count > shown && <div class="muted">{t(`and ${more} more`, `以及另外 ${more} 个`)}</div>}
    </div>
  );
}

/** A key or prefix as a heading, with links to the prefixes above it. */
export function Path({ path, view }: { path: Key; view?: string }) {
  const ends = [...path.slice(0, Math.min(300, path.length - 1)).matchAll(/(?!^)\//g)].map(
    ({ index }) => index + 1,
  );
  return (
    <h1 class="mono path">
      {ends.map((end, i) => (
        <a key={end} href={prefixHref(path.slice(0, end), view)}>
          {shortKey(path.slice(ends[i - 1], end))}
        </a>
      ))}
      {shortKey(path.slice(ends.at(-1)))}
      <CopyButton text={formatKey(path)} label={t("Copy the name", "复制名称")} />
    </h1>
  );
}

/** Saves a file. Its MIME type keeps a browser from ever rendering the content. */
export function download(name: string, parts: readonly (Blob | Uint8Array)[]): void {
  const url = URL.createObjectURL(new Blob(parts as BlobPart[], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
