/**
 * Runs `member replace`. Each round surveys the cluster and attempts the first remaining step, so
 * a retry, a lost response and a resumed command all take the same path.
 *
 * The new member receives a copy of the leader's database, with any corruption in it. So a CORRUPT
 * alarm or a difference between the members' hashes ends the command, and it does not continue
 * while the hashes cannot be compared.
 */

import { setTimeout as delay } from "node:timers/promises";
import { MILLISECOND } from "@etcd-ts/base";
import { type Client, errorText, isTransient, RequestError } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { compareHashes, isWorking, keepsTls, quorumOf, type SurveyResult, survey } from "@etcd-ts/ops";
import type { ObserveOptions } from "@etcd-ts/ops/doctor";
import { AlarmType, ClusterService, MaintenanceService, type Member, type Method } from "@etcd-ts/proto";
import { reportText } from "../output/report.ts";
import { observerOf } from "../session/server-metrics.ts";
import type { Session } from "../session/session.ts";
import {
  countVoters,
  label,
  newMember,
  planText,
  type Replacement,
  type ReplacementRequest,
  remainingSteps,
  resolveReplacement,
  resumeArguments,
  type SurveyedMember,
} from "./replacement-plan.ts";

type ReplaceSession = Session<{ readonly "dry-run": boolean; readonly "stable-time": number }>;

interface ProbedMember extends SurveyedMember, SurveyResult {
  /** Where the member responded. */
  readonly endpoint: string | undefined;
}

interface Survey {
  readonly members: readonly ProbedMember[];
  readonly leader: ProbedMember;
}

/** A step cannot be taken yet. The message says why. */
class NotReady extends Error {}

const { memberList, memberAdd, memberPromote, memberRemove } = ClusterService.methods;
const { status, moveLeader, alarm } = MaintenanceService.methods;
const RETRY_MS = 500;
/** This short probe only guards against a wrong ID: the operator has declared the member dead. */
const DEAD_PROBE_MS = 3000;
const LAG_MS_MAX = 1000;
/** This is added to the command timeout, because a hash reads the whole database. */
const HASH_MS = 600_000;
const REPAIR = `Find the member that differs with "etcdctl endpoint hashkv --cluster". Stop it, run "etcdutl repair" on it with --from-peer for one of the majority, start it, and run "etcdctl alarm disarm". Also remove any member that this command has added: it may have copied the corrupt data.`;
/** These attempts outlast an election. Once the plan is printed, attempts are unlimited. */
const FIRST_SURVEY_ATTEMPTS = 5;
/**
 * These errors are retried. They mean that the survey was outdated, or that a member is still
 * catching up.
 */
const RETRIED: readonly RequestError["errorName"][] = [
  "peerUrlExist",
  "memberNotFound",
  "memberNotLearner",
  "memberNotEnoughStarted",
  "learnerNotReady",
  "notLeader",
  "compacted",
  "futureRev",
  "invalidAuthToken",
  "authOldRevision",
];

export async function replaceMember(
  session: ReplaceSession,
  request: ReplacementRequest,
  write = (text: string): void => void process.stdout.write(text),
): Promise<void> {
  const endpoints = await session.endpoints();
  const client = await session.connect(endpoints, await session.credentials(), {
    isQuiet: true,
    defersLogin: true,
  });
  try {
    await new Replacer(session, client, await observerOf(session, client), write).run(request);
  } catch (error) {
    throw error instanceof CommandError ? error : new CommandError(EXIT_ERROR, errorText(error));
  }
}

class Replacer {
  /** Set by the first step of `run`. */
  private replacement!: Replacement;
  private readonly givenEndpoints: readonly string[];
  private clusterId: bigint | undefined;
  private lastLine = "";
  private hasPlan = false;
  private hasSeenNewMember = false;
  private hasComparedNewMember = false;

  constructor(
    private readonly session: ReplaceSession,
    private readonly client: Client,
    private readonly observer: ObserveOptions,
    private readonly write: (text: string) => void,
  ) {
    this.givenEndpoints = client.pool.endpoints;
  }

