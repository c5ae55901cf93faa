/** Edits the stored text or its bytes, never a decoded form. JSON only changes its white space. */

import { equalBytes, strictUtf8String, utf8Bytes } from "@etcd-ts/base";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { type Key, keySpan } from "../keys/key.ts";
import { invalidHex } from "../keys/key-dialogs.tsx";
import { undoOf } from "../keys/undo-dialog.tsx";
import { Dialog, Message, openDialog } from "../ui/dialog.tsx";
import { Button, Failure, Notice } from "../ui/elements.tsx";
import { revisionName, t } from "../ui/locale.ts";
import { hasUnsavedEdit } from "../ui/route.ts";
import { Editor } from "./editor.tsx";
import { type Format, formatHex, formatsOf, parseHex } from "./formats.ts";
import { editableJson, isJson, jsonErrorOf, restyleJson } from "./json.ts";
import { type Version, writeAfter } from "./versions.ts";

interface EditProps {
  readonly name: Key;
  readonly original: Version;
  readonly current: Version | undefined;
  readonly shownAs: Format;
  onEnd(): void;
}

export function Edit({ name, original, current, shownAs, onEnd }: EditProps) {
  const [{ stored, wasJson, format }] = useState(() => {
    const [stored, best] = [strictUtf8String(original.value), formatsOf(original.value)[0]!];
    const isBinary = shownAs === "kubernetes" || stored === undefined;
    return {
      stored,
      wasJson: best === "json",
      format: isBinary ? "hex" : shownAs === "yaml" ? best : shownAs,
    };
  });
  function source(value: Uint8Array): string {
    const text = format === "hex" ? undefined : strictUtf8String(value);
    if (text === undefined) return formatHex(value, false);
    return format === "json" && isJson(text) ? editableJson(text) : text;
  }
  const [initial] = useState(() => source(original.value));
  const [text, setText] = useState(initial);
  const [error, setError] = useState<Error>();
  const [isSaving, setSaving] = useState(false);
  const [conflict, setConflict] = useState<{ theirs: Version | undefined }>();
  const base = conflict ? conflict.theirs : original;
  const baseText = useMemo(() => (!conflict ? initial : base ? source(base.value) : ""), [conflict]);
  const basePane = {
    label: base ? revisionName(base.modRevision) : t("Deleted", "已删除"),
    content: baseText,
  };
  const syntaxError = useMemo(() => (wasJson && format !== "hex" ? jsonErrorOf(text) : undefined), [text]);
  const position =
    syntaxError &&
    t(
      `line ${syntaxError.line}, column ${syntaxError.column}`,
      `第 ${syntaxError.line} 行第 ${syntaxError.column} 列`,
    );
  const verb = conflict ? t("Overwrite", "覆盖") : t("Save", "保存");

  async function save(value: Uint8Array) {
    setSaving(true);
    const { revisions, theirs } = await writeAfter(base, name, value).finally(() => setSaving(false));
    if (revisions === undefined) {
      setConflict({ theirs });
      return t("Not saved", "未保存");
    }
    onEnd();
    return new Message(t("Saved", "已保存"), undoOf({ spans: [keySpan(name)], revisions }));
  }

  function review(): void {
    const restyles = format === "json" && !syntaxError;
    const value = format === "hex" ? parseHex(text) : utf8Bytes(restyles ? restyleJson(text, stored!) : text);
    setError(value ? undefined : invalidHex());
    if (value === undefined) return;
    const breaksJson = wasJson && !isJson(strictUtf8String(value) ?? "");
    openDialog(
      <Dialog
        title={
          breaksJson
            ? t("Replace valid JSON?", "要替换有效的 JSON 吗？")
            : t("Save these changes?", "保存这些修改？")
        }
        verb={breaksJson ? t("Save anyway", "仍然保存") : verb}
        isDangerous={breaksJson || conflict !== undefined}
        run={() => save(value)}
      >
        {breaksJson && (
          <Notice>
            {t(
              `Your edit is not JSON${position ? ` (${position})` : ""}. Programs that read this key may fail.`,
              `你的修改不是有效的 JSON${position ? `（${position}）` : ""}。读取该键的程序可能会出错。`,
            )}
          </Notice>
        )}
        {base && equalBytes(base.value, value) ? (
          <p>
            {t(
              "The value is unchanged. Saving it creates a new version.",
              "值没有变化。保存会产生一个新版本。",
            )}
          </p>
        ) : (
          <div class="difference">
            <Editor
              format={format}
              panes={[basePane, { label: t("To be saved", "将保存的值"), content: source(value) }]}
            />
          </div>
        )}
      </Dialog>,
    );
  }

  useLayoutEffect(() => {
    hasUnsavedEdit.value = text !== initial;
    function onKeyDown(event: KeyboardEvent) {
      if (event.key.toLowerCase() !== "s" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      if (event.repeat) return;
      const dialog = document.querySelector("dialog");
      if (dialog === null) review();
      // The shortcut confirms only a harmless dialog, so that nobody dismisses a warning out of
      // habit.
      else if (dialog.querySelector(".difference"))
        dialog.querySelector<HTMLElement>(".primary:not(.danger)")?.click();
    }
    addEventListener("keydown", onKeyDown);
    return () => {
      hasUnsavedEdit.value = false;
      removeEventListener("keydown", onKeyDown);
    };
  });
  const mine = { label: t("Your edit", "你的修改"), content: text, onEdit: setText };
  return (
    <div class="card fill editing">
      <header>
        <h2>{format === "hex" ? t("Editing bytes", "编辑字节") : t("Editing", "编辑中")}</h2>
        {!isSaving && current?.modRevision !== base?.modRevision && (
          <span class="badge warn" role="status">
            {t("Changed by someone else", "已被他人修改")}
          </span>
        )}
        {position && (
          <span class="badge warn" role="status">
            {t(`Invalid JSON: ${position}`, `JSON 无效：${position}`)}
          </span>
        )}
        <div class="row">
          <Button onClick={onEnd}>{t("Cancel", "取消")}</Button>
          <Button
            class={conflict ? "primary danger" : "primary"}
            title="Ctrl+S"
            aria-keyshortcuts="Control+S Meta+S"
            onClick={review}
          >
            {verb}
          </Button>
        </div>
      </header>
      <Failure error={error} />
      {conflict && (
        <Notice>
          {t(
            "Not saved: the key changed while you were editing. Merge what you need into your edit.",
            "未保存：编辑期间该键已被修改。请把需要的内容合并到你的修改中。",
          )}
        </Notice>
      )}
      <Editor format={format} panes={conflict ? [basePane, mine] : [mine]} />
    </div>
  );
}
