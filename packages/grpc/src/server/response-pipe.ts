/** Sends responses from an asynchronous source, such as another server, at the client's pace. */

import type { StreamCall } from "./types.ts";

/** Counted against a waiting client's memory budget: what the source may buffer meanwhile. */
const SOURCE_BUFFER_BYTES = 2 * 1024 * 1024;

/** `onDrain` and `onCancel` must be those of the call's listener. */
export class ResponsePipe {
  private readonly controller = new AbortController();
  private wake = () => {};

  constructor(private readonly call: StreamCall) {}

  /** Aborts when the call is cancelled. The source must then end. */
  get signal(): AbortSignal {
    return this.controller.signal;
  }

  readonly onDrain = (): void => this.wake();

  readonly onCancel = (): void => {
    this.controller.abort();
    this.wake();
  };

  /** Sends all responses, and ends the call. Rejects with the source's error, leaving it open. */
  async send<T>(responses: AsyncIterable<T>, encode: (response: T) => Uint8Array): Promise<void> {
    const { call } = this;
    for await (const response of responses) {
      const hasCapacity = call.send(encode(response));
      if (hasCapacity) continue;
      call.hold(SOURCE_BUFFER_BYTES);
      if (call.finished) return;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
      call.hold(-SOURCE_BUFFER_BYTES);
    }
    call.end();
  }
}
