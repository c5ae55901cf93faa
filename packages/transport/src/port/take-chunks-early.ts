/** A shortcut past Node's stream machinery for input that is used at once. */

import type { Readable } from "node:stream";

/**
 * Node passes what it has read to `stream.push`. While the stream flows and buffers nothing, the
 * result is a `data` event, but with dozens of calls and an extra tick. This calls `onChunk`
 * directly in that case. The caller must also listen to `data`.
 */
export function takeChunksEarly(stream: Readable, onChunk: (chunk: Buffer) => void): void {
  const push = stream.push;
  stream.push = (chunk, encoding) => {
    if (chunk === null || !stream.readableFlowing || stream.readableLength > 0)
      return push.call(stream, chunk, encoding);
    onChunk(chunk);
    return true;
  };
}
