/** A value, or two values side by side with their differences. */

import { useLayoutEffect, useRef } from "preact/hooks";
import { Await } from "../ui/elements.tsx";
import { useLoad } from "../ui/use-load.ts";
import type { mount, Pane } from "./code-mirror.ts";
import type { Format } from "./formats.ts";

export function Editor({ format, panes }: { format: Format; panes: readonly Pane[] }) {
  const library = useLoad(async () => (await import("./code-mirror.ts")).mount, []);
  const element = useRef<HTMLDivElement>(null);
  const editor = useRef<ReturnType<typeof mount> | undefined>(undefined);
  useLayoutEffect(() => {
    editor.current = library.data?.(element.current!, format, panes);
    return editor.current?.destroy;
  }, [library.data, format, panes.map(({ label }) => label).join()]);
  useLayoutEffect(() => editor.current?.update(panes));
  return (
    <div class="editor">
      {panes.length > 1 && (
        <div class="captions">
          {panes.map(({ label }) => (
            <span key={label}>{label}</span>
          ))}
        </div>
      )}
      <Await value={library}>{() => null}</Await>
      <div class="panes" ref={element} />
    </div>
  );
}
