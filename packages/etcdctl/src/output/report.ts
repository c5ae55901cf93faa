/** Layout for the reports of `doctor` and `top`, which show text that other parties control. */

import { CommandError, EXIT_BAD_FEATURE } from "@etcd-ts/command-line";
import type { Format } from "./printable.ts";

/** Rejects a format before a measurement begins. `table` is the same as `simple`. */
export function isJsonReport(format: Format): boolean {
  if (format === "fields" || format === "protobuf")
    throw new CommandError(EXIT_BAD_FEATURE, `${format} not supported as output format`);
  return format === "json";
}

/** Aligns columns. Those whose header ends with `>` are aligned to the right. */
export function columns(headers: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const lines = [headers.map((header) => header.replace(/>$/, "")), ...rows];
  const widths = headers.map((_, i) => Math.max(...lines.map((cells) => cells[i]!.length)));
  const pad = (cell: string, i: number) =>
    cell[headers[i]!.endsWith(">") ? "padStart" : "padEnd"](widths[i]!);
  return lines.map((cells) => cells.map(pad).join("  ").trimEnd());
}

/** Replaces control characters, so that a name cannot command the terminal or forge a line. */
export function plainText(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, "\ufffd");
}

export function reportText(lines: readonly string[]): string {
  return lines.map((line) => `${plainText(line)}\n`).join("");
}