  async run(request: ReplacementRequest): Promise<void> {
    this.replacement = resolveReplacement(
      request,
      await this.retry(() => this.list(), FIRST_SURVEY_ATTEMPTS),
    );
    const { oldId, name } = this.replacement;
    const first = await this.retry(async () => {
      const found = await this.survey();
      this.checkDisconnected(found);
      return found;
    }, FIRST_SURVEY_ATTEMPTS);
    this.say(planText(this.replacement, first.members));
    this.hasPlan = true;
    const isDryRun = this.session.flags["dry-run"];
    await this.retry(
      async () => this.mustStoreSameData(await this.survey()),
      isDryRun ? FIRST_SURVEY_ATTEMPTS : undefined,
    );
    if (isDryRun) return;
    this.say(
      `\nIf this command is interrupted, repeat it as: member replace ${resumeArguments(this.replacement)}`,
    );
    for (let hasSteps = true; hasSteps; ) hasSteps = await this.retry(() => this.step());
    this.say(`Replaced ${oldId.toString(16)} with ${name}. Update the endpoints of your clients.`);
    const { alarms } = await this.retry(() => this.call(alarm, {}));
    if (alarms.some((each) => each.memberId === oldId && each.alarm === AlarmType.NOSPACE))
      this.say('The old member has left a NOSPACE alarm. Clear it with "etcdctl alarm disarm".');
  }

  /** A member that this host cannot reach may still vote and replicate. Its peers know. */
  private checkDisconnected({ members, leader }: Survey): void {
    const old = members.find(({ id }) => id === this.replacement.oldId);
    if (old === undefined || old.isHealthy) return;
    // One survey cannot tell a pause from a hang, and `--dead` cannot be undone.
    if (old.condition === "stalled")
      throw new NotReady(
        `${label(old)} is running, but applies no entries; if that lasts, stop it and use --dead`,
      );
    const remote = { Remote: old.id.toString(16) };
    const connected = members.filter(
      ({ report }) => (report?.metrics?.get("etcd_network_active_peers", remote) ?? 0) > 0,
    );
    if (connected.length > 0)
      throw new CommandError(
        EXIT_ERROR,
        `${label(old)} is not healthy from here, but is connected to ${connected.map(label).join(", ")}; add a working address of it to --endpoints, or stop it and use --dead`,
      );
    // Only the leader replicates. An error page must not pass for a lack of connections.
    const isConfirmed = leader.report?.metrics?.get("etcd_server_has_leader") !== undefined;
    if (this.replacement.isDead && !isConfirmed)
      throw new CommandError(
        EXIT_ERROR,
        `cannot confirm that ${label(old)} is lost, because the leader's /metrics is not available at ${leader.endpoint}; make sure that the member is stopped, run "etcdctl member remove ${old.id.toString(16)}", and repeat this command as: member replace ${resumeArguments(this.replacement)}`,
      );
  }

  /** Returns false if nothing remains to be done. */
  private async step(): Promise<boolean> {
    const survey = await this.survey();
    const added = newMember(this.replacement, survey.members);
    if (added !== undefined) this.hasSeenNewMember = true;
    else if (this.hasSeenNewMember) throw new CommandError(EXIT_ERROR, "the new member has been removed");
    const [step] = remainingSteps(this.replacement, survey.members);
    const hasJoined = step === undefined || (step === "remove" && !this.replacement.isDead);
    if (hasJoined && !this.hasComparedNewMember) {
      mustBeHealthy(added!);
      await this.mustStoreSameData(survey);
    }
    if (step === "add") await this.add(survey);
    else if (step === "promote") await this.promote(survey, added!);
    else if (step === "remove") await this.remove(survey, added);
    return step !== undefined;
  }

  private async add({ leader }: Survey): Promise<void> {
    const { name, peerUrls } = this.replacement;
    const { member } = await this.call(memberAdd, { peerUrls: [...peerUrls], isLearner: true }, leader);
    this.say(`Added ${label({ ...member!, name })} as a learner.`);
  }

