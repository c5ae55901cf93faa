/**
 * `/health`: a single response for load balancers. The first check that fails decides.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import { type Exchange, PLAIN_TEXT, type RequestUrl, respondWithError } from "@etcd-ts/http";
import type { Status } from "@etcd-ts/proto";
import { type MemberHandle, type MemberView, ProbeRead } from "@etcd-ts/server";

/** Number of responses since the start. */
export interface HealthCounters {
  success: number;
  failures: number;
}

interface ProbeClient {
  /** Undefined once the client has disconnected. */
  readonly exchange: Exchange | undefined;
}

/**
 * A member has no leader for a moment during a leadership transfer. The wait for the next one ends
 * well within a probe's usual timeout of one second.
 */
const LEADER_POLL_MS = 25;
const LEADER_POLLS_MAX = 20;

const ALARM_NONE = 0;
const ALARM_NAMES: Readonly<Record<number, string>> = { 1: "NOSPACE", 2: "CORRUPT" };

export class HealthEndpoint {
  readonly counters: HealthCounters = { success: 0, failures: 0 };

  constructor(
    private readonly handle: MemberHandle,
    private readonly log: Logger,
  ) {}

  serve(exchange: Exchange, { query }: RequestUrl): void {
    const member = this.handle.view;
    const serializable = query.get("serializable") === "true";
    const alarm = activeAlarm(member, query.getAll("exclude"));
    if (alarm !== undefined) {
      const text = `memberID:${alarm.memberId} alarm:${alarm.name}`;
      this.log.warn(HERE, "serving /health false due to an alarm", { alarm: text });
      return this.fail(exchange, `ALARM ${alarm.name}`);
    }
    const client = whileConnected(exchange);
    if (serializable) this.read(client, false);
    else this.awaitLeader(client, LEADER_POLLS_MAX);
  }

  private awaitLeader(client: ProbeClient, pollsLeft: number): void {
    if (this.handle.view.hasLeader) return this.read(client, true);
    if (pollsLeft === 0 || client.exchange === undefined) {
      this.log.warn(HERE, "serving /health false; no leader");
      return this.fail(client.exchange, "RAFT NO LEADER");
    }
    setTimeout(() => this.awaitLeader(client, pollsLeft - 1), LEADER_POLL_MS).unref();
  }

  private read(client: ProbeClient, linearizable: boolean): void {
    probe(this.handle, linearizable, (error) => {
      if (error === undefined) this.succeed(client.exchange);
      else {
        this.log.warn(HERE, "serving /health false; Range fails", { error: error.message });
        this.fail(client.exchange, `RANGE ERROR:${error.message}`);
      }
    });
  }

  private succeed(exchange: Exchange | undefined): void {
    this.counters.success++;
    this.log.debug(HERE, "/health OK", { "status-code": 200 });
    exchange?.respond(200, [PLAIN_TEXT], '{"health":"true","reason":""}');
  }

  private fail(exchange: Exchange | undefined, reason: string): void {
    this.counters.failures++;
    const output = JSON.stringify({ health: "false", reason });
    this.log.warn(HERE, "/health error", { output, "status-code": 503 });
    if (exchange !== undefined) respondWithError(exchange, 503, output);
  }
}

/**
 * Without a quorum, a probe waits for seconds. It must not retain a request that was reset, because
 * that no longer counts toward the memory budget.
 */
export function whileConnected(exchange: Exchange): ProbeClient {
  const client: { exchange: Exchange | undefined } = { exchange };
  exchange.onDisconnect = () => {
    client.exchange = undefined;
  };
  return client;
}

export function probe(
  handle: MemberHandle,
  linearizable: boolean,
  onEnd: (error: Status | undefined) => void,
): void {
  handle.submit((member) => member.read(new ProbeRead(member, linearizable, onEnd)));
}

interface ActiveAlarm {
  readonly memberId: bigint;
  readonly name: string;
}

function activeAlarm(member: MemberView, excluded: readonly string[]): ActiveAlarm | undefined {
  for (const { memberId, alarm } of member.alarms.list(ALARM_NONE)) {
    const name = ALARM_NAMES[alarm] ?? "UNKNOWN";
    if (!excluded.includes(name)) return { memberId, name };
  }
  return undefined;
}
