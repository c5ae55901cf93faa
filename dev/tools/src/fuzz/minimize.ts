/**
 * Shortens an input that shows a bug, as far as the same bug remains, so that the relevant part is
 * easy to see.
 */

const TRIES_MAX = 2000;

export function minimize(input: Buffer, isSame: (input: Buffer) => boolean) {
  let best = input;
  let tries = 0;
  for (let size = best.length >> 1; size > 0 && tries < TRIES_MAX; size >>= 1) {
    for (let at = 0; at < best.length && tries < TRIES_MAX; tries++) {
      const smaller = Buffer.concat([best.subarray(0, at), best.subarray(at + size)]);
      if (isSame(smaller)) best = smaller;
      else at += size;
    }
  }
  return best;
}
