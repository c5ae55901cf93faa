/**
 * Whether a peer can be reached. It becomes active with the first connection that works, and
 * inactive when a connection fails. If the other side closes a connection in order, nothing
 * changes.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import { hexId } from "./local-member.ts";
import type { PeerCounters } from "./peer-events.ts";

export class Activity {
  private isActive = false;

  constructor(
    private readonly id: bigint,
    private readonly counters: PeerCounters,
    private readonly log: Logger,
    private readonly onChange: (isActive: boolean) => void,
  ) {}

  begin(): void {
    if (this.isActive) return;
    this.isActive = true;
    this.counters.active = true;
    this.onChange(true);
    this.log.info(HERE, "peer became active", { "peer-id": hexId(this.id) });
  }

  /**
   * `action` and `reason` are the parts of
   * `failed to dial … on stream Message (connection refused)`.
   */
  end(action: string, reason: string): void {
    if (!this.isActive) return;
    this.isActive = false;
    this.counters.active = false;
    this.counters.disconnects++;
    this.onChange(false);
    this.log.warn(HERE, "peer became inactive (message send to peer failed)", {
      "peer-id": hexId(this.id),
      error: `failed to ${action} (${reason})`,
    });
  }
}
