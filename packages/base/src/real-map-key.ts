/**
 * Node hashes a long string by its length alone. In a plain `Map`, thousands of long keys of one
 * length would share a hash, and each lookup would compare all of them.
 */

import { hash } from "node:crypto";

/** The longest string whose characters V8 hashes. */
export const HASHED_LENGTH_MAX = 16_383;

/**
 * What stands for a `keyString` in a `Map`: the key itself or, if it is long, its digest. A digest
 * begins with a character that no key contains.
 */
export function mapKey(key: string): string {
  return key.length <= HASHED_LENGTH_MAX ? key : `\u0100${hash("sha256", key, "base64")}`;
}
