/**
 * The watch behind `watch` and `make-mirror`, which end if a compaction overtakes it. So it keeps
 * its position current, and reads ahead of a slow command, reader or destination.
 */

import { type Client, NO_WATCH_ID, ResumableWatch } from "@etcd-ts/client";
import type { WatchCreateRequest, WatchResponse } from "@etcd-ts/proto";

/** Beyond this, flow control stops the member, and the watch depends on its history. */
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;
/** This is added to the size of each response and each event, so that tiny ones are bounded too. */
const OVERHEAD_BYTES = 512;

export class BufferedWatch {
  private readonly watch: ResumableWatch;
  /** The user's progress requests that have had no response. */
  private progressRequests = 0;

  constructor(client: Client, request: Partial<WatchCreateRequest>, { staysWithoutLeader = false } = {}) {
    const options = { requestsProgress: true, avoidsGaps: true, staysWithoutLeader };
    this.watch = new ResumableWatch(client, request, options);
  }

  requestProgress(): void {
    this.progressRequests++;
    this.watch.requestProgress();
  }

  /**
   * Calls `handle` for one response at a time, and resolves after one with `canceled`. Rejects as
   * soon as `handle` does; after a failure of the watch, the buffered responses come first.
   */
  forEach(handle: (response: WatchResponse) => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      let handled = Promise.resolve();
      let bufferedBytes = 0;
      const read = async () => {
        for await (const response of this.watch.responses()) {
          if (response.watchId === NO_WATCH_ID && !response.canceled) {
            if (this.progressRequests === 0) continue;
            this.progressRequests--;
          }
          const bytes = response.events.reduce((sum, it) => sum + it.length + OVERHEAD_BYTES, OVERHEAD_BYTES);
          bufferedBytes += bytes;
          handled = handled.then(async () => {
            await handle(response);
            bufferedBytes -= bytes;
          });
          handled.catch(reject);
          if (bufferedBytes > BUFFERED_BYTES_MAX) await handled;
        }
      };
      read()
        .finally(() => handled)
        .then(resolve, reject);
    });
  }
}
