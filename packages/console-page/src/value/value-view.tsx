/** One key: its live value, editing, and its history. */

import { keyString, strictUtf8String, utf8Bytes } from "@etcd-ts/base";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { LeaseOfKey } from "../cluster/leases-view.tsx";
import { contains, type Key, keySpan } from "../keys/key.ts";
import { CreateDialog, DeleteDialog, invalidHex } from "../keys/key-dialogs.tsx";
import { restoreVersion } from "../keys/undo-dialog.tsx";
import { identity } from "../session.ts";
import { Action, announce, openDialog, useSubmit } from "../ui/dialog.tsx";
import { Await, Button, download, Empty, Fact, Failure, Field, Notice, Path } from "../ui/elements.tsx";
import { number, revisionName, size, t } from "../ui/locale.ts";
import { hasUnsavedEdit, hrefWith, navigate, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { Editor } from "./editor.tsx";
import { type Format, formatHex, formatsOf, indentJson, isJson, parseHex } from "./formats.ts";
import { readHistory, useLiveKey, type Version, writeAfter } from "./versions.ts";

const HISTORY_PAGE = 20;

export function ValueView({ name }: { name: Key }) {
  const { tab, format: wanted } = route.value.parameters;
  const live = useLiveKey(name);
  const { current, latest } = live.data ?? {};
  const [edited, setEdited] = useState<Version>();
  const formats = useMemo(() => (latest ? formatsOf(latest.value) : []), [latest]);
  const chosen = formats.find((format) => format === wanted);
  const format = chosen ?? formats[0] ?? "text";
  const mayWrite = contains(identity.value!.writable, name);
  const names = {
    text: t("Text", "文本"),
    json: "JSON",
    yaml: "YAML",
    kubernetes: "Kubernetes",
    hex: t("Hex", "十六进制"),
  };
  return (
    <div class="page fill">
      <header class="row">
        <Path path={name} />
        {current && !edited && (
          <>
            <Button
              icon="download"
              onClick={() => download(`etcd-value-${current.modRevision}.bin`, [current.value])}
            >
              {t("Download", "下载")}
            </Button>
            <Button
              icon="trash"
              disabled={!mayWrite}
              onClick={() => openDialog(<DeleteDialog span={keySpan(name)} />)}
            >
              {t("Delete", "删除")}
            </Button>
            <Button icon="edit" class="primary" disabled={!mayWrite} onClick={() => setEdited(current)}>
              {t("Edit", "编辑")}
            </Button>
          </>
        )}
      </header>
      {current && (
        <dl class="facts">
          <Fact name={t("Size", "大小")}>{size(current.value.length)}</Fact>
          <Fact name={t("Version", "版本")}>{number(current.version)}</Fact>
          <Fact name={t("Modified", "修改于")}>{revisionName(current.modRevision)}</Fact>
          <Fact name={t("Created", "创建于")}>{revisionName(current.createRevision)}</Fact>
          <Fact name={t("Lease", "租约")}>
            {current.lease === 0n ? t("None", "无") : <LeaseOfKey id={current.lease} />}
          </Fact>
        </dl>
      )}
      {current && keyString(current.value.subarray(0, 8)) === "k8s:enc:" && (
        <Notice>{t("Kubernetes has encrypted this value.", "此值已被 Kubernetes 加密。")}</Notice>
      )}
      {edited ? (
        <Edit
          name={name}
          original={edited}
          current={current}
          shownAs={format}
          onEnd={() => setEdited(undefined)}
        />
      ) : (
        <Await value={live}>
          {() => (
            <div class="card fill">
              <header>
                <nav class="tabs grow" aria-label={t("Value or history", "值或历史")}>
                  <a href={hrefWith({ tab: "", revision: "", until: "" })} aria-current={tab !== "history"}>
                    {t("Value", "值")}
                  </a>
                  <a href={hrefWith({ tab: "history" })} aria-current={tab === "history"}>
                    {t("History", "历史")}
                  </a>
                </nav>
                <nav class="segments" aria-label={t("Format", "格式")}>
                  {formats.map((other) => (
                    <a key={other} href={hrefWith({ format: other })} aria-current={other === format}>
                      {names[other]}
                    </a>
                  ))}
                </nav>
              </header>
              {tab === "history" ? (
                <History name={name} current={current} latest={latest} format={chosen} />
              ) : current ? (
                <Editor format={format} panes={[{ label: t("Value", "值"), content: current.value }]} />
              ) : (
                <Empty
                  icon="key"
                  title={
                    latest
                      ? t("This key was deleted", "该键已被删除")
                      : t("This key does not exist", "该键不存在")
                  }
                >
                  {t("Earlier values can be restored from the history.", "可以从历史中恢复以前的值。")}
                  {mayWrite && (
                    <Button icon="plus" onClick={() => openDialog(<CreateDialog name={name} />)}>
                      {t("New key", "新建键")}
                    </Button>
                  )}
                </Empty>
              )}
            </div>
          )}
        </Await>
      )}
    </div>
  );
}

interface KeyProps {
  readonly name: Key;
  readonly current: Version | undefined;
}

/** Edits the stored text or its bytes, never a decoded form. */
function Edit({
  name,
  original,
  current,
  shownAs,
  onEnd,
}: KeyProps & { original: Version; shownAs: Format; onEnd(): void }) {
  const [format] = useState(() => {
    if (shownAs === "kubernetes" || strictUtf8String(original.value) === undefined) return "hex";
    return shownAs === "yaml" ? formatsOf(original.value)[0]! : shownAs;
  });
  const source = (value: Uint8Array) =>
    (format === "hex" ? undefined : strictUtf8String(value)) ?? formatHex(value, false);
  const [initial] = useState(() => source(original.value));
  const [text, setText] = useState(initial);
  const [conflict, setConflict] = useState<{ theirs: Version | undefined }>();
  const base = conflict ? conflict.theirs : original;
  const theirs = useMemo(() => (conflict?.theirs ? source(conflict.theirs.value) : ""), [conflict]);
  useLayoutEffect(() => {
    hasUnsavedEdit.value = text !== initial;
    return () => {
      hasUnsavedEdit.value = false;
    };
  }, [text]);
  const { isBusy, error, onSubmit } = useSubmit(async () => {
    const value = format === "hex" ? parseHex(text) : utf8Bytes(text);
    if (value === undefined) throw invalidHex();
    const found = await writeAfter(base, name, value);
    if (found) return setConflict(found);
    onEnd();
    announce(t("Saved", "已保存"));
  });
  const mine = { label: t("Your edit", "你的修改"), content: text, onEdit: setText };
  return (
    <div class="card fill">
      <header>
        <h2>{format === "hex" ? t("Editing bytes", "编辑字节") : t("Editing", "编辑中")}</h2>
        {!isBusy && current?.modRevision !== base?.modRevision && (
          <span class="badge warn" role="status">
            {t("Changed by someone else", "已被他人修改")}
          </span>
        )}
        {format === "json" &&
          (isJson(text) ? (
            <Button onClick={() => setText(indentJson(text))}>{t("Indent", "格式化")}</Button>
          ) : (
            <span class="badge warn" role="status">
              {t("Invalid JSON", "JSON 无效")}
            </span>
          ))}
        <form class="row" onSubmit={onSubmit}>
          <Button onClick={onEnd}>{t("Cancel", "取消")}</Button>
          <Button
            key={base?.modRevision}
            type="submit"
            class={conflict ? "primary danger" : "primary"}
            disabled={isBusy}
            onClick={ignoreDoubleClick}
          >
            {conflict ? t("Overwrite", "覆盖") : t("Save", "保存")}
          </Button>
        </form>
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
      <Editor
        format={format}
        panes={
          conflict
            ? [
                { label: base ? revisionName(base.modRevision) : t("Deleted", "已删除"), content: theirs },
                mine,
              ]
            : [mine]
        }
      />
    </div>
  );
}

/** Its second click would overwrite the conflict that its first one has found. */
const ignoreDoubleClick = (event: MouseEvent) => event.detail > 1 && event.preventDefault();

function History({
  name,
  current,
  latest,
  format,
}: KeyProps & { latest: Version | undefined; format: Format | undefined }) {
  const { revision, until } = route.value.parameters;
  const from = Number(until) || (current ? 0 : (latest?.modRevision ?? 0));
  // One more than is listed, for the last difference. The list holds still on a busy key.
  const history = useLoad((signal) => readHistory(name, from, HISTORY_PAGE + 1, signal), [from]);
  const { onSubmit } = useSubmit((fields) => navigate(hrefWith({ until: fields.until, revision: "" })));
  async function restore(old: Version, signal: AbortSignal) {
    if (!(await restoreVersion(name, old, current, signal)))
      throw new Error(t("Not restored: the key has changed meanwhile.", "未恢复：该键已被修改。"));
    navigate(hrefWith({ tab: "", revision: "", until: "" }));
    return t("Restored", "已恢复");
  }
  const { versions = [], end } = history.data ?? {};
  const at = revision ? versions.findIndex(({ modRevision }) => modRevision === Number(revision)) : 0;
  const [shown, older] = [versions[at], versions[at + 1]];
  const newest = versions[0]?.modRevision ?? 0;
  const pane = ({ modRevision, value }: Version) => ({ label: revisionName(modRevision), content: value });
  return (
    <div class="history">
      <nav aria-label={t("Versions", "版本")}>
        {end && current && current.modRevision > newest && (
          <a href={hrefWith({ until: String(current.modRevision), revision: "" })}>{t("Newest…", "最新…")}</a>
        )}
        {versions.slice(0, HISTORY_PAGE).map(({ modRevision, version, value }, i) => (
          <a
            key={modRevision}
            href={hrefWith({ until: String(newest), revision: String(modRevision) })}
            aria-current={i === at}
          >
            {revisionName(modRevision)}
            <small>
              {t("Version", "版本")} {version} · {size(value.length)}
            </small>
          </a>
        ))}
        {versions[HISTORY_PAGE] && (
          <a href={hrefWith({ until: String(versions[HISTORY_PAGE].modRevision), revision: "" })}>
            {t("Older…", "更早…")}
          </a>
        )}
        {end === "compacted" && <small>{t("Older versions were compacted.", "更早的版本已被压缩。")}</small>}
        <form onSubmit={onSubmit}>
          <Field label={t("Go to revision", "跳转到修订版本")} name="until" type="number" min={1} />
        </form>
      </nav>
      <div class="fill">
        <Await value={history}>
          {() =>
            shown === undefined ? (
              <Empty icon="clock" title={t("No version at this revision", "此修订版本没有该键")}>
                {t(
                  "For a deleted key, go to a revision before its deletion.",
                  "对于已删除的键，请跳转到删除之前的修订版本。",
                )}
              </Empty>
            ) : (
              <>
                <Editor
                  format={format ?? formatsOf(shown.value)[0]!}
                  panes={older ? [pane(older), pane(shown)] : [pane(shown)]}
                />
                {shown.modRevision !== current?.modRevision && contains(identity.value!.writable, name) && (
                  <footer class="row">
                    <Action
                      title={t(`Restore revision ${shown.modRevision}`, `恢复修订版本 ${shown.modRevision}`)}
                      verb={t("Restore", "恢复")}
                      icon="clock"
                      run={(_, signal) => restore(shown, signal)}
                    >
                      <p>
                        {t(
                          "This value is written as a new version. The key keeps its current lease; a deleted key gets its old one, if that still exists.",
                          "此值将作为新版本写入。该键保留当前租约；已删除的键将恢复原租约（如果该租约仍然存在）。",
                        )}
                      </p>
                    </Action>
                  </footer>
                )}
              </>
            )
          }
        </Await>
      </div>
    </div>
  );
}
