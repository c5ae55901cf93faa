/**
 * Takes new JWT keys from their files without a restart. As after a restart with them, tokens of
 * the old key are rejected, and clients log in again.
 */

import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { errorMessage, HERE } from "@etcd-ts/base";
import { readAuthToken } from "../config/auth-token.ts";
import type { Attach } from "./feature.ts";

const CHECK_INTERVAL_MS = 1000;

export const attachJwtKeyRotation: Attach = async ({ config, log, handle }) => {
  const paths = config.authToken.match(/(?<=,(?:pub|priv)-key=)[^,]+/g) ?? [];
  const stopping = new AbortController();
  const contents = async () =>
    (await Promise.all(paths.map((path) => readFile(path, "hex").catch(() => "")))).join();
  const wait = () => delay(CHECK_INTERVAL_MS, true, { signal: stopping.signal }).catch(() => false);

  function reload(files: string): void {
    try {
      // Any text is a valid shared secret, even none.
      if (files.split(",").includes("")) throw new Error("a key file is empty or unreadable");
      const kind = readAuthToken(config.authToken, config.authTokenTtl, log);
      handle.submit((member) => member.logins.replaceKeys(kind));
      log.info(HERE, "reloaded the JWT keys", { paths });
    } catch (error) {
      log.warn(HERE, "failed to reload the JWT keys; the previous ones stay in use", {
        error: errorMessage(error),
      });
    }
  }

  /** Waits until the files are unchanged for one check, since they may be partly written. */
  async function watch(loaded: string): Promise<void> {
    for (let seen = loaded; await wait(); ) {
      const found = await contents();
      if (found === seen && found !== loaded && !stopping.signal.aborted) {
        loaded = found;
        reload(found);
      }
      seen = found;
    }
  }

  const initial = await contents();
  return { start: () => void watch(initial), stop: { "before-drain": () => stopping.abort() } };
};
