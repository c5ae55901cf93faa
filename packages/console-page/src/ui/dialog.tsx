/** Forms that run an action, the modal dialog that confirms one, and the message after it. */

import { signal } from "@preact/signals";
import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { generation, isReadOnly, noteFailure } from "../session.ts";
import { awaited, Button, Failure, type IconName, type Parent, Spinner } from "./elements.tsx";
import { t } from "./locale.ts";

export type Fields = Readonly<Record<string, string>>;

interface DialogProps extends Parent {
  readonly title: string;
  /** The label of the confirming button. */
  readonly verb: string;
  readonly isDangerous?: boolean;
  readonly isDisabled?: boolean;
  /** Resolves with a text or a {@link Message} for the user, or with anything else for the default. */
  run(fields: Fields, signal: AbortSignal, report: (progress: string) => void): Promise<unknown>;
}

/** Reports an action. `undo` is the dialog that reverts it. */
export class Message {
  readonly text: string;
  readonly undo: VNode | undefined;

  constructor(text: string, undo?: VNode) {
    this.text = text;
    this.undo = undo;
  }
}

const MESSAGE_MS = 6000;
const UNDO_MESSAGE_MS = 60_000;

const dialog = signal<VNode | undefined>(undefined);
const message = signal<Message | undefined>(undefined);
let messageTimer = 0;

export function openDialog(content: VNode | undefined): void {
  dialog.value = content;
}

/** Reports a completed action, and reloads the views. */
export function announce(text: string, undo?: VNode): void {
  generation.value++;
  message.value = new Message(text, undo);
  clearTimeout(messageTimer);
  messageTimer = window.setTimeout(
    () => {
      message.value = undefined;
    },
    undo ? UNDO_MESSAGE_MS : MESSAGE_MS,
  );
}

export const Overlays = () => (
  <>
    {dialog.value}
    <div class="toast" role="status">
      {message.value && (
        <span>
          {message.value.text}
          {message.value.undo && (
            <>
              <Button onClick={() => openDialog(message.value?.undo)}>{t("Undo", "撤销")}</Button>
              <Button
                class="quiet"
                icon="close"
                aria-label={t("Dismiss", "关闭提示")}
                onClick={() => {
                  message.value = undefined;
                }}
              />
            </>
          )}
        </span>
      )}
    </div>
  </>
);

export function useSubmit(run: (fields: Fields) => unknown) {
  const [status, setStatus] = useState<{ isBusy?: boolean; error?: unknown }>({});
  async function onSubmit(event: Event) {
    event.preventDefault();
    if (status.isBusy) return;
    setStatus({ isBusy: true });
    try {
      await run(Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement)) as Fields);
      setStatus({});
    } catch (error) {
      noteFailure(error);
      setStatus({ error });
    }
  }
  return { ...status, onSubmit };
}

export function Dialog({ title, verb, isDangerous, isDisabled, run, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const controller = useMemo(() => new AbortController(), []);
  const [progress, setProgress] = useState<string>();
  useLayoutEffect(() => {
    element.current!.showModal();
    return () => controller.abort();
  }, []);
  const close = () => {
    if (controller.signal.aborted) return;
    element.current!.close(); // restores the focus
    openDialog(undefined);
  };
  const { isBusy, error, onSubmit } = useSubmit(async (fields) => {
    const result = await run(fields, controller.signal, setProgress);
    close();
    if (result instanceof Message) announce(result.text, result.undo);
    else announce(typeof result === "string" ? result : t("Done", "已完成"));
  });
  return (
    <dialog ref={element} aria-label={title} onCancel={close} onClose={close}>
      <form class="stack" onSubmit={onSubmit}>
        <h2>{title}</h2>
        {children}
        <Failure error={error} />
        <footer class="row">
          {isBusy && <Spinner>{progress ?? awaited() ?? t("Working…", "执行中…")}</Spinner>}
          <Button onClick={close}>{isBusy && !progress ? t("Close", "关闭") : t("Cancel", "取消")}</Button>
          <Button
            type="submit"
            class={isDangerous ? "primary danger" : "primary"}
            disabled={isBusy || isDisabled}
          >
            {verb}
          </Button>
        </footer>
      </form>
    </dialog>
  );
}

/**
 * A button that opens a {@link Dialog}, for an action that the read-only mode rejects. With
 * `isCompact`, it shows only its icon.
 */
export function Action({
  icon,
  isCompact,
  ...props
}: DialogProps & { icon?: IconName; isCompact?: boolean }) {
  return (
    <Button
      {...(icon && { icon })}
      {...(isCompact && { class: "quiet", "aria-label": props.title, title: props.title })}
      disabled={isReadOnly.value}
      onClick={() => openDialog(<Dialog {...props} />)}
    >
      {!isCompact && props.verb}
    </Button>
  );
}
