/** Writes docs/reference/errors.md from the table, for `npm run docs` and before `npm pack`. */

import { readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { assert, type Code, codeName } from "@etcd-ts/base";
import { ERRORS, type ErrorRow } from "./error-table.ts";

const ERRORS_DOCUMENT = new URL("../../../../docs/reference/errors.md", import.meta.url);
const TABLE_SOURCE = new URL("../../src/errors/error-table.ts", import.meta.url);
const DOCUMENTED_ROW = /\/\*\*((?:(?!\*\/).)*)\*\/\s*(\w+): row\(\{(?:\s*\/\/ (Err\w+))?/gs;

interface Comments {
  readonly when: string;
  readonly constant: string | undefined;
}

/** Returns the comments of the table's rows, by the name of the row. */
export function rowComments(): ReadonlyMap<string, Comments> {
  const matches = [...readFileSync(TABLE_SOURCE, "utf8").matchAll(DOCUMENTED_ROW)];
  return new Map(
    matches.map(([, text, name, constant]) => [
      name!,
      { when: text!.replace(/\n +\*/g, "").trim(), constant },
    ]),
  );
}

export function errorsDocument(): string {
  const comments = rowComments();
  const rows = Object.entries<ErrorRow>(ERRORS).map(([name, error]) =>
    tableRow(name, error, comments.get(name)),
  );
  return `# Errors

Generated from \`packages/proto/src/errors/error-table.ts\` by \`npm run docs\`.

Clients match these texts, so they never change. The Lock and Election services return every error with the code
Unknown and the same text.

- *Code* is the gRPC code that a client receives. It is followed by the code of upstream's constant, or of etcd 3.5,
  if that differs.
- *Retry* is what upstream's Go client does automatically: \`reads\` retries reads, \`elsewhere\` tries another member,
  and \`reauthenticate\` gets a new token first.
- *Typed* errors are those that the Go client converts to its constants.

| name | constant | code | text | retry | typed | when |
|---|---|---|---|---|---|---|
${rows.join("\n")}
`;
}

function tableRow(name: string, error: ErrorRow, comments: Comments | undefined): string {
  assert(comments !== undefined, "every row has a docstring");
  const constant = comments.constant === undefined ? "" : `\`${comments.constant}\``;
  const cells = [
    name,
    constant,
    codes(error),
    `\`${error.message}\``,
    error.retry,
    error.typed ? "yes" : "",
    comments.when,
  ];
  return `| ${cells.join(" | ")} |`;
}

function codes(error: ErrorRow): string {
  const notes = [note(error, error.nominalCode, "nominal"), note(error, error.codeIn35, "3.5")].filter(
    Boolean,
  );
  return [codeName(error.code), ...notes].join(", ");
}

function note(error: ErrorRow, code: Code, label: string): string {
  return code === error.code ? "" : `${label} ${codeName(code)}`;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href)
  writeFileSync(ERRORS_DOCUMENT, errorsDocument());
