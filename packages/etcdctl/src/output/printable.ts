/**
 * The output of a command in each format of `--write-out` that it supports. If the command does not
 * support the requested format, this is only reported after the request was executed, like
 * upstream.
 */

import { CommandError, EXIT_BAD_FEATURE, outputWidth, tableText } from "@etcd-ts/command-line";
import type { Codec, ResponseHeader } from "@etcd-ts/proto";
import { headerFields } from "./fields.ts";
import { messageJson } from "./go-json.ts";
import { type Text, textBytes } from "./text.ts";

export const FORMATS = ["simple", "fields", "json", "protobuf", "table"] as const;
export type Format = (typeof FORMATS)[number];

export interface Table {
  readonly headers: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export interface Printable {
  simple(): Text;
  fields?(): string;
  json(): string;
  protobuf?(): Uint8Array;
  table?(): Table;
}

export function render(printable: Printable, format: Format): Uint8Array {
  switch (format) {
    case "simple":
      return textBytes(printable.simple());
    case "json":
      return Buffer.from(`${printable.json()}\n`);
    case "fields":
      if (printable.fields !== undefined) return Buffer.from(printable.fields());
      break;
    case "protobuf":
      if (printable.protobuf !== undefined) return printable.protobuf();
      break;
    case "table":
      if (printable.table === undefined) break;
      return Buffer.from(tableText(printable.table().headers, printable.table().rows, outputWidth()));
  }
  throw new CommandError(EXIT_BAD_FEATURE, `${format} not supported as output format`);
}

/** The forms that all messages have. */
export function messageFormats<T>(
  codec: Codec<T>,
  message: T,
): Required<Pick<Printable, "json" | "protobuf">> {
  return {
    json: () => messageJson(codec.typeName, message).text,
    protobuf: () => codec.encode(message),
  };
}

/** A response that only confirms the success. */
export function headerOutput<T extends { readonly header: ResponseHeader | undefined }>(
  codec: Codec<T>,
  message: T,
  hex: boolean,
  line: string,
): Printable {
  return {
    simple: () => [line],
    fields: () => headerFields(message.header, hex),
    ...messageFormats(codec, message),
  };
}

/** The simple lines have the same cells as the table. */
export function cellLines(table: Table): Text {
  return table.rows.map((cells) => `${cells.join(", ")}\n`);
}
