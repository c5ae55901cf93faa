/** One key: its live value, editing, and its history. */

import { strictUtf8String } from "@etcd-ts/base";
import { useMemo, useState } from "preact/hooks";
import { LeaseOfKey } from "../cluster/leases-view.tsx";
import { CopyActions } from "../keys/bulk-dialogs.tsx";
import { contains, formatKey, type Key, keySpan } from "../keys/key.ts";
import { CreateDialog, DeleteDialog } from "../keys/key-dialogs.tsx";
import { restoreVersion, undoOf } from "../keys/undo-dialog.tsx";
import { previewOf } from "../keys/value-preview.ts";
import { identity } from "../session.ts";
import { Action, Message, openDialog, useSubmit } from "../ui/dialog.tsx";
import {
  Await,
  Button,
  CopyButton,
  download,
  Empty,
  Fact,
  Field,
  Notice,
  Path,
  Spinner,
} from "../ui/elements.tsx";
import { number, revisionName, size, t } from "../ui/locale.ts";
import { href, hrefWith, navigate, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { Edit } from "./edit.tsx";
import { Editor } from "./editor.tsx";
import { type Format, formatHex, formatsOf } from "./formats.ts";
import { type History as KeyHistory, readVersions } from "./history.ts";
import { type Mask, useMask } from "./mask.tsx";
import { useLiveKey, type Version } from "./versions.ts";

const HISTORY_PAGE = 20;

export function ValueView({ name }: { name: Key }) {
  const { tab, format: wanted } = route.value.parameters;
  const live = useLiveKey(name);
  const { current, latest } = live.data ?? {};
  const [edited, setEdited] = useState<Version>();
  const mask = useMask(name);
  const formats = useMemo(() => (latest ? formatsOf(latest.value) : []), [latest]);
  const chosen = formats.find((format) => format === wanted);
  const format = chosen ?? formats[0] ?? "text";
  const copied = useMemo(
    () =>
      current &&
      ((format === "hex" ? undefined : strictUtf8String(current.value)) ?? formatHex(current.value, false)),
    [current, format],
  );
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
            <CopyActions path={name} />
            <Button
              icon="trash"
              disabled={!mayWrite}
              onClick={() => openDialog(<DeleteDialog span={keySpan(name)} />)}
            >
              {t("Delete", "删除")}
            </Button>
            <Button
              icon="edit"
              class="primary"
              disabled={!mayWrite || mask(current) !== undefined}
              onClick={() => setEdited(current)}
            >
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
      {current && previewOf(name, current.value).kind === "encrypted" && (
        <Notice>{t("Kubernetes has encrypted this value.", "此值已被 Kubernetes 加密。")}</Notice>
      )}
      {edited ? (
        (mask(current) ?? (
          <Edit
            name={name}
            original={edited}
            current={current}
            shownAs={format}
            onEnd={() => setEdited(undefined)}
          />
        ))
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
                {copied !== undefined && tab !== "history" && (
                  <CopyButton text={copied} label={t("Copy the value", "复制值")} />
                )}
              </header>
              {tab === "history" ? (
                <History name={name} current={current} format={chosen} mask={mask} />
              ) : current ? (
                (mask(current) ?? (
                  <Editor format={format} panes={[{ label: t("Value", "值"), content: current.value }]} />
                ))
              ) : (
                <Empty
                  icon="key"
                  title={
                    latest
                      ? t("This key was deleted", "该键已被删除")
                      : t("This key does not exist", "该键不存在")
                  }
                >
                  <a href={hrefWith({ tab: "history" })}>{t("Restore an earlier value", "恢复以前的值")}</a>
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

function History({ name, current, format, mask }: KeyProps & { format: Format | undefined; mask: Mask }) {
  const { revision, until } = route.value.parameters;
  const from = Number(until) || 0;
  // One more version is read than is listed, for the last difference. The list does not move on a
  // busy key.
  const history = useLoad<KeyHistory>(
    (signal, show) => readVersions(name, from, HISTORY_PAGE + 1, signal, show),
    [from],
  );
  const { onSubmit } = useSubmit((fields) => navigate(hrefWith({ until: fields.until, revision: "" })));
  async function restore(old: Version, signal: AbortSignal) {
    const revisions = await restoreVersion(name, old, current, signal);
    if (!revisions)
      throw new Error(t("Not restored: the key has changed meanwhile.", "未恢复：该键已被修改。"));
    navigate(hrefWith({ tab: "", revision: "", until: "" }));
    return new Message(t("Restored", "已恢复"), undoOf({ spans: [keySpan(name)], revisions }));
  }
  const { versions = [], end, since = 1 } = history.data ?? {};
  const at = revision ? versions.findIndex(({ modRevision }) => modRevision === Number(revision)) : 0;
  const [shown, older] = [versions[at], versions[at + 1]];
  const newest = versions[0]?.deletedAt ?? versions[0]?.modRevision ?? 0;
  const next = versions[HISTORY_PAGE];
  const pane = ({ modRevision, value }: Version) => ({ label: revisionName(modRevision), content: value });
  const searching = t("Searching for deleted versions…", "正在查找已删除的版本…");
  return (
    <div class="history">
      <nav aria-label={t("Versions", "版本")}>
        {end && current && current.modRevision > newest && (
          <a href={hrefWith({ until: String(current.modRevision), revision: "" })}>{t("Newest…", "最新…")}</a>
        )}
        {versions.slice(0, HISTORY_PAGE).map(({ modRevision, version, value, deletedAt }, i) => (
          <a
            key={modRevision}
            href={hrefWith({ until: String(newest), revision: String(modRevision) })}
            aria-current={i === at}
          >
            {revisionName(modRevision)}
            <small>
              {t("Version", "版本")} {version} · {size(value.length)}
            </small>
            {deletedAt && (
              <small class="deleted">
                {t(`Deleted at revision ${deletedAt}`, `删除于修订版本 ${deletedAt}`)}
              </small>
            )}
          </a>
        ))}
        {next && (
          <a href={hrefWith({ until: String(next.deletedAt ?? next.modRevision), revision: "" })}>
            {t("Older…", "更早…")}
          </a>
        )}
        {end === "searching" && shown && <small>{searching}</small>}
        {end === "searched" && since > 1 && !next && (
          <a href={hrefWith({ until: String(since), revision: "" })}>
            {t(`Search before ${since}…`, `在 ${since} 之前查找…`)}
          </a>
        )}
        {end === "compacted" && <small>{t("Older history was compacted.", "更早的历史已被压缩。")}</small>}
        <form onSubmit={onSubmit}>
          <Field label={t("Go to revision", "跳转到修订版本")} name="until" type="number" min={1} />
        </form>
      </nav>
      <div class="fill">
        <Await value={history}>
          {() =>
            shown ? (
              <>
                {mask(older, shown) ?? (
                  <Editor
                    format={format ?? formatsOf(shown.value)[0]!}
                    panes={older ? [pane(older), pane(shown)] : [pane(shown)]}
                  />
                )}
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
            ) : end === "searching" ? (
              <Spinner>{searching}</Spinner>
            ) : (
              <Empty icon="clock" title={t("No version was found", "未找到任何版本")}>
                {end === "compacted" &&
                  t(
                    "If the key existed before the compaction, etcdctl undo can read it from a backup or a snapshot.",
                    "如果该键在压缩之前存在，可以用 etcdctl undo 从备份或快照中恢复。",
                  )}
                <a href={href("keys", { prefix: formatKey(name), tab: "deleted" })}>
                  {t("Look for deleted keys with this prefix", "查找以此为前缀的已删除的键")}
                </a>
                <a href={href("keys", { search: formatKey(name) })}>
                  {t("Search all keys for this text", "在所有键中搜索此文本")}
                </a>
              </Empty>
            )
          }
        </Await>
      </div>
    </div>
  );
}
