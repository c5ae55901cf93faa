/** Importing, copying, renaming, and deleting a selection. Each writes only what its preview shows. */

import { keyString, strictUtf8String } from "@etcd-ts/base";
import { useMemo, useState } from "preact/hooks";
import { editableSpans, etcd, generation, keyReader, pause } from "../session.ts";
import { announce, Dialog, Message, openDialog } from "../ui/dialog.tsx";
import { Await, Button, Field, KeyGroup, keyHref, Notice, prefixHref } from "../ui/elements.tsx";
import { keyCount, number, size, t } from "../ui/locale.ts";
import { navigate } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import {
  BULK_MAX,
  type Entry,
  type Expected,
  fitsDefaults,
  type Outcome,
  planWrites,
  type Step,
  type WritePlan,
  writeSteps,
} from "./bulk-write.ts";
import { decodeLine } from "./export-format.ts";
import {
  contains,
  formatKey,
  intersect,
  type Key,
  keySpan,
  parseKey,
  prefixSpan,
  sharedPrefix,
  shortKey,
} from "./key.ts";
import { LockNotice } from "./lock-notice.tsx";
import { undoOf } from "./undo-dialog.tsx";

interface Source {
  readonly path: Key;
  readonly isPrefix?: boolean;
}

const TYPING_MS = 200;

/** The buttons that copy and rename a key or a prefix. */
export function CopyActions(source: Source) {
  const editable = editableSpans();
  const open = (isMoved: boolean) => () => openDialog(<CopyDialog {...source} isMoved={isMoved} />);
  return (
    <>
      <Button icon="copy" disabled={editable.length === 0} onClick={open(false)}>
        {t("Copy to…", "复制到…")}
      </Button>
      <Button icon="rename" disabled={intersect(editable, spanOf(source)).length === 0} onClick={open(true)}>
        {t("Rename", "重命名")}
      </Button>
    </>
  );
}

function CopyDialog({ path, isPrefix = false, isMoved }: Source & { isMoved: boolean }) {
  const span = spanOf({ path, isPrefix });
  const [target, setTarget] = useState(path);
  const [overwritten, setOverwritten] = useState<WritePlan>();
  const overlaps = isPrefix ? target.startsWith(path) || path.startsWith(target) : target === path;
  const isValid = target !== "" && !overlaps;
  const originals = useLoad((signal) => readOriginals({ path, isPrefix }, signal), []);
  const planned = useLoad(
    async (signal) => {
      if (!isValid || !originals.data) return undefined;
      await pause(TYPING_MS);
      const entries = originals.data.map(({ key, modRevision, value, lease }) => ({
        key: target + key.slice(path.length),
        value,
        lease,
        source: { key, modRevision, isMoved },
      }));
      return await planWrites(keyReader(signal), editableSpans(), entries);
    },
    [originals.data, target],
  );
  const plan = planned.data;
  const steps = plan ? [...plan.created, ...plan.changed, ...(isMoved ? plan.unchanged : [])] : [];
  const editable = editableSpans();
  const isDenied =
    Boolean(plan?.denied.length) || (isMoved && originals.data?.some(({ key }) => !contains(editable, key)));
  const { write, notice } = useWrite(isMoved ? t("Renamed", "已重命名") : t("Copied", "已复制"), false);
  async function run(_: unknown, signal: AbortSignal, report: (progress: string) => void) {
    const { text, undo } = await write(steps, signal, report);
    if (signal.aborted) return new Message(text, undo);
    const left = isMoved
      ? await keyReader()
          .count(span)
          .catch(() => 0)
      : 0;
    navigate(isPrefix ? prefixHref(target) : keyHref(target));
    const rest = t(
      `. Created under the old name meanwhile: ${keyCount(left)}`,
      `。其间在原名称下新建了 ${keyCount(left)}`,
    );
    return new Message(left > 0 ? text + rest : text, undo);
  }
  const verb = isMoved ? t("Rename", "重命名") : t("Copy", "复制");
  return (
    <Dialog
      title={isPrefix ? t(`${verb} prefix`, `${verb}前缀`) : t(`${verb} key`, `${verb}键`)}
      verb={verb}
      isDisabled={steps.length === 0 || isDenied || (plan!.changed.length > 0 && overwritten !== plan)}
      run={run}
    >
      <Field
        label={t("New name", "新名称")}
        class="mono"
        defaultValue={formatKey(path)}
        onInput={(event) => setTarget(parseKey(event.currentTarget.value))}
      />
      {overlaps && target !== path && target !== "" && (
        <Notice>{t("One of the two prefixes contains the other.", "两个前缀不能互相包含。")}</Notice>
      )}
      {isPrefix && isValid && <MissingSlash from={path} to={target} />}
      {isValid && originals.data && originals.error === undefined ? (
        <Await value={planned}>{(plan) => <PlanGroups plan={plan!} />}</Await>
      ) : (
        <Await value={originals}>{(keys) => <KeyGroup keys={keys} />}</Await>
      )}
      <LockNotice keys={originals.data ?? []} />
      {isDenied && <Notice>{t("You may not write all of these keys.", "你无权写入其中的部分键。")}</Notice>}
      {plan && plan.changed.length > 0 && (
        <label class="row">
          <input
            type="checkbox"
            checked={overwritten === plan}
            onChange={(event) => setOverwritten(event.currentTarget.checked ? plan : undefined)}
          />
          {t(`Overwrite ${keyCount(plan.changed.length)}`, `覆盖 ${keyCount(plan.changed.length)}`)}
        </label>
      )}
      <p>
        {fitsDefaults(steps)
          ? t(
              "With the server's default limits, this is one transaction. It fails if a key changes after this preview.",
              "在服务器的默认限制下，此操作是一个事务。如果有键在此预览之后被修改，操作会失败。",
            )
          : t(
              "This can take several transactions, so clients may see it half done. It stops at a key that changes after this preview. No key is lost, and you can continue.",
              "此操作可能需要多个事务，客户端可能看到中间状态。遇到预览之后被修改的键时会停止，不会丢失任何键，之后可以继续。",
            )}{" "}
        {t("Leases are kept; the history stays with the old name.", "租约会保留，历史仍留在原名称下。")}
      </p>
      {notice}
    </Dialog>
  );
}

