/** Flags that all commands have. */

import { SECOND } from "@etcd-ts/base";
import type { ValuesOf } from "@etcd-ts/command-line";

export const GLOBAL_FLAGS = {
  timeout: [
    "duration",
    10 * SECOND,
    "time to wait to obtain a file lock on db file, 0 to block indefinitely",
  ],
  "write-out": [
    "string",
    "simple",
    "set the output format (fields, json, protobuf, simple, table)",
    { short: "w", choices: ["fields", "json", "protobuf", "simple", "table"] },
  ],
} as const;

export type GlobalFlags = ValuesOf<typeof GLOBAL_FLAGS>;
