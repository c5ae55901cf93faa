/**
 * Authenticates the names and the contents of an archive's files with HMAC-SHA-256. Permanent.
 *
 *     tag of a name     the first 16 bytes of HMAC("name\0" | path without the tag), in hexadecimal
 *     tag of a content  HMAC("content\0" | path | "\0" | stored bytes), appended to the file
 *
 * The content is authenticated after its encryption, so a member can check a file without the
 * private key. Without a secret the key is empty, and the tags are only checksums.
 */

import { createHmac, type Hmac, timingSafeEqual } from "node:crypto";
import { DamageError } from "./errors.ts";
import type { Chunks } from "./object-store.ts";

const CONTENT_TAG_BYTES = 32;
const NAME_TAG_CHARACTERS = 32;

export class Authenticator {
  /** With `acceptsAll`, an operator who has lost the secret can still read the files. */
  constructor(
    private readonly secret: string,
    private readonly acceptsAll: boolean,
  ) {}

  nameTag(path: string): string {
    return this.hmac(`name\0${path}`).digest("hex").slice(0, NAME_TAG_CHARACTERS);
  }

  isNameAuthentic(path: string, tag: string): boolean {
    return this.matches(Buffer.from(tag), Buffer.from(this.nameTag(path)));
  }

  async *tagged(path: string, content: Chunks | readonly Uint8Array[]): Chunks {
    const hmac = this.hmac(`content\0${path}\0`);
    for await (const chunk of content) {
      hmac.update(chunk);
      yield chunk;
    }
    yield hmac.digest();
  }

  /** Yields the content without its tag. Throws a `DamageError` at the end if the tag is wrong. */
  async *checked(path: string, stored: Chunks): Chunks {
    const hmac = this.hmac(`content\0${path}\0`);
    let tail = Buffer.alloc(0);
    for await (const chunk of stored) {
      const bytes = Buffer.concat([tail, chunk]);
      const content = bytes.subarray(0, Math.max(0, bytes.length - CONTENT_TAG_BYTES));
      tail = bytes.subarray(content.length);
      hmac.update(content);
      if (content.length > 0) yield content;
    }
    if (!this.matches(tail, hmac.digest()))
      throw new DamageError(`${path} is damaged or forged: its authentication tag is wrong`);
  }

  private hmac(prefix: string): Hmac {
    return createHmac("sha256", this.secret).update(prefix);
  }

  private matches(found: Buffer, expected: Buffer): boolean {
    return this.acceptsAll || (found.length === expected.length && timingSafeEqual(found, expected));
  }
}
