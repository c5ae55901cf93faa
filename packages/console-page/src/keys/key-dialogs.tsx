/** Creating, exporting and deleting keys. The last two act on exactly what their preview shows. */

import { keyBytes, keyString, utf8Bytes } from "@etcd-ts/base";
import { CompareResult, CompareTarget } from "@etcd-ts/proto";
import { useState } from "preact/hooks";
import { editableSpans, etcd, generation, keyReader } from "../session.ts";
import { Dialog, type Fields, Message } from "../ui/dialog.tsx";
import { Await, Choice, download, Field, KeyGroup, keyHref, PREVIEW_KEYS } from "../ui/elements.tsx";
import { keyCount, t } from "../ui/locale.ts";
import { navigate } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { parseHex } from "../value/formats.ts";
import { encodeLine } from "./export-format.ts";
import { encodeSpan, formatKey, type Key, keySpan, parseKey, type Span } from "./key.ts";
import { undoOf } from "./undo-dialog.tsx";

export function CreateDialog({ name }: { name: Key }) {
  const [text, setText] = useState("");
  async function run({ key: typed = "", format, ttl }: Fields) {
    const key = keyBytes(parseKey(typed));
    const value = format === "hex" ? parseHex(text) : utf8Bytes(text);
    if (value === undefined) throw invalidHex();
    const lease = ttl ? await etcd.leases.grant(Number(ttl)) : undefined;
    const { succeeded, revision } = await etcd
      .bytes()
      .txn()
      .ifAbsent(key)
      .put(key, value, { lease })
      .commit();
    // A browser can send a request twice, so an unused lease is left to expire and not revoked.
    if (!succeeded) throw new Error(t("This key already exists.", "该键已存在。"));
    navigate(keyHref(parseKey(typed)));
    const undo = undoOf({ spans: [keySpan(parseKey(typed))], revisions: [revision] });
    return new Message(t("Key created", "键已创建"), undo);
  }
  return (
    <Dialog title={t("New key", "新建键")} verb={t("Create", "创建")} run={run}>
      <Field label={t("Key", "键")} name="key" class="mono" defaultValue={formatKey(name)} required />
      <label class="field">
        {t("Value", "值")}
        <textarea
          class="mono"
          rows={7}
          spellcheck={false}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <div class="row">
        <Choice
          label={t("Format", "格式")}
          name="format"
          options={[
            ["text", t("Text", "文本")],
            ["hex", t("Hex", "十六进制")],
          ]}
        />
        <Field
          label={t("Expires after (seconds)", "过期时间（秒）")}
          name="ttl"
          type="number"
          min={1}
          placeholder={t("Never", "永不")}
        />
      </div>
    </Dialog>
  );
}

export const invalidHex = () =>
  new Error(t("Each byte needs two hexadecimal digits.", "每个字节需要两位十六进制数字。"));

/** Exports a span or some keys, by default as they are now. */
export function ExportDialog({
  span,
  keys,
  revision,
}: {
  span?: Span;
  keys?: readonly { key: Key }[];
  revision: number;
}) {
  const { data, list } = usePreview(span ?? ["", ""], undefined, revision);
  async function run(_: Fields, signal: AbortSignal, report: (progress: string) => void) {
    const reader = keyReader(signal);
    reader.revision = data!.revision;
    const parts: Blob[] = [];
    let count = 0;
    for await (const pairs of keys ? reader.lookup(keys.map(({ key }) => key)) : reader.scan(span!)) {
      parts.push(new Blob([pairs.map(encodeLine).join("")]));
      count += pairs.length;
      report(keyCount(count));
    }
    download(`etcd-keys-${reader.revision}.jsonl`, parts);
    return t(`Exported ${keyCount(count)}`, `已导出 ${keyCount(count)}`);
  }
  return (
    <Dialog
      title={t("Export keys", "导出键")}
      verb={t("Export", "导出")}
      isDisabled={!data || !(keys ?? data.pairs).length}
      run={run}
    >
      {keys ? <KeyGroup keys={keys} /> : list}
      <p>
        {t(
          "The file has one line of JSON for each key and value, without history. Keys with a lease are marked, and an import does not create them.",
          "文件中每个键值对占一行 JSON，不含历史。带租约的键会被标记，导入时不会创建它们。",
        )}
      </p>
    </Dialog>
  );
}

export function DeleteDialog({ span }: { span: Span }) {
  const { data, list } = usePreview(span, editableSpans());
  const [typed, setTyped] = useState("");
  const count = data?.count ?? 0;
  const hasUnseenKeys = count > PREVIEW_KEYS;
  async function run() {
    const ranges = data!.spans.map(encodeSpan);
    const unchanged = {
      target: CompareTarget.MOD,
      result: CompareResult.LESS,
      targetUnion: "modRevision",
      modRevision: data!.revision + 1,
    } as const;
    const { succeeded, header, responses } = await etcd.raw.kv.txn({
      compare: ranges.map((range) => ({ ...range, ...unchanged })),
      success: ranges.map((value) => ({ case: "requestDeleteRange", value })),
    });
    if (succeeded) {
      const { revision } = header!;
      const spans = data!.spans.filter((_, i) => {
        const response = responses[i]!;
        return response.case === "responseDeleteRange" && response.value.deleted > 0;
      });
      return new Message(
        t(`Deleted at revision ${revision}`, `已在修订版本 ${revision} 删除`),
        undoOf({ spans, revisions: [revision] }),
      );
    }
    generation.value++;
    throw new Error(
      t(
        "Keys were written after the preview, so nothing was deleted. Check the new preview.",
        "预览之后有键被写入，因此未删除任何内容。请检查新的预览。",
      ),
    );
  }
  return (
    <Dialog
      title={t("Delete keys", "删除键")}
      verb={t("Delete", "删除")}
      isDangerous
      isDisabled={count === 0 || (hasUnseenKeys && typed !== String(count))}
      run={run}
    >
      {list}
      <p>
        {t(
          "Watchers see the deletion at once. Old values remain in the history until it is compacted.",
          "监听者会立即看到删除。旧值保留在历史中，直到被压缩。",
        )}
      </p>
      {hasUnseenKeys && (
        <Field
          label={t(`Type ${count} to confirm`, `输入 ${count} 以确认`)}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      )}
    </Dialog>
  );
}

function usePreview(span: Span, permitted?: readonly Span[], revision = 0) {
  const preview = useLoad(
    (signal) => Object.assign(keyReader(signal, permitted), { revision }).preview(span, PREVIEW_KEYS),
    [],
  );
  const list = (
    <Await value={preview}>
      {({ count, pairs }) => (
        <KeyGroup count={count} keys={pairs.map(({ key }) => ({ key: keyString(key) }))} />
      )}
    </Await>
  );
  return { data: preview.data, list };
}
