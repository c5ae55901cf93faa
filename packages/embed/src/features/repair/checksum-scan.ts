/**
 * Verifies the page checksums of the whole database from time to time, so that damage in pages that
 * nobody reads is found while other copies are intact. Damage is fatal, as it is for any read.
 */

import { setTimeout as delay } from "node:timers/promises";
import { gauge, HERE, TIMER_MS_MAX } from "@etcd-ts/base";
import { hasChecksums, SCAN_START, type ScanPosition } from "@etcd-ts/storage";
import { milliseconds } from "../../host/server-config.ts";
import type { Attach } from "../feature.ts";

/** The scan reads one MiB a second. */
const STEP_BYTES = 256 * 1024;
const STEP_INTERVAL_MS = 250;
/** The first scan begins soon, or a member that is restarted daily would never finish one. */
const FIRST_DELAY_MS_MAX = 600_000;

export const attachChecksumScan: Attach = ({ config, log, handle, database }) => {
  const intervalMs = milliseconds(config.checksumScanInterval);
  const stopping = new AbortController();
  const wait = (ms: number) => delay(Math.min(ms, TIMER_MS_MAX), undefined, { signal: stopping.signal });
  let scannedAtMs = 0;

  function isProtected(): boolean {
    const root = handle.view.backend.pinCommitted();
    root.release();
    return hasChecksums(root);
  }

  async function run(): Promise<void> {
    for (await wait(Math.min(intervalMs, FIRST_DELAY_MS_MAX)); ; await wait(intervalMs)) {
      let position: ScanPosition | undefined = SCAN_START;
      while (position !== undefined && isProtected()) {
        position = await database.scan(position, STEP_BYTES);
        await wait(STEP_INTERVAL_MS);
      }
      if (position !== undefined) continue;
      scannedAtMs = Date.now();
      log.info(HERE, "verified all page checksums", { path: database.opened.path });
    }
  }

  return {
    start() {
      // The scan rejects only when the member stops.
      if (intervalMs > 0) run().catch(() => {});
    },
    stop: { "before-drain": () => stopping.abort() },
    metrics: () => [
      gauge("etcd_server_page_checksums", "Whether the database has page checksums.", Number(isProtected())),
      gauge(
        "etcd_server_page_checksums_scanned_timestamp_seconds",
        "When the last complete scan of the page checksums ended. 0 before the first.",
        scannedAtMs / 1000,
      ),
    ],
  };
};
