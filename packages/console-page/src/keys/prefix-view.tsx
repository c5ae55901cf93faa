/** A prefix: its actions, and the tabs for its keys, its changes and its deleted keys. */

import { ChangeFeed } from "../changes/change-feed.tsx";
import { editableSpans, identity } from "../session.ts";
import { openDialog } from "../ui/dialog.tsx";
import { Button, Path } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { href, pastRevision, route } from "../ui/route.ts";
import { CopyActions, ImportDialog } from "./bulk-dialogs.tsx";
import { DeletedKeys } from "./deleted-keys.tsx";
import { contains, formatKey, intersect, type Key, prefixSpan } from "./key.ts";
import { CreateDialog, DeleteDialog, ExportDialog } from "./key-dialogs.tsx";
import { KeyList } from "./key-list.tsx";
import { PastButton, RevisionBar } from "./revision-bar.tsx";
import { Search } from "./search.tsx";
import { restoreOf } from "./undo-dialog.tsx";

export function PrefixView({ prefix }: { prefix: Key }) {
  const revision = pastRevision();
  const { tab: wanted } = route.value.parameters;
  const tab = wanted === "changes" || wanted === "deleted" ? wanted : "";
  const tabs = { "": t("Keys", "键"), changes: t("Changes", "变更"), deleted: t("Deleted", "已删除") };
  const { readable } = identity.value!;
  const editable = editableSpans();
  const span = prefixSpan(prefix);
  const mayWrite = intersect(editable, span).length > 0;
  const list = (
    <Search prefix={prefix} revision={revision}>
      <KeyList prefix={prefix} revision={revision} />
    </Search>
  );
  return (
    <div class="page">
      <header class="row">
        {prefix === "" ? <h1>{t("All keys", "所有键")}</h1> : <Path path={prefix} />}
        <div class="row">
          <Button
            icon="download"
            onClick={() => openDialog(<ExportDialog span={span} revision={revision} />)}
          >
            {t("Export", "导出")}
          </Button>
          {revision > 0 ? (
            <Button icon="clock" disabled={!mayWrite} onClick={() => openDialog(restoreOf([span], revision))}>
              {t("Restore deleted keys", "恢复已删除的键")}
            </Button>
          ) : (
            <>
              <Button
                icon="upload"
                disabled={editable.length === 0}
                onClick={() => openDialog(<ImportDialog />)}
              >
                {t("Import", "导入")}
              </Button>
              {prefix !== "" && <CopyActions path={prefix} isPrefix />}
              <Button
                icon="trash"
                disabled={!mayWrite}
                onClick={() => openDialog(<DeleteDialog span={span} />)}
              >
                {t("Delete", "删除")}
              </Button>
              <Button
                icon="plus"
                class="primary"
                disabled={!mayWrite}
                onClick={() => openDialog(<CreateDialog name={prefix} />)}
              >
                {t("New key", "新建键")}
              </Button>
            </>
          )}
        </div>
      </header>
      {revision > 0 ? (
        <RevisionBar revision={revision}>{list}</RevisionBar>
      ) : (
        <>
          <div class="row subviews">
            <nav class="tabs" aria-label={t("Keys or changes", "键或变更")}>
              {Object.entries(tabs).map(([name, title]) => (
                <a
                  key={name}
                  href={href("keys", { prefix: formatKey(prefix), tab: name })}
                  aria-current={name === tab}
                >
                  {title}
                </a>
              ))}
            </nav>
            <PastButton />
          </div>
          {/[^/]$/.test(prefix) && contains(readable, prefix) && (
            <a href={href("keys", { key: formatKey(prefix), tab: "history" })}>
              {t("History of the key with exactly this name", "查看与此同名的键的历史")}
            </a>
          )}
          {tab === "changes" ? (
            <ChangeFeed prefix={prefix} />
          ) : tab === "deleted" ? (
            <DeletedKeys prefix={prefix} />
          ) : (
            list
          )}
        </>
      )}
    </div>
  );
}
