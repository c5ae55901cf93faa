/** The language, and formats that depend on it. Each text is written beside its translation. */

import { signal } from "@preact/signals";

export const language = signal<"en" | "zh">(
  (localStorage.language ?? navigator.language).startsWith("zh") ? "zh" : "en",
);

export const t = (english: string, chinese: string) => (language.value === "zh" ? chinese : english);

export const number = new Intl.NumberFormat("en").format;
export const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 }).format;
export const keyCount = (n: number) => t(n === 1 ? "1 key" : `${number(n)} keys`, `${number(n)} 个键`);
export const revisionName = (revision: number) => t(`Revision ${revision}`, `修订版本 ${revision}`);

export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${rounded(bytes / 1000 ** power)} ${["B", "kB", "MB", "GB", "TB"][power]}`;
}

export const timeOfDay = (ms: number) => new Date(ms).toTimeString().slice(0, 8);

/** A duration in its largest unit. */
export function age(seconds: number): string {
  const units = [
    [172_800, 86_400, t("days", "天")],
    [7200, 3600, t("h", "小时")],
    [120, 60, t("min", "分钟")],
  ] as const;
  const [, length = 1, unit = t("s", "秒")] = units.find(([from]) => seconds >= from) ?? [];
  return `${Math.round(Math.max(0, seconds) / length)} ${unit}`;
}

/** `M:SS` or `H:MM:SS`. */
export function clock(seconds: number): string {
  const parts = [seconds / 3600, (seconds / 60) % 60, seconds % 60].slice(seconds < 3600 ? 1 : 0);
  return parts.map((part, i) => String(Math.floor(part)).padStart(i === 0 ? 1 : 2, "0")).join(":");
}
