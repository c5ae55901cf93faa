/** The current view, in the fragment of the URL: `#keys?key=/a/b&tab=history`. */

import { signal } from "@preact/signals";
import { t } from "./locale.ts";

export type Parameters = Readonly<Record<string, string | undefined>>;

export const route = signal(parse());
/** Set while leaving the view would discard an edit. */
export const hasUnsavedEdit = signal(false);

export function href(view: string, parameters: Parameters = {}): string {
  const given = Object.entries(parameters).filter((entry): entry is [string, string] => Boolean(entry[1]));
  const query = String(new URLSearchParams(given)).replaceAll("%2F", "/");
  return `#${view}${query && "?"}${query}`;
}

/** The current view with some other parameters. */
export const hrefWith = (changes: Parameters) =>
  href(route.value.view, { ...route.value.parameters, ...changes });

/** The revision at which a prefix is shown, or 0 for the present. */
export function pastRevision(): number {
  const { key, revision = "" } = route.value.parameters;
  return !key && /^\d{1,15}$/.test(revision) ? Number(revision) : 0;
}

export function navigate(target: string): void {
  location.hash = target;
}

function parse(): { view: string; parameters: Parameters } {
  const [, view = "keys", query] = /^#(\w+)(?:\?(.*))?$/.exec(location.hash) ?? [];
  return { view, parameters: Object.fromEntries(new URLSearchParams(query)) };
}

addEventListener("hashchange", ({ oldURL }) => {
  if (location.hash.startsWith("#token=")) location.reload();
  else if (!hasUnsavedEdit.value || confirm(t("Discard your changes?", "放弃未保存的修改？")))
    route.value = parse();
  else history.replaceState(null, "", oldURL);
});
addEventListener("beforeunload", (event) => hasUnsavedEdit.value && event.preventDefault());
