/** Marks a view as that of a past revision, and moves it through the history. */

import { useLayoutEffect, useRef } from "preact/hooks";
import { identity, keyReader, reasonOf } from "../session.ts";
import { useSubmit } from "../ui/dialog.tsx";
import { Await, Button, Empty, Failure, Icon, type Parent } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { hrefWith, navigate } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";

export interface Revisions {
  /** The revision of the last compaction, or 1. */
  readonly oldest: number;
  readonly current: number;
}

const go = (revision: number) => navigate(hrefWith({ revision: String(revision), tab: "" }));

export function PastButton() {
  const { error, onSubmit } = useSubmit(async () => {
    const { oldest, current } = await readRevisions();
    go(Math.max(oldest, current - 1));
  });
  return (
    <form class="row" onSubmit={onSubmit}>
      <Failure error={error} />
      <Button type="submit" class="quiet" icon="clock" disabled={identity.value!.readable.length === 0}>
        {t("Go back in time", "回到过去")}
      </Button>
    </form>
  );
}

/** Shows its children if the revision can be read. */
export function RevisionBar({ revision, children }: Parent & { revision: number }) {
  const loaded = useLoad<Revisions>((signal, _, previous) => readRevisions(signal, previous?.oldest), [], {
    refreshMs: 3000,
    reloadOn: revision,
  });
  const { oldest = revision, current = revision } = loaded.data ?? {};
  // The values are set through refs. As properties, each refresh would reset them while the user
  // types or drags.
  const [field, slider] = [useRef<HTMLInputElement>(null), useRef<HTMLInputElement>(null)];
  useLayoutEffect(() => {
    field.current!.value = slider.current!.value = String(revision);
  }, [revision, oldest, loaded.data === undefined]);
  const onChange = ({ currentTarget: { valueAsNumber } }: { currentTarget: HTMLInputElement }) =>
    valueAsNumber >= 1 && go(Math.floor(valueAsNumber));
  return (
    <>
      <section class="past" aria-label={t("Past revision", "历史修订版本")}>
        <div class="row">
          <Icon name="clock" />
          <strong class="grow" role="status">
            {t(`As it was at revision ${revision}. Read-only.`, `修订版本 ${revision} 时的状态，只读。`)}
          </strong>
          <Button class="primary" onClick={() => navigate(hrefWith({ revision: "" }))}>
            {t("Return to the present", "回到现在")}
          </Button>
        </div>
        <div class="row">
          <Button disabled={revision <= oldest} onClick={() => go(Math.min(current, revision - 1))}>
            {t("Earlier", "更早")}
          </Button>
          <input
            ref={field}
            type="number"
            aria-label={t("Revision", "修订版本")}
            min={1}
            onChange={onChange}
          />
          <Button disabled={revision >= current} onClick={() => go(Math.max(oldest, revision + 1))}>
            {t("Later", "更晚")}
          </Button>
          <input
            ref={slider}
            class="grow"
            type="range"
            aria-label={t("Position in the history", "在历史中的位置")}
            min={oldest}
            max={current}
            onInput={({ currentTarget }) => Object.assign(field.current!, { value: currentTarget.value })}
            onChange={onChange}
          />
        </div>
        {loaded.data && (
          <small>
            {t(
              `The history has revisions ${oldest} to ${current}.`,
              `历史中有修订版本 ${oldest} 至 ${current}。`,
            )}
            {oldest > 1 && t(" Compaction has discarded the older ones.", "更早的已被压缩丢弃。")}
          </small>
        )}
      </section>
      <Await value={loaded}>
        {() =>
          revision < oldest ? (
            <Empty icon="clock" title={t("This revision has been compacted", "此修订版本已被压缩")}>
              {t(
                "Compaction discards old revisions to free space. Only a backup can still have them.",
                "压缩会丢弃旧的修订版本以释放空间，只有备份中可能还保留着它们。",
              )}
              <Button onClick={() => go(oldest)}>
                {t("Show the oldest revision", "查看最早的修订版本")}
              </Button>
            </Empty>
          ) : revision > current ? (
            <Empty icon="clock" title={t("This revision does not exist yet", "此修订版本尚不存在")} />
          ) : (
            children
          )
        }
      </Await>
    </>
  );
}

/** No call returns the compacted revision, so this searches for it, from `oldest` on. */
export async function readRevisions(signal?: AbortSignal, oldest = 1): Promise<Revisions> {
  const reader = keyReader(signal);
  const key = identity.value!.readable[0]?.[0];
  if (key === undefined) return { oldest: 1, current: 1 };
  const isKept = (revision: number) =>
    reader.has(key, revision).then(
      () => true,
      (error) => (reasonOf(error) === "compacted" ? false : Promise.reject(error)),
    );
  await isKept(0);
  const current = reader.revision;
  if (oldest > current) oldest = 1; // after a restore
  for (let high = current, probe = oldest; oldest < high; probe = Math.floor((oldest + high) / 2))
    if (await isKept(probe)) high = probe;
    else oldest = probe + 1;
  return { oldest, current };
}
