/**
 * A short run in which the leader changes while clients pipeline calls, and do not retry. Random
 * faults accompany the change, and end well before the request timeout. So a call may fail only for
 * a reason that `docs/internals/decisions/repeated-proposals.md` lists, or if its own member ends.
 */

import { errorStack, type Random, SeededRandom } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import type { Member, Proposal } from "@etcd-ts/server";
import type { PlantedBug } from "../planted-bugs.ts";
import { asRoot, send } from "../workload/endpoint.ts";
import type { Operation } from "../workload/history.ts";
import { drawNetworkConditions } from "./cluster-plan.ts";
import { Disturbances } from "./disturbances.ts";
import { FaultCounts } from "./fault-counts.ts";
import { Operator } from "./operator.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";
import { CALM } from "./simulated-network.ts";

const HEARTBEAT_MS = 50;
const ELECTION_MS = 500;
/** The request timeout is six seconds. */
const FAULTS_MS = 1800;
const STEP_MS = 20;
const CALLS_PER_STEP = 2;

export interface LeaderChangesResult {
  readonly faults: readonly string[];
  /** The faults that happened, and how the calls ended. */
  readonly counts: FaultCounts;
}

export function runLeaderChanges(seed: number, bug?: PlantedBug): LeaderChangesResult {
  const counts = new FaultCounts();
  try {
    return { faults: new LeaderChangesRun(seed, counts, bug).run(), counts };
  } catch (error) {
    return { faults: [errorStack(error)], counts };
  }
}

/** One connection to one run of a member. */
interface Connection {
  readonly at: ClusterMember;
  readonly member: Member;
  readonly origin: ReturnType<typeof asRoot>;
  openCalls: number;
  /** The writes that the member has queued, in order. */
  readonly proposals: Proposal[];
  /** Those of them that had an attempt when the member last installed a snapshot. */
  beforeSnapshot: readonly Proposal[];
}

class LeaderChangesRun {
  private readonly random: Random;
  private readonly script: ScriptedCluster;
  private readonly connections = new Map<Member, Connection>();
  private readonly faults: string[] = [];
  private calls = 0;

  constructor(
    seed: number,
    private readonly counts: FaultCounts,
    bug: PlantedBug | undefined,
  ) {
    const random = new SeededRandom(seed);
    this.random = random;
    const settings = {
      heartbeatMs: HEARTBEAT_MS,
      electionMs: ELECTION_MS,
      earlyElection: random.below(4) > 0,
      strictReconfigCheck: random.below(2) === 0,
      snapshotCatchupEntries: random.below(2) === 0 ? 100_000 : 5 + random.below(20),
      appendBytesMax: random.below(2) === 0 ? 300 : 4000,
    };
    this.script = new ScriptedCluster(seed, { members: 3 + random.below(3), settings }, bug);
  }

  run(): readonly string[] {
    const { script, random, counts } = this;
    const { cluster, scheduler, observer } = script;
    const operator = new Operator(cluster, scheduler, random, counts);
    const disturbances = new Disturbances(cluster, operator, scheduler, random, counts);
    cluster.network.conditions = { ...drawNetworkConditions(random), losses: 0 };
    operator.start();
    disturbances.start();
    for (let i = 0; i < 2; i++) scheduler.after(random.below(FAULTS_MS), () => disturbances.disturbLeader());
    for (let atMs = 0; atMs < FAULTS_MS; atMs += STEP_MS) {
      for (let i = 0; i < CALLS_PER_STEP; i++) scheduler.after(random.below(STEP_MS), () => this.call());
      script.pass(STEP_MS);
    }
    disturbances.end();
    cluster.network.conditions = CALM;
    this.endTermOfLostMessages();
    script.until(() => this.openCalls === 0);
    operator.end();
    counts.add("terms", observer.leaders.terms);
    counts.add("attempts repeated", observer.attempts.repeated);
    return [...this.faults, ...observer.faults];
  }

  /** A write whose message was lost waits for the next term, so the run makes sure of one. */
  private endTermOfLostMessages(): void {
    const { script } = this;
    const { cluster, observer, scheduler } = script;
    const { terms } = observer.leaders;
    const startMs = scheduler.nowMs;
    script.until(() => this.openCalls === 0 || scheduler.nowMs > startMs + 2 * HEARTBEAT_MS);
    script.until(() => {
      if (this.openCalls === 0 || observer.leaders.terms > terms) return true;
      for (const { simulated } of cluster.running) {
        simulated.dispatch((member) => {
          const successor = member.isLeader ? member.successor() : undefined;
          if (successor !== undefined) member.moveLeader(successor, () => {});
        });
      }
      return false;
    }, HEARTBEAT_MS);
  }

  private get openCalls(): number {
    const live = [...this.connections.values()].filter((connection) => !hasEnded(connection));
    return live.reduce((sum, { openCalls }) => sum + openCalls, 0);
  }

  private call(): void {
    const { random, script } = this;
    const { members } = script.cluster;
    const at = members[random.below(members.length)]!;
    const { member } = at.simulated;
    if (member === undefined || !member.isPublished || member.isLearner || at.process.isPaused) return;
    const connection = this.connections.get(member) ?? this.connect(at, member);
    const operation: Operation =
      random.below(4) === 0
        ? { kind: "get", key: "k", atRevision: 0 }
        : { kind: "put", key: "k", value: `${++this.calls}` };
    const place = connection.proposals.length;
    let proposal: Proposal | undefined;
    connection.openCalls++;
    const onResult = (_: unknown, error?: Status) => {
      connection.openCalls--;
      if (error === undefined) return this.counts.add("calls succeeded");
      const cause = this.causeOf(error, connection, proposal);
      if (cause !== undefined) this.counts.add(`calls failed: ${cause}`);
      else this.faults.push(`a ${operation.kind} at ${at.name} failed without a cause: ${error.message}`);
    };
    send(at.simulated, operation, onResult, connection.origin);
    proposal = connection.proposals[place];
  }

  private causeOf(error: Status, connection: Connection, proposal: Proposal | undefined): string | undefined {
    const { cluster, observer } = this.script;
    const { id } = connection.member;
    const isRemoved = cluster.running.some(({ simulated }) => simulated.member!.membership.isRemoved(id));
    if (hasEnded(connection) || isRemoved) return "its member stopped or was removed";
    if (proposal === undefined || !error.message.startsWith(ERRORS.timeout.message)) return undefined;
    if (connection.beforeSnapshot.includes(proposal)) return "its member installed a snapshot";
    return observer.attempts.isOvertaken(proposal) ? "a later write overtook it" : undefined;
  }

  private connect(at: ClusterMember, member: Member): Connection {
    const origin = asRoot();
    const connection: Connection = {
      at,
      member,
      origin,
      openCalls: 0,
      proposals: [],
      beforeSnapshot: [],
    };
    this.connections.set(member, connection);
    const { propose, onDatabaseReceived } = member;
    member.propose = (proposal) => {
      if (proposal.client === origin.peer) connection.proposals.push(proposal);
      propose.call(member, proposal);
    };
    member.onDatabaseReceived = (received) => {
      const { attempts } = this.script.observer;
      connection.beforeSnapshot = connection.proposals.filter((proposal) => attempts.hasAttempt(proposal));
      onDatabaseReceived.call(member, received);
    };
    return connection;
  }
}

function hasEnded({ at, member }: Connection): boolean {
  return at.simulated.member !== member || member.isStopped;
}
