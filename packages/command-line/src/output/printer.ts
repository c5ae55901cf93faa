/**
 * Prints a result in the form that `--write-out` requests. As in upstream etcd, an unsuitable form
 * is rejected only after the work is done.
 */

import { CommandError, EXIT_BAD_FEATURE } from "../command/command.ts";
import { outputWidth, tableText } from "./table.ts";

/** One value of a result, with its name in each form. */
export interface Column {
  readonly header: string;
  /** The text in simple lines and tables. */
  readonly cell: string;
  readonly field: string;
  /** The name in the forms `fields` and `json`. */
  readonly jsonName: string;
  readonly value: string | number;
}

export type WriteOut = "simple" | "fields" | "json" | "table" | "protobuf";

export function writeOutOf(requested: string): WriteOut {
  switch (requested) {
    case "simple":
    case "fields":
    case "json":
    case "table":
    case "protobuf":
      return requested;
    default:
      throw new CommandError(EXIT_BAD_FEATURE, "unsupported output format");
  }
}

export function resultText(form: WriteOut, columns: readonly Column[]): string {
  switch (form) {
    case "simple":
      return `${columns.map(({ cell }) => cell).join(", ")}\n`;
    case "fields":
      return columns.map(({ field, value }) => `"${field}" : ${value}\n`).join("");
    case "json":
      return `${JSON.stringify(Object.fromEntries(columns.map(({ jsonName, value }) => [jsonName, value])))}\n`;
    case "table":
      return tableText(
        columns.map(({ header }) => header),
        [columns.map(({ cell }) => cell)],
        outputWidth(),
      );
    case "protobuf":
      throw new CommandError(EXIT_BAD_FEATURE, "protobuf not supported as output format");
  }
}
