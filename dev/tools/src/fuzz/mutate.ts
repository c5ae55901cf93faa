/**
 * Changes an input at random: single bytes, numbers in the usual encodings, and words of the
 * format. It also removes, repeats or copies chunks, joins two inputs, and can correct the byte
 * before a changed chunk that looks like its length.
 */
import type { SeededRandom } from "@etcd-ts/base";
import { encodeVarint } from "@etcd-ts/proto";

const INTERESTING = [0, 1, 2, 3, 4, 7, 8, 15, 16, 31, 32, 63, 64, 100, 127, 128, 129, 254, 255].concat(
  [256, 1000, 1024, 4095, 4096, 16383, 16384, 32767, 32768, 65535, 65536, 2 ** 24 - 1, 2 ** 24],
  [2 ** 28, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1, 2 ** 53],
);
const CHANGES_MAX = 6;
const CHUNK_BYTES_MAX = 32;
const REPEATS_MAX = 200;
/** How far before the counted bytes a length can be. */
const LENGTH_REACH = 128;

export class Mutator {
  private random;
  private words;
  private numbers;
  private bytesMax;

  /** `constants` are strings and numbers with which the code compares. */
  constructor(
    random: SeededRandom,
    constants: (string | number)[],
    words: readonly string[],
    bytesMax: number,
  ) {
    this.random = random;
    this.words = [...words, ...constants.filter((value) => typeof value === "string")].map((word) =>
      Buffer.from(word),
    );
    const numbers = constants
      .filter((value) => typeof value === "number")
      .filter((value) => Number.isSafeInteger(value) && value >= 0);
    this.numbers = [...new Set([...INTERESTING, ...numbers])];
    this.bytesMax = bytesMax;
  }

  /** Returns a changed copy of `input`. Chunks can be copied from `other`. */
  mutate(input: Buffer, other: Buffer) {
    let bytes: Buffer = Buffer.from(input);
    for (let left = 1 + this.random.below(CHANGES_MAX); left > 0; left--) bytes = this.change(bytes, other);
    return bytes.length > this.bytesMax ? bytes.subarray(0, this.bytesMax) : bytes;
  }

  private change(bytes: Buffer, other: Buffer) {
    const at = this.random.below(bytes.length + 1);
    switch (this.random.below(12)) {
      case 0:
        return overwrite(bytes, at, [this.byteAt(bytes, at) ^ (1 << this.random.below(8))]);
      case 1:
        return overwrite(bytes, at, [this.random.below(256)]);
      case 2:
        return overwrite(bytes, at, [this.byteAt(bytes, at) + this.random.below(9) - 4]);
      case 3:
        return overwrite(bytes, at, this.number());
      case 4:
        return this.replace(bytes, at, 0, this.number());
      case 5:
        return this.replace(bytes, at, this.random.below(CHUNK_BYTES_MAX), []);
      case 6:
        return this.replace(bytes, at, this.random.below(3), this.chunkOf(other));
      case 7:
        return this.replace(bytes, at, 0, this.chunkOf(bytes));
      case 8:
        return this.words.length === 0 ? bytes : this.replace(bytes, at, 0, this.pick(this.words));
      case 9:
        return this.replaceDigits(bytes, at);
      case 10:
        return Buffer.concat([bytes, other]);
      default:
        return this.random.below(8) === 0
          ? this.repeat(bytes, at)
          : overwrite(bytes, at, this.chunkOf(other));
    }
  }

  private byteAt(bytes: Buffer, at: number) {
    return bytes[at] ?? 0;
  }

  private pick<T>(items: T[]) {
    return items[this.random.below(items.length)]!;
  }

  private chunkOf(bytes: Buffer) {
    const start = this.random.below(bytes.length + 1);
    return bytes.subarray(start, start + 1 + this.random.below(CHUNK_BYTES_MAX));
  }

  /** Encodes a number in one byte, in two, four or eight bytes of either order, or as a varint. */
  private number() {
    const number = this.pick(this.numbers);
    const bytes = Buffer.alloc(8);
    const width = [1, 2, 4, 8][this.random.below(4)]!;
    switch (this.random.below(3)) {
      case 0:
        bytes.writeBigUInt64LE(BigInt(number));
        return bytes.subarray(0, width);
      case 1:
        bytes.writeBigUInt64BE(BigInt(number));
        return bytes.subarray(8 - width);
      default:
        return [...encodeVarint(BigInt(number))];
    }
  }

  private repeat(bytes: Buffer, at: number) {
    const chunk = bytes.subarray(at, at + 1 + this.random.below(CHUNK_BYTES_MAX));
    const times = 1 + this.random.below(REPEATS_MAX);
    return splice(bytes, at, 0, Buffer.concat(Array.from({ length: times }, () => chunk)));
  }

  /** Replaces a number that is written as text. */
  private replaceDigits(bytes: Buffer, at: number) {
    const isDigit = (byte: number) => byte >= 0x30 && byte <= 0x39;
    const start = bytes.findIndex((byte, i) => i >= at && isDigit(byte));
    if (start < 0) return bytes;
    let end = start;
    while (isDigit(bytes[end]!)) end++;
    const sign = this.random.below(4) === 0 ? "-" : "";
    return splice(bytes, start, end - start, Buffer.from(`${sign}${this.pick(this.numbers)}`));
  }

  private replace(bytes: Buffer, at: number, removed: number, inserted: Buffer | number[]) {
    const result = splice(bytes, at, removed, inserted);
    if (this.random.below(3) > 0) this.correctLength(result, at, result.length - bytes.length);
    return result;
  }

  /** Adjusts a byte before `at` that could be the length of the surrounding chunk. */
  private correctLength(bytes: Buffer, at: number, growth: number) {
    const candidates = [];
    for (let i = Math.max(0, at - LENGTH_REACH); i < at; i++) {
      if (i + 1 + bytes[i]! >= at && bytes[i]! + growth >= 0 && bytes[i]! + growth < 128) candidates.push(i);
    }
    if (candidates.length === 0) return;
    const nearest = this.random.below(2) === 0 ? candidates.at(-1)! : this.pick(candidates);
    bytes[nearest]! += growth;
    // The chunk around that one has grown too.
    if (this.random.below(2) === 0) this.correctLength(bytes, nearest, growth);
  }
}

function overwrite(bytes: Buffer, at: number, chunk: Buffer | number[]) {
  for (let i = 0; i < chunk.length && at + i < bytes.length; i++) bytes[at + i] = chunk[i]!;
  return bytes;
}

function splice(bytes: Buffer, at: number, removed: number, inserted: Buffer | number[]) {
  return Buffer.concat([bytes.subarray(0, at), Buffer.from(inserted), bytes.subarray(at + removed)]);
}
