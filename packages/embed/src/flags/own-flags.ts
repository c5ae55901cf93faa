/**
 * Flags that only this server has. The original refuses them on its command line, but ignores them
 * as variables and as keys of the configuration file. Operators who may return to the original can
 * set them there.
 */
import { flag } from "./flag.ts";
import { STRING, UINT } from "./kind.ts";

export const OWN_FLAGS = {
  "values-in-memory-megabytes": flag(
    UINT,
    0,
    "Megabytes of current values that are held in memory; others are read from the database (0: half of the memory above 384 MB).",
  ),
  "client-memory-megabytes": flag(
    UINT,
    0,
    "Megabytes that connections may make the server hold: requests, answers on their way; beyond, the one that has held most for longest is cut off (0: an eighth of the memory, from 64 to 1024).",
  ),
  "audit-log-file": flag(
    STRING,
    "",
    "File that gets a line about each call: who made it, from where, to which keys, how it ended (empty: none). --log-rotation-config-json bounds it.",
  ),
} as const;
