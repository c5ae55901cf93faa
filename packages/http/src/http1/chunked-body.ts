/**
 * A chunked body: DATA frames, each after its size, then trailers, which are checked and
 * dropped.
 *
 *     size [";" extension] CRLF  data CRLF   ...   "0" CRLF  trailers CRLF
 *
 * Sizes must end in CRLF, never in a bare newline. A proxy in front could read such a line in
 * another way, and take a part of the body for a request. The error texts are upstream's.
 */

import type { InputBuffer } from "@etcd-ts/base";
import { HeaderFields, trimTrailingBlanks } from "./header-fields.ts";
import { CHUNK_LINE_BYTES, CHUNK_OVERHEAD_BYTES, TRAILER_BYTES } from "./limits.ts";

export type BodyEvent =
  | { readonly kind: "data"; readonly bytes: Buffer }
  | { readonly kind: "end" }
  | { readonly kind: "broken"; readonly reason: string };

const RETURN = 0x0d;
const NEWLINE = 0x0a;
const HEXADECIMAL = /^[\da-fA-F]+$/;
const SIZE_DIGITS_MAX = 16;
/** Framing bytes that each chunk may have in addition to twice its data. */
const OVERHEAD_FREE_BYTES = 16;

/** Data is passed on in slices of this size, so that the connection can pause between them. */
export const CHUNK_BYTES: number = 16 * 1024;
const END: BodyEvent = { kind: "end" };

export class ChunkedBody {
  private phase: "size" | "data" | "behind data" | "trailers" = "size";
  private leftBytes = 0;
  private overheadBytes = 0;
  private trailerBytes = 0;
  private readonly trailers = new HeaderFields();

  /** Undefined if more input is needed. */
  next(input: InputBuffer): BodyEvent | undefined {
    for (;;) {
      const outcome = this.step(input);
      if (outcome !== "go on") return outcome;
    }
  }

  private step(input: InputBuffer): BodyEvent | "go on" | undefined {
    switch (this.phase) {
      case "size":
        return this.readSize(input);
      case "data":
        return this.readData(input);
      case "behind data":
        return this.readDataEnd(input);
      case "trailers":
        return this.readTrailer(input);
    }
  }

  private readSize(input: InputBuffer): BodyEvent | "go on" | undefined {
    const line = input.takeLine();
    if ((line?.length ?? input.length) >= CHUNK_LINE_BYTES) return broken("header line too long");
    if (line === undefined) return undefined;
    const end = line.indexOf("\r");
    if (end < 0) return broken("chunked line ends with bare LF");
    if (end < line.length - 1) return broken("invalid CR in chunked line");
    return this.beginChunk(line.slice(0, end));
  }

  private beginChunk(line: string): BodyEvent | "go on" {
    const extension = line.indexOf(";");
    // Blanks are allowed at the end of the line, but not before an extension.
    const size = extension < 0 ? trimTrailingBlanks(line) : line.slice(0, extension);
    if (size === "") return broken("empty hex number for chunk length");
    if (!HEXADECIMAL.test(size)) return broken("invalid byte in chunk length");
    if (size.length > SIZE_DIGITS_MAX) return broken("http chunk length too large");
    this.leftBytes = Number.parseInt(size, 16);
    const allowance = OVERHEAD_FREE_BYTES + 2 * this.leftBytes;
    this.overheadBytes = Math.max(this.overheadBytes + line.length + 2 - allowance, 0);
    if (this.overheadBytes > CHUNK_OVERHEAD_BYTES)
      return broken("chunked encoding contains too much non-data");
    this.phase = this.leftBytes === 0 ? "trailers" : "data";
    return "go on";
  }

  private readData(input: InputBuffer): BodyEvent | undefined {
    if (input.length === 0) return undefined;
    const bytes = input.take(Math.min(this.leftBytes, CHUNK_BYTES));
    this.leftBytes -= bytes.length;
    if (this.leftBytes === 0) this.phase = "behind data";
    return { kind: "data", bytes };
  }

  private readDataEnd(input: InputBuffer): BodyEvent | "go on" | undefined {
    if (input.length < 2) return undefined;
    if (input.at(0) !== RETURN || input.at(1) !== NEWLINE) return broken("malformed chunked encoding");
    input.skip(2);
    this.phase = "size";
    return "go on";
  }

  private readTrailer(input: InputBuffer): BodyEvent | "go on" | undefined {
    const line = input.takeLine();
    this.trailerBytes += line === undefined ? 0 : line.length + 1;
    if (this.trailerBytes + (line === undefined ? input.length : 0) > TRAILER_BYTES)
      return broken("http: suspiciously long trailer after chunked body");
    if (line === undefined) return undefined;
    const outcome = this.trailers.add(trimCarriageReturn(line));
    if (outcome === "more") return "go on";
    return outcome === "end" ? END : broken("malformed MIME header line");
  }
}

/** Removes the carriage return from a line that ends in CRLF. */
export function trimCarriageReturn(line: string): string {
  return line.endsWith("\r") ? line.slice(0, -1) : line;
}

function broken(reason: string): BodyEvent {
  return { kind: "broken", reason };
}