  private async promote({ members, leader }: Survey, learner: ProbedMember): Promise<void> {
    const { name, peerUrls } = this.replacement;
    if (learner.name === "") {
      const settings = startSettings(name, peerUrls, learner.id, members);
      throw new NotReady(`start ${name} with an empty data directory and these settings:\n${settings}`);
    }
    mustBeHealthy(learner);
    this.say(`Checking that ${name} keeps up with the leader.`);
    // The server accepts a learner with 90% of the log, which can be minutes behind.
    const endMs = performance.now() + this.session.flags["stable-time"] / MILLISECOND;
    do {
      const { raftIndex } = await this.call(status, {}, leader);
      await delay(LAG_MS_MAX);
      const { raftAppliedIndex, leader: known } = await this.call(status, {}, learner);
      if (known !== leader.id) throw new NotReady(`${name} has lost its leader`);
      if (raftAppliedIndex < raftIndex)
        throw new NotReady(`${name} is ${raftIndex - raftAppliedIndex} entries behind`);
    } while (performance.now() < endMs);
    await this.mustStoreSameData(await this.survey(), learner).catch(async (error) => {
      if (!(error instanceof RequestError && error.errorName === "notSupportedForLearner")) throw error;
      // An upstream learner does not serve its hash, so it is compared after the promotion.
      await this.mustStoreSameData(await this.survey());
    });
    await this.mustHaveNoCorruptAlarm();
    await this.call(memberPromote, { id: learner.id }, leader);
    this.say(`Promoted ${label(learner)}.`);
  }

  private async remove({ members, leader }: Survey, added: ProbedMember | undefined): Promise<void> {
    const old = members.find(({ id }) => id === this.replacement.oldId)!;
    const others = members.filter((member) => member !== old && !member.isLearner);
    if (!this.replacement.isDead) mustBeHealthy(added!);
    const { voters, healthy } = countVoters(others);
    if (healthy < quorumOf(voters)) throw new NotReady(`there is no healthy quorum without ${label(old)}`);
    if (old === leader) {
      const [next] = others
        .filter(({ isHealthy }) => isHealthy)
        .sort((a, b) => b.report!.appliedIndex - a.report!.appliedIndex);
      await this.call(moveLeader, { targetId: next!.id }, leader);
      return this.say(`Transferred leadership to ${label(next!)}.`);
    }
    await this.call(memberRemove, { id: old.id }, leader);
    this.say(`Removed ${label(old)}.`);
  }

  /** Throws unless hashes prove that the healthy voters and `learner` store the same data. */
  private async mustStoreSameData({ members, leader }: Survey, learner?: ProbedMember): Promise<void> {
    const added = newMember(this.replacement, members);
    const voters = members.filter(({ isHealthy, isLearner }) => isHealthy && !isLearner);
    const staying = voters.filter(({ id }) => id !== this.replacement.oldId);
    // A slow or corrupt follower must remain replaceable, if two others can confirm each other.
    const needsOld =
      leader.id === this.replacement.oldId || staying.filter((voter) => voter !== added).length < 2;
    const compared = [...(needsOld ? voters : staying), ...(learner ? [learner] : [])];
    if (compared.length > 1) await this.mustHaveEqualHashes(compared);
    this.hasComparedNewMember ||= compared.some(({ id }) => id === added?.id);
  }

  private async mustHaveEqualHashes(members: readonly ProbedMember[]): Promise<void> {
    const contacts = members.map(({ id, endpoint }) => ({ id: id.toString(16), endpoint: endpoint! }));
    const comparison = await compareHashes(this.observer, contacts, HASH_MS);
    if (comparison.result === "equal") return;
    if (comparison.result === "unknown") {
      const message = `cannot compare the members' data: ${comparison.reason.en}`;
      throw comparison.isTemporary ? new NotReady(message) : new CommandError(EXIT_ERROR, message);
    }
    const found = members.map((member, i) => `${label(member)} has hash ${comparison.hashes[i]!.hash}`);
    throw new CommandError(EXIT_ERROR, `the members store different data: ${found.join(", ")}. ${REPAIR}`);
  }

  private async mustHaveNoCorruptAlarm(): Promise<void> {
    const { alarms } = await this.call(alarm, {});
    if (alarms.some((each) => each.alarm === AlarmType.CORRUPT))
      throw new CommandError(EXIT_ERROR, `a CORRUPT alarm is active. ${REPAIR}`);
  }

  private async list(): Promise<readonly Member[]> {
    const listed = await this.call(memberList, { linearizable: true }).catch((error) => {
      throw isTransient(error) ? new NotReady(`cannot reach a quorum: ${errorText(error)}`) : error;
    });
    // In another cluster's list, the old member would appear to have been removed already.
    this.clusterId ??= listed.header!.clusterId;
    if (listed.header!.clusterId !== this.clusterId)
      throw new CommandError(EXIT_ERROR, "the endpoints belong to different clusters");
    return listed.members;
  }

