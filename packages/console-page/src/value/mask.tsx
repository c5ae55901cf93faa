/** Keeps a Kubernetes Secret off the screen until the user asks for it. */

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Key } from "../keys/key.ts";
import { Button, Empty } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { isSecret } from "./secret.ts";

/** What to render in place of these versions. Undefined if they may be shown. */
export type Mask = (...versions: readonly ({ value: Uint8Array } | undefined)[]) => VNode | undefined;

/** The user's request lasts as long as the calling component. */
export function useMask(key: Key): Mask {
  const [isShown, setShown] = useState(false);
  return (...versions) =>
    isShown || !versions.some((version) => version && isSecret(key, version.value)) ? undefined : (
      <Empty icon="lock" title={t("This is a Kubernetes Secret", "这是一个 Kubernetes Secret")}>
        <Button onClick={() => setShown(true)}>{t("Show the value", "显示值")}</Button>
      </Empty>
    );
}
