/**
 * The log lines of an orderly stop, in upstream's words. Upstream's listeners end with
 * errors and log them although nothing is wrong. Alerting rules for upstream expect these
 * lines.
 */

import { formatMilliseconds, HERE, isTls, isUnix, type Logger } from "@etcd-ts/base";
import { hex } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import { texts } from "./config-dump.ts";

export class StopLogger {
  constructor(
    private readonly log: Logger,
    private readonly config: Config,
  ) {}

  closing(): void {
    this.log.info(HERE, "closing etcd server", this.whose());
  }

  /** Called if this member does not lead, or if there is no other voter. */
  transferSkipped(memberId: bigint, leader: bigint, voters: number): void {
    const reason = voters === 1 ? " for single voting member cluster" : "; local server is not leader";
    this.log.info(HERE, `skipped leadership transfer${reason}`, {
      "local-member-id": hex(memberId),
      "current-leader-member-id": hex(leader),
    });
  }

  transferStarting(memberId: bigint, to: bigint): void {
    this.log.info(HERE, "leadership transfer starting", {
      "local-member-id": hex(memberId),
      "current-leader-member-id": hex(memberId),
      "transferee-member-id": hex(to),
    });
  }

  transferFinished(memberId: bigint, to: bigint, tookMs: number): void {
    this.log.info(HERE, "leadership transfer finished", {
      "local-member-id": hex(memberId),
      "old-leader-member-id": hex(memberId),
      "new-leader-member-id": hex(to),
      took: formatMilliseconds(tookMs),
    });
  }

  transferFailed(memberId: bigint, error: string): void {
    this.log.warn(HERE, "leadership transfer failed", {
      "local-member-id": hex(memberId),
      error,
    });
  }

  listenersClosed(): void {
    const { log, config } = this;
    log.error(HERE, "setting up serving from embedded etcd failed.", {
      error: "http: Server closed",
    });
    log.info(HERE, "server has stopped; stopping cluster version's monitor");
    log.info(HERE, "server has stopped; stopping storage version's monitor");
    for (const url of config.listenClientUrls) {
      const kind = isTls(url) ? "secure" : "insecure";
      const error = `accept ${isUnix(url) ? "unix" : "tcp"} ${url.host}: use of closed network connection`;
      log.warn(HERE, `stopping ${kind} grpc server due to error`, { error });
      log.warn(HERE, `stopped ${kind} grpc server due to error`, { error });
    }
  }

  peersClosed(): void {
    for (const { host: address } of this.config.listenPeerUrls) {
      this.log.info(HERE, "stopping serving peer traffic", { address });
      this.log.info(HERE, "stopped serving peer traffic", { address });
    }
  }

  closed(): void {
    this.log.info(HERE, "closed etcd server", this.whose());
  }

  private whose() {
    const { name, dataDir, initialAdvertisePeerUrls, advertiseClientUrls } = this.config;
    return {
      name,
      "data-dir": dataDir,
      "advertise-peer-urls": texts(initialAdvertisePeerUrls),
      "advertise-client-urls": texts(advertiseClientUrls),
    };
  }
}
