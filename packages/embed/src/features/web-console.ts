/** `--console` and `--console-read-only`: serves the web console on the client ports. */

import { consoles } from "@etcd-ts/console";
import type { Attach } from "./feature.ts";

export const attachConsole: Attach = ({ config, handle }) => {
  let site: ReturnType<typeof consoles.member> | undefined;
  return {
    clientRoutes({ options }, openGateway, monitoring) {
      const gateway = openGateway();
      site = consoles.member({
        budget: options.budget,
        gateway: (exchange, url) => gateway.serve(exchange, url),
        pages: (exchange, url) => monitoring.serve(exchange, url),
        ownUrls: config.advertiseClientUrls.map(({ text }) => text),
        clusterUrls: () => handle.view.membership.list().flatMap(({ clientUrls }) => clientUrls),
        isReadOnly: config.consoleReadOnly,
        hosts: config.hostWhitelist,
        caFiles: [config.trustedCaFile, config.peerTrustedCaFile].filter((path) => path !== ""),
        onUnexpected: (error) => options.onUnexpected?.(error),
      });
      return site.routes;
    },
    stop: { "with-streams": () => site?.close() },
  };
};
