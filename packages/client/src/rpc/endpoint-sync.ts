/** clientv3's automatic synchronization: the members' URLs replace the configured endpoints. */

import { ClusterService } from "@etcd-ts/proto";
import { sleep } from "../runtime/timers.ts";
import type { RpcClient } from "./rpc-client.ts";

const TIMEOUT_MS = 5000;

/**
 * Runs until the client is closed. With `requireTls`, plain URLs are ignored, so that tokens are
 * never sent unencrypted. `onResult` is called after each attempt, with its error if it failed.
 */
export async function syncEndpoints(
  client: RpcClient,
  intervalMs: number,
  requireTls: boolean,
  onResult: (error?: unknown) => void,
): Promise<void> {
  for (;;) {
    await sleep(intervalMs, client.closed);
    try {
      const { members } = await client.unary(
        ClusterService.methods.memberList,
        { linearizable: true },
        { timeoutMs: TIMEOUT_MS },
      );
      const urls = members
        .flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls))
        .filter((url) => !requireTls || /^(https|unixs):/.test(url));
      if (urls.length > 0) client.pool.replace(urls);
      onResult();
    } catch (error) {
      if (client.closed.aborted) return;
      onResult(error);
    }
  }
}
