/**
 * The work that a leader does without a request: it revokes expired leases, keeps the cluster
 * version, and compacts automatically.
 */

import { assert, type Logger } from "@etcd-ts/base";
import type { Lessor } from "../lease/lessor.ts";
import type { MemberLogger } from "../log/member-logger.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { SERVER_VERSION } from "../version.ts";
import { AutoCompaction, type AutoCompactionMode } from "./auto-compaction.ts";
import type { ExpiryClock } from "./expiry-clock.ts";
import {
  FORMER_LEADER_ELECTION_TIMEOUTS,
  FormerLeaders,
  type FormerLeadersContext,
} from "./former-leaders.ts";
import type { Leadership } from "./leadership.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import type { PeerCalls } from "./peer-calls.ts";
import { VersionMonitor } from "./version-monitor.ts";

export interface DutiesContext extends FormerLeadersContext {
  readonly raft: FormerLeadersContext["raft"] & { readonly isLeader: boolean; readonly term: number };
  readonly expiryClock: ExpiryClock;
  readonly leadership: Leadership;
  readonly writes: { readonly takesMoreNow: boolean };
  /** The current state machine. */
  readonly state: {
    readonly lessor: Lessor;
    readonly membership: Membership;
    readonly store: { readonly currentRevision: number };
  };
  readonly peerCalls: PeerCalls;
  readonly metrics: ServerMetrics;
  readonly memberLogger: MemberLogger;
  propose(proposal: Proposal): void;
}

export interface DutiesOptions {
  readonly earlyElection: boolean;
  readonly downgradeCheckMs: number;
  readonly autoCompaction: AutoCompactionMode;
  readonly logger: Logger;
}

export class LeaderDuties {
  private readonly leases: LeaseKeeper;
  private readonly formerLeaders: FormerLeaders;
  private readonly versions: VersionMonitor;
  private readonly autoCompaction: AutoCompaction;

  constructor(
    private readonly context: DutiesContext,
    private readonly options: DutiesOptions,
  ) {
    const { id, peerCalls, metrics, memberLogger } = context;
    const lessorOwner = {
      get lessor() {
        return context.state.lessor;
      },
    };
    const propose = (proposal: Proposal) => this.propose(proposal);
    this.leases = new LeaseKeeper(lessorOwner, context.expiryClock, propose, () => {
      metrics.leasesExpired++;
    });
    this.formerLeaders = new FormerLeaders(context);
    this.versions = new VersionMonitor(
      options.downgradeCheckMs,
      (then) => {
        const others = context.state.membership.list().filter((member) => member.id !== id);
        peerCalls.fetchVersions(others, (versions) => then([SERVER_VERSION, ...versions]));
      },
      memberLogger,
    );
    this.autoCompaction = new AutoCompaction(options.autoCompaction, options.logger);
  }

  /** Called when the first entry of a term is applied, also if this member does not lead. */
  onNewTerm(): void {
    this.formerLeaders.onNewTerm();
  }

  /** Called when this member has applied the first entry of its term as the leader. */
  onElected(): void {
    const { raft, state, nowMs, electionMs } = this.context;
    // A second primary lessor would revoke leases that the leader has renewed.
    assert(raft.isLeader, "only the leader's lessor is promoted");
    this.versions.restart();
    // Upstream's extension relies on an election that begins an election timeout after the last
    // contact. An early one begins at once, also on another member's hint.
    const overlapMs = this.options.earlyElection ? FORMER_LEADER_ELECTION_TIMEOUTS * electionMs : 0;
    state.lessor.promote(nowMs, electionMs, overlapMs);
  }

  /** Called at every heartbeat, also if this member does not lead. */
  onTick(): void {
    const { nowMs, raft, state } = this.context;
    this.watchVersions();
    const compaction = this.autoCompaction.takeDue(nowMs, raft.isLeader, state.store.currentRevision);
    if (compaction !== undefined) this.propose(compaction);
  }

  watchVersions(): void {
    const { nowMs, raft, state } = this.context;
    if (!raft.isLeader) return;
    for (const proposal of this.versions.takeDue(nowMs, state.membership)) this.propose(proposal);
  }

  /** Called each turn, also if this member does not lead. */
  maintainLeases(): void {
    const { nowMs, leadership, state } = this.context;
    if (!leadership.isReady) return state.lessor.demote();
    state.lessor.continuePromotion();
    if (nowMs < state.lessor.overlapEndMs && this.formerLeaders.haveStopped) state.lessor.endOverlap(nowMs);
    if (state.lessor.count > 0 && this.mayRevokeLeases) this.leases.onTurn(nowMs);
  }

  /** Returns when the next turn is needed, or Infinity if only an event can make work due. */
  nextWakeMs(): number {
    const { lessor } = this.context.state;
    if (lessor.isPromoting) return this.context.nowMs;
    return lessor.count > 0 && this.mayRevokeLeases ? this.leases.nextWakeMs() : Number.POSITIVE_INFINITY;
  }

  /** A decision holds only in its term: the next leader may renew a lease that has expired here. */
  private propose(proposal: Proposal): void {
    proposal.leaderTerm = this.context.raft.term;
    this.context.propose(proposal);
  }

  /** Revocations wait while the WAL is busy, so that they do not fill the queue of proposals. */
  private get mayRevokeLeases(): boolean {
    const { leadership, writes } = this.context;
    return leadership.isCertain && writes.takesMoreNow;
  }
}
