/**
 * Reduces a long message to a short one with the same CRC-32C, using only XOR.
 *
 * The CRC's polynomial divides x^209 + x^144 + x^54 + x^39 + x^14 + 1, and therefore its eighth
 * power, in which the exponents count bytes. So the checksum does not change if a byte is cleared
 * and added to the five bytes that follow it at the distances `LAGS`. Done from front to back, this
 * leaves zeros and a short remainder.
 *
 * The loop takes 16 bytes a step, which needs WebAssembly's vector instructions.
 * `docs/internals/design.md` compares it with the alternatives.
 */

import { setBytes, utf8Bytes } from "./bytes.ts";

/** Missing in Node's type definitions, and at run time with `--jitless`. */
declare const WebAssembly: {
  Module: new (binary: Uint8Array) => object;
  Instance: new (module: object) => { exports: Kernel };
};

interface Kernel {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** `do memory[to++] ^= XOR of memory[from + REACH - lag] for all lags; while (++from < end)` */
  fold(from: number, to: number, end: number): void;
}

/**
 * Takes the CRC register and a block of 240 to `FOLD_BYTES_MAX` bytes, a multiple of 16. Returns
 * bytes that lead from a register of 0 to the same result. They are valid until the next call.
 */
export type Fold = (register: number, block: Uint8Array) => Uint8Array;

export const FOLD_BYTES_MAX = 32_768;
const LAGS = [209, 195, 170, 155, 65];
/** The longest lag, rounded up to whole vectors. */
const REACH = 224;
/** The memory holds `REACH` zeros, the block, and the remainder. */
const REMAINDER_AT = REACH + FOLD_BYTES_MAX;

/** Returns null if WebAssembly, its vectors or address space for its memory are not available. */
export function maybeCreateFold(): Fold | null {
  let kernel: Kernel;
  try {
    kernel = new WebAssembly.Instance(new WebAssembly.Module(assemble())).exports;
  } catch {
    return null;
  }
  const memory = Buffer.from(kernel.memory.buffer);
  const bytes = new Uint8Array(kernel.memory.buffer);
  const remainder = bytes.subarray(REMAINDER_AT, REMAINDER_AT + REACH);
  return (register, block) => {
    const { length } = block;
    setBytes(memory, block, REACH);
    memory.writeInt32LE(memory.readInt32LE(REACH) ^ register, REACH);
    // The last bytes receive from the others but pass nothing on, so they are moved aside.
    bytes.copyWithin(REMAINDER_AT, length, length + REACH).fill(0, length, length + REACH);
    kernel.fold(0, REACH, length - REACH);
    kernel.fold(length - REACH, REMAINDER_AT, length);
    return remainder;
  };
}

/** The kernel in WebAssembly's binary format. */
function assemble(): Uint8Array {
  const [from, to, end] = [0, 1, 2];
  const leb128 = (n: number) => [0x80 | (n & 0x7f), n >> 7];
  const sized = (...bytes: number[]) => [...leb128(bytes.length), ...bytes];
  const name = (text: string) => sized(...utf8Bytes(text));
  const get = (local: number) => [0x20, local];
  const load = (local: number, offset: number) => [...get(local), 0xfd, 0x00, 0, ...leb128(offset)];
  const advance = (local: number) => [...get(local), 0x41, 16, 0x6a, 0x21, local];
  const body = [
    [0x03, 0x40], // loop
    [...get(to), ...load(to, 0)],
    ...LAGS.map((lag) => [...load(from, REACH - lag), 0xfd, 0x51]), // v128.xor
    [0xfd, 0x0b, 0, 0], // v128.store
    [...advance(from), ...advance(to)],
    [...get(from), ...get(end), 0x49, 0x0d, 0], // i32.lt_u, br_if
    [0x0b, 0x0b], // end of the loop and of the function
  ];
  const sections = [
    [...utf8Bytes("\0asm"), 1, 0, 0, 0],
    [1, ...sized(1, 0x60, 3, 0x7f, 0x7f, 0x7f, 0)], // one type: (i32, i32, i32) => void
    [3, ...sized(1, 0)], // one function of that type
    [5, ...sized(1, 1, 1, 1)], // one memory of exactly 64 KiB
    [7, ...sized(2, ...name("fold"), 0, 0, ...name("memory"), 2, 0)], // exports
    [10, ...sized(1, ...sized(0, ...body.flat()))], // code, without local variables
  ];
  return Uint8Array.from(sections.flat());
}
