/** The editor and the decoders. They are most of the console's code, and load on first use. */

import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import { foldEffect, foldGutter, syntaxHighlighting } from "@codemirror/language";
import { MergeView } from "@codemirror/merge";
import { searchKeymap } from "@codemirror/search";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { errorMessage, keyString, strictUtf8String } from "@etcd-ts/base";
import { classHighlighter } from "@lezer/highlight";
import { parse, stringify } from "yaml";
import { formatKey } from "../keys/key.ts";
import { language, t } from "../ui/locale.ts";
import { type Format, formatHex } from "./formats.ts";
import { indentJson, isJson } from "./json.ts";
import { decodeKubernetes } from "./kubernetes.ts";

export interface Pane {
  readonly label: string;
  /** Bytes are decoded according to the format. Text is shown as it is. */
  readonly content: Uint8Array | string;
  /** Makes the pane editable. */
  readonly onEdit?: (text: string) => void;
}

const CHINESE = {
  Find: "查找",
  Replace: "替换",
  next: "下一个",
  previous: "上一个",
  all: "全部",
  "match case": "区分大小写",
  regexp: "正则表达式",
  "by word": "全词匹配",
  replace: "替换",
  "replace all": "全部替换",
  close: "关闭",
  "$ unchanged lines": "$ 行未改动",
};

/** Shows one pane, or the differences between two. `update` takes new contents for them. */
export function mount(parent: HTMLElement, format: Format, panes: readonly Pane[]) {
  const [a, b] = panes.map((pane) => ({
    doc: textOf(pane.content, format),
    extensions: extensionsOf(pane, format),
  }));
  const isEditable = panes.some(({ onEdit }) => onEdit);
  const root =
    b === undefined
      ? new EditorView({ parent, ...a })
      : new MergeView({
          parent,
          a: a!,
          b,
          diffConfig: { scanLimit: 2000, timeout: 300 },
          ...(!isEditable && { collapseUnchanged: { margin: 6 } }),
        });
  const views = root instanceof MergeView ? [root.a, root.b] : [root];
  const fold = () => format === "kubernetes" && b === undefined && foldManagedFields(views[0]!);
  fold();
  if (isEditable) views.at(-1)!.focus();
  let shown = panes;
  return {
    destroy: () => root.destroy(),
    update(next: readonly Pane[]) {
      for (const [i, { content }] of next.entries()) {
        if (content === shown[i]!.content) continue;
        const [old, insert] = [views[i]!.state.sliceDoc(), textOf(content, format)];
        if (old !== insert) views[i]!.dispatch({ changes: difference(old, insert) });
        fold();
      }
      shown = next;
    },
  };
}

/** Replacing only what has changed keeps the scroll position and the selection. */
function difference(old: string, text: string) {
  let [from, to, end] = [0, old.length, text.length];
  while (from < to && old[from] === text[from]) from++;
  for (; to > from && end > from && old[to - 1] === text[end - 1]; end--) to--;
  return { from, to, insert: text.slice(from, end) };
}

function textOf(content: Pane["content"], format: Format): string {
  if (typeof content === "string") return content;
  if (format === "hex" || content.length === 0) return formatHex(content, true);
  try {
    if (format === "kubernetes") return stringify(decodeKubernetes(content), { lineWidth: 0 });
    const text = strictUtf8String(content) ?? keyString(content).split("\n").map(formatKey).join("\n");
    if (format === "text" || !isJson(text)) return text;
    return format === "json"
      ? indentJson(text)
      : stringify(parse(text, { intAsBigInt: true, uniqueKeys: false }), { lineWidth: 0 });
  } catch (error) {
    return `# ${t("", "无法按此格式解析：")}${errorMessage(error).split("\n")[0]}\n${formatHex(content, true)}`;
  }
}

function extensionsOf({ label, onEdit }: Pane, format: Format) {
  const offset = (line: number) => ((line - 1) * 16).toString(16).padStart(6, "0");
  return [
    // By default, the editor would turn "\r\n" into "\n".
    EditorState.lineSeparator.of("\n"),
    EditorState.readOnly.of(onEdit === undefined),
    EditorState.phrases.of(language.value === "zh" ? CHINESE : {}),
    EditorView.cspNonce.of(document.querySelector<HTMLElement>("link[nonce]")!.nonce!),
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
    EditorView.updateListener.of(({ docChanged, state }) => docChanged && onEdit?.(state.sliceDoc())),
    format === "hex"
      ? lineNumbers({ formatNumber: offset })
      : [lineNumbers(), foldGutter(), EditorView.lineWrapping],
    format === "json" ? json() : format === "yaml" || format === "kubernetes" ? yaml() : [],
    syntaxHighlighting(classHighlighter),
    highlightSpecialChars(),
    onEdit ? history() : [],
    keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
  ];
}

/**
 * Folds `managedFields`, as kubectl hides them. They are often longer than the rest of the object.
 */
function foldManagedFields(view: EditorView): void {
  const match = /(?<=^ {2}managedFields:)(\n {4}.*)+/m.exec(view.state.sliceDoc());
  if (match)
    view.dispatch({ effects: foldEffect.of({ from: match.index, to: match.index + match[0].length }) });
}