export function ImportDialog() {
  const [file, setFile] = useState<File>();
  const entries = useLoad(async () => file && (await readExport(file)), [file]);
  const shared = useMemo(() => sharedPrefix(entries.data?.map(({ key }) => key) ?? []), [entries.data]);
  const [typed, setTyped] = useState<string>();
  const target = typed === undefined ? shared : parseKey(typed);
  const planned = useLoad(
    async (signal) => {
      if (!entries.data) return undefined;
      await pause(TYPING_MS);
      const moved = entries.data.map((entry) => ({ ...entry, key: target + entry.key.slice(shared.length) }));
      return await planWrites(keyReader(signal), editableSpans(), moved);
    },
    [entries.data, target],
  );
  const steps = planned.data ? [...planned.data.created, ...planned.data.changed] : [];
  const { write, notice } = useWrite(t("Imported", "已导入"), true);
  return (
    <Dialog
      title={t("Import keys", "导入键")}
      verb={t("Import", "导入")}
      isDisabled={steps.length === 0}
      run={(_, signal, report) => write(steps, signal, report)}
    >
      <Field
        label={t("File exported by the console", "控制台导出的文件")}
        type="file"
        onChange={(event) => {
          setFile(event.currentTarget.files?.[0]);
          setTyped(undefined);
        }}
      />
      {file && (
        <Await value={entries}>
          {() => (
            <>
              <Field
                label={t("Import into the prefix", "导入到前缀")}
                class="mono"
                value={typed ?? formatKey(shared)}
                onInput={(event) => setTyped(event.currentTarget.value)}
              />
              <MissingSlash from={shared} to={target} />
              <Await value={planned}>{(plan) => <PlanGroups plan={plan!} />}</Await>
            </>
          )}
        </Await>
      )}
      <p>
        {t(
          "Existing keys keep their leases. A key that changes after this preview is skipped. A large file takes several transactions.",
          "已有的键保留其租约。在此预览之后被修改的键会被跳过。较大的文件需要多个事务。",
        )}
      </p>
      {notice}
    </Dialog>
  );
}

export function DeleteSelectedDialog({ keys, onDone }: { keys: readonly Expected[]; onDone(): void }) {
  const [rest, setRest] = useState(keys);
  const { write, notice } = useWrite(t("Deleted", "已删除"), false, ({ stop }) => {
    setRest(rest.filter(({ key }) => stop && key >= stop.at));
    if (!stop) onDone();
  });
  return (
    <Dialog
      title={t("Delete keys", "删除键")}
      verb={t("Delete", "删除")}
      isDangerous
      run={(_, signal, report) => write(rest, signal, report)}
    >
      <KeyGroup keys={rest} />
      <p>
        {t(
          "Only the versions that the list has shown are deleted. They remain in the history until it is compacted.",
          "只会删除列表中显示的版本。它们保留在历史中，直到被压缩。",
        )}
      </p>
      {notice}
    </Dialog>
  );
}

const spanOf = ({ path, isPrefix }: Source) => (isPrefix ? prefixSpan : keySpan)(path);

const MissingSlash = ({ from, to }: { from: Key; to: Key }) =>
  from.endsWith("/") &&
  /[^/]$/.test(to) && (
    <Notice>
      {t(
        "Without a final slash, the prefix runs into the names.",
        "前缀末尾没有斜杠，会和后面的名称连在一起。",
      )}
    </Notice>
  );

const PlanGroups = ({ plan }: { plan: WritePlan }) =>
  (
    [
      [plan.created, t("New", "新建")],
      [plan.changed, t("Changed", "修改")],
      [plan.unchanged, t("Unchanged", "不变")],
      [plan.leased, t("Skip, had a lease", "跳过（原本带有租约）")],
      [plan.denied, t("Not permitted", "无权写入")],
    ] as const
  ).map(([keys, title]) => keys.length > 0 && <KeyGroup key={title} title={title} keys={keys} shown={3} />);

