/**
 * The leader's control over versions (`api-semantics.md`, `peer-protocol.md`). It regularly
 * asks all members for their release. It sets the first cluster version, raises it when all members
 * are new enough, lowers it by one minor version while a downgrade is enabled, and ends a downgrade
 * that has reached its target.
 *
 * A member that does not respond could run any release, so nothing is raised or lowered in this
 * case. The version is lowered with a delay, in which the operator can still cancel the downgrade.
 */

import {
  createClusterVersionSetRequest,
  createDowngradeInfoSetRequest,
  type RaftBodies,
  type RaftField,
  RaftRequestField,
} from "@etcd-ts/proto";
import type { DowngradeInfo } from "../membership/membership.ts";
import { isBelow, majorMinor, minorBelow } from "../membership/version-order.ts";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";
import { CLUSTER_VERSION } from "../version.ts";

const SURVEY_PAUSE_MS = 4000;
/** The interval at which upstream looks at the members' versions. */
const LOWERING_DELAY_MS = 4000;
/** The version while some members have never responded. Every release supports it. */
const OLDEST_CLUSTER_VERSION = "3.0.0";

export interface KnownVersions {
  /** The decided cluster version. Undefined if there is none. */
  readonly version: string | undefined;
  readonly downgrade: DowngradeInfo;
}

/** One version for each member of the cluster. Undefined if it did not respond. */
export type ServerVersions = readonly (string | undefined)[];
export type Survey = (then: (versions: ServerVersions) => void) => void;

/** Logs the decisions. */
export interface VersionLogger {
  settingVersion(before: string | undefined, version: string): void;
  versionDecided(version: string): void;
  downgraded(version: string): void;
}

export class VersionMonitor {
  private readonly downgradeCheckMs: number;
  private inFlight = false;
  private loweringDueMs: number | undefined;
  private nextDowngradeCheckMs = 0;
  /** The result of the last survey. Undefined until the first one as this leader has finished. */
  private servers: ServerVersions | undefined;
  private nextSurveyMs = Number.NEGATIVE_INFINITY;
  private surveys = 0;
  private readonly survey: Survey;
  private readonly memberLogger: VersionLogger | undefined;

  /** `downgradeCheckMs`: how often to check whether a downgrade has finished. 0: never. */
  constructor(downgradeCheckMs: number, survey: Survey, memberLogger?: VersionLogger) {
    this.downgradeCheckMs = downgradeCheckMs;
    this.survey = survey;
    this.memberLogger = memberLogger;
  }

  /** Called when the member becomes leader again, since its earlier results are outdated. */
  restart(): void {
    this.surveys++;
    this.servers = undefined;
    this.nextSurveyMs = Number.NEGATIVE_INFINITY;
  }

  /** The proposals that are due now. Must be called at least once a second. */
  takeDue(nowMs: number, cluster: KnownVersions): readonly Proposal[] {
    if (nowMs >= this.nextSurveyMs) this.beginSurvey(nowMs);
    if (this.inFlight || this.servers === undefined) return [];
    const version = this.versionDue(nowMs, cluster, lowestOf(this.servers));
    if (version !== undefined) return [this.proposeVersion(cluster.version, version)];
    return this.downgradeIsOver(nowMs, cluster, this.servers) ? [this.proposeDowngradeEnd()] : [];
  }

  private beginSurvey(nowMs: number): void {
    this.nextSurveyMs = nowMs + SURVEY_PAUSE_MS;
    const survey = ++this.surveys;
    this.survey((versions) => {
      if (survey === this.surveys) this.servers = versions;
    });
  }

  /**
   * `lowest`: the highest cluster version that the oldest member supports. Undefined if some have
   * not responded.
   */
  private versionDue(
    nowMs: number,
    { version, downgrade }: KnownVersions,
    lowest: string | undefined,
  ): string | undefined {
    if (version === undefined) return lowest ?? OLDEST_CLUSTER_VERSION;
    if (lowest === undefined) return undefined;
    const target = majorMinor(downgrade.targetVersion);
    const isNextBelow = target !== undefined && target === minorBelow(version);
    const lowers = downgrade.enabled && isNextBelow && target === minorBelow(lowest);
    if (!lowers) this.loweringDueMs = undefined;
    else {
      this.loweringDueMs ??= nowMs + LOWERING_DELAY_MS;
      if (nowMs >= this.loweringDueMs) return `${target}.0`;
    }
    return !downgrade.enabled && isBelow(version, lowest) ? lowest : undefined;
  }

  private downgradeIsOver(nowMs: number, { downgrade }: KnownVersions, servers: ServerVersions): boolean {
    if (this.downgradeCheckMs === 0 || nowMs < this.nextDowngradeCheckMs) return false;
    this.nextDowngradeCheckMs = nowMs + this.downgradeCheckMs;
    const target = majorMinor(downgrade.targetVersion);
    return downgrade.enabled && servers.every((version) => majorMinor(version ?? "") === target);
  }

  private proposeVersion(before: string | undefined, ver: string): Proposal {
    const request = createClusterVersionSetRequest({ ver });
    this.memberLogger?.settingVersion(before, ver);
    return this.propose(RaftRequestField.clusterVersionSet, request, () =>
      this.memberLogger?.versionDecided(ver),
    );
  }

  private proposeDowngradeEnd(): Proposal {
    const request = createDowngradeInfoSetRequest({ enabled: false });
    this.memberLogger?.downgraded(CLUSTER_VERSION);
    return this.propose(RaftRequestField.downgradeInfoSet, request);
  }

  /** Runs one proposal of a kind at a time. If it fails, it becomes due again. */
  private propose<F extends RaftField>(
    field: F,
    request: RaftBodies[F],
    onDone: () => void = ignore,
  ): Proposal {
    this.inFlight = true;
    return new InternalProposal(field, request, (error) => {
      this.inFlight = false;
      if (error === undefined) onDone();
    });
  }
}

function lowestOf(servers: ServerVersions): string | undefined {
  const minors = servers.map((version) => majorMinor(version ?? ""));
  if (minors.includes(undefined)) return undefined;
  const lowest = minors.reduce((low, minor) => (isBelow(minor!, low!) ? minor : low));
  return `${lowest}.0`;
}

function ignore(): void {}