  private async survey(): Promise<Survey> {
    const listed = await this.list();
    const endpoints = await Promise.all(listed.map((member) => this.locate(member)));
    const contacts = listed.flatMap(({ id }, i) =>
      endpoints[i] ? [{ id: id.toString(16), endpoint: endpoints[i] }] : [],
    );
    const results = await survey(this.observer, contacts);
    const members = listed.map((member, i): ProbedMember => {
      const result = results.get(member.id.toString(16)) ?? { condition: "unreachable" };
      return { ...member, ...result, endpoint: endpoints[i], isHealthy: isWorking(result.condition) };
    });
    const leader = members.find(({ report }) => report?.isLeader);
    if (leader === undefined) throw new NotReady("cannot reach the leader; add its address to --endpoints");
    // The given endpoints may include only the member that is removed.
    const voters = members.flatMap(({ endpoint, isLearner }) => (endpoint && !isLearner ? [endpoint] : []));
    this.client.pool.replace([...new Set([...voters, ...this.givenEndpoints])]);
    await this.mustHaveNoCorruptAlarm();
    // The new member copies the leader's data, and only healthy members are compared.
    if (!leader.isHealthy) throw new NotReady(`the leader ${label(leader)} applies no entries`);
    return { members, leader };
  }

  /**
   * Finds an endpoint at which this member responds. Its advertised URLs may be unreachable from
   * here, or lead to another member, as localhost does.
   */
  private async locate(member: Member): Promise<string | undefined> {
    const isDead = this.replacement.isDead && member.id === this.replacement.oldId;
    if (member.name === "" || (isDead && this.hasPlan)) return undefined;
    const timeoutMs = isDead ? DEAD_PROBE_MS : this.session.timeoutMs;
    const done = new AbortController();
    const advertised = member.clientUrls.filter((url) => keepsTls(url, this.observer.endpoints));
    const attempts = [...new Set([...advertised, ...this.givenEndpoints])].map(async (endpoint) => {
      const { header } = await this.client.unary(status, {}, { endpoint, timeoutMs, signal: done.signal });
      if (header?.memberId !== member.id || header.clusterId !== this.clusterId)
        throw new NotReady("another member");
      return endpoint;
    });
    const found = await Promise.any(attempts).catch(() => undefined);
    done.abort();
    return found;
  }

  private call<Request, Response>(
    method: Method<Request, Response>,
    request: Partial<Request>,
    to?: ProbedMember,
  ) {
    const timeoutMs = this.session.timeoutMs;
    return this.client.unary(method, request, { endpoint: to?.endpoint, timeoutMs });
  }

  private async retry<T>(attempt: () => Promise<T>, attempts = Number.POSITIVE_INFINITY): Promise<T> {
    for (let made = 1; ; made++) {
      try {
        return await attempt();
      } catch (error) {
        const isRetried =
          error instanceof RequestError
            ? isTransient(error) || RETRIED.includes(error.errorName)
            : error instanceof NotReady;
        if (!isRetried || made >= attempts) throw error;
        this.say(`Waiting: ${errorText(error)}`);
      }
      await delay(RETRY_MS);
    }
  }

  private say(line: string): void {
    if (line !== this.lastLine) this.write(reportText(line.split("\n")));
    this.lastLine = line;
  }
}

function mustBeHealthy(member: ProbedMember): void {
  if (!member.isHealthy)
    throw new NotReady(`${label(member)} is not healthy at ${member.clientUrls.join(",")}`);
}

/** The settings with which the new member must be started. */
export function startSettings(
  name: string,
  peerUrls: readonly string[],
  id: bigint,
  members: readonly Member[],
): string {
  const cluster = members.flatMap((member) =>
    member.peerUrls.map((url) => `${member.id === id ? name : member.name}=${url}`),
  );
  return [
    "",
    `ETCD_NAME=${JSON.stringify(name)}`,
    `ETCD_INITIAL_CLUSTER=${JSON.stringify(cluster.join(","))}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=${JSON.stringify(peerUrls.join(","))}`,
    'ETCD_INITIAL_CLUSTER_STATE="existing"',
    "",
  ].join("\n");
}