/** After an interruption, the dialog stays open with an account of it, and its preview reloads. */
function useWrite(done: string, skips: boolean, onOutcome?: (outcome: Outcome) => void) {
  const [account, setAccount] = useState<string>();
  async function write(steps: readonly Step[], signal: AbortSignal, report: (progress: string) => void) {
    setAccount(undefined);
    const onProgress = (count: number) => report(`${number(count)} / ${number(steps.length)}`);
    const outcome = await writeSteps(etcd.raw.kv, steps, { skips, signal, onProgress });
    const { writes, stop } = outcome;
    const undo = undoOf(
      ...writes.map(({ revision, keys }) => ({ spans: keys.map(keySpan), revisions: [revision] })),
    );
    const text = describe(done, steps.length, outcome);
    onOutcome?.(outcome);
    if (stop === undefined || signal.aborted) return new Message(text, undo);
    if (outcome.done + stop.unknownSteps > 0) setAccount(text);
    if (outcome.done > 0) announce(text, undo);
    else generation.value++;
    if (stop.cause instanceof Error) throw stop.cause;
    throw new Error(
      outcome.done > 0
        ? t("Stopped, because a key has changed since you saw it.", "已停止：有键在你查看之后被修改。")
        : t(
            "Nothing was written, because a key has changed since you saw it.",
            "未写入任何内容：有键在你查看之后被修改。",
          ),
    );
  }
  return { write, notice: account && <Notice>{account}</Notice> };
}

function describe(verb: string, total: number, { done, writes, conflicts, tooLarge, stop }: Outcome) {
  const names = (keys: readonly Key[]) =>
    `${keyCount(keys.length)} (${keys.slice(0, 3).map(shortKey).join(", ")}${keys.length > 3 ? ", …" : ""})`;
  const amount =
    done === total
      ? keyCount(done)
      : t(`${number(done)} of ${keyCount(total)}`, `${keyCount(total)}中的 ${number(done)} 个`);
  const txns = number(writes.length);
  return [
    `${verb} ${amount}${writes.length > 1 ? t(` in ${txns} transactions`, `，共 ${txns} 个事务`) : ""}`,
    conflicts.length > 0 &&
      t(
        `Skipped, changed after the preview: ${names(conflicts)}`,
        `预览后被修改，已跳过：${names(conflicts)}`,
      ),
    tooLarge.length > 0 &&
      t(
        `Skipped, too large for the server: ${names(tooLarge)}`,
        `超出服务器的大小限制，已跳过：${names(tooLarge)}`,
      ),
    stop && t(`Stopped before ${shortKey(stop.at)}`, `在 ${shortKey(stop.at)} 之前停止`),
    stop?.unknownSteps &&
      t(
        `The outcome for the next ${keyCount(stop.unknownSteps)} is unknown`,
        `接下来的 ${keyCount(stop.unknownSteps)}结果未知`,
      ),
  ]
    .filter(Boolean)
    .join(t(". ", "。"));
}

async function readOriginals(source: Source, signal: AbortSignal) {
  const reader = keyReader(signal);
  const originals: (Expected & { value: Uint8Array; lease: bigint })[] = [];
  const count = await reader.count(spanOf(source));
  let bytes = 0;
  mustFit(count, bytes);
  for await (const pairs of reader.scan(spanOf(source))) {
    for (const { key, modRevision, value, lease } of pairs) {
      originals.push({ key: keyString(key), modRevision, value, lease });
      bytes += key.length + value.length;
    }
    mustFit(count, bytes);
  }
  return originals;
}

/** Of two lines for one key, the later one counts. */
async function readExport(file: File): Promise<Entry[]> {
  mustFit(0, file.size);
  const text = strictUtf8String(new Uint8Array(await file.arrayBuffer()));
  const lines = (text ?? "?").trimEnd().split("\n", BULK_MAX.keys + 1);
  mustFit(lines.length, 0);
  return lines.map((line, i) => {
    const entry = decodeLine(line.trim());
    if (entry) return entry;
    throw new Error(
      t(
        `Line ${i + 1} is not like {"key":"a","value":"b"} in UTF-8.`,
        `第 ${i + 1} 行不是 UTF-8 编码的 {"key":"a","value":"b"} 格式。`,
      ),
    );
  });
}

function mustFit(keys: number, bytes: number): void {
  if (keys <= BULK_MAX.keys && bytes <= BULK_MAX.bytes) return;
  const [count, total] = [keyCount(BULK_MAX.keys), size(BULK_MAX.bytes)];
  throw new Error(
    t(
      `The console writes at most ${count} and ${total} at a time. Do this in parts.`,
      `控制台一次最多写入 ${count}、${total}。请分批进行。`,
    ),
  );
}
