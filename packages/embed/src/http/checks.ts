/**
 * `/livez` and `/readyz`, with all checks or a single one. All checks of a request run at the same
 * time. Their lines are sorted by name.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import type { Routes } from "@etcd-ts/http";
import {
  type Exchange,
  NO_SNIFF,
  onlyGet,
  PLAIN_TEXT,
  type RequestUrl,
  respondWithError,
} from "@etcd-ts/http";
import type { MemberHandle } from "@etcd-ts/server";
import { probe, whileConnected } from "./health.ts";

/** Calls `onEnd` once, with undefined or with the reason why the check failed. */
type Check = (onEnd: (failure: string | undefined) => void) => void;

type Checks = ReadonlyMap<string, Check>;

export type CheckKind = "livez" | "readyz";

/** The results of a check since the start, and the last one. */
export interface CheckCounters {
  readonly kind: CheckKind;
  readonly name: string;
  passes: boolean;
  success: number;
  error: number;
}

const ALARM_CORRUPT = 2;

export class CheckEndpoints {
  readonly counters: CheckCounters[] = [];
  private readonly log: Logger;
  private readonly kinds: ReadonlyMap<CheckKind, Checks>;

  constructor(handle: MemberHandle, log: Logger) {
    this.log = log;
    this.kinds = new Map([
      ["livez", new Map([["serializable_read", readCheck(handle, false)]])],
      [
        "readyz",
        new Map([
          ["data_corruption", corruptionCheck(handle)],
          ["linearizable_read", readCheck(handle, true)],
          ["non_learner", learnerCheck(handle)],
          ["serializable_read", readCheck(handle, false)],
        ]),
      ],
    ]);
  }

  addTo(routes: Routes): void {
    for (const [kind, checks] of this.kinds) {
      const all = (exchange: Exchange, url: RequestUrl) =>
        this.serve(kind, this.withoutExcluded(checks, url), exchange, url);
      routes.add(`/${kind}`, onlyGet(all));
      for (const [name, check] of checks) {
        const one = (exchange: Exchange, url: RequestUrl) =>
          this.serve(kind, new Map([[name, check]]), exchange, url);
        routes.add(`/${kind}/${name}`, onlyGet(one));
      }
    }
  }

  private withoutExcluded(checks: Checks, { query }: RequestUrl): Checks {
    const excluded = query.getAll("exclude").filter((name) => name !== "");
    const unknown = excluded.filter((name) => !checks.has(name));
    if (unknown.length > 0) {
      this.log.warn(HERE, "some health checks cannot be excluded", {
        "missing-health-checks": unknown.map((name) => JSON.stringify(name)).join(","),
      });
    }
    return new Map([...checks].filter(([name]) => !excluded.includes(name)));
  }

  private serve(kind: CheckKind, checks: Checks, exchange: Exchange, { query }: RequestUrl): void {
    const lines = new Map<string, string>();
    const client = whileConnected(exchange);
    const isVerbose = query.has("verbose");
    let failures: string[] = [];
    const finish = () => {
      const text = [...checks.keys()].map((name) => `${lines.get(name)}\n`).join("");
      if (failures.length > 0) return this.reject(kind, client.exchange, text, failures);
      client.exchange?.respond(200, [PLAIN_TEXT, NO_SNIFF], isVerbose ? `${text}ok\n` : "ok\n");
    };
    let waiting = checks.size;
    if (waiting === 0) return finish();
    for (const [name, check] of checks) {
      check((failure) => {
        this.count(kind, name, failure === undefined);
        lines.set(name, failure === undefined ? `[+]${name} ok` : `[-]${name} failed: ${failure}`);
        if (failure !== undefined) failures = [...failures, name];
        waiting--;
        if (waiting === 0) finish();
      });
    }
  }

  private reject(
    kind: CheckKind,
    exchange: Exchange | undefined,
    lines: string,
    failures: readonly string[],
  ): void {
    this.log.error(HERE, "Health check error", {
      path: `/${kind}`,
      reason: lines,
      "failed-checks": failures.join(","),
      "status-code": 503,
    });
    if (exchange !== undefined) respondWithError(exchange, 503, lines);
  }

  private count(kind: CheckKind, name: string, passes: boolean): void {
    let counters = this.counters.find((it) => it.kind === kind && it.name === name);
    if (counters === undefined) {
      counters = { kind, name, passes, success: 0, error: 0 };
      this.counters.push(counters);
    }
    counters.passes = passes;
    if (passes) counters.success++;
    else counters.error++;
  }
}

function readCheck(handle: MemberHandle, linearizable: boolean): Check {
  return (onEnd) => probe(handle, linearizable, (error) => onEnd(error?.message));
}

function corruptionCheck({ view }: MemberHandle): Check {
  return (onEnd) => onEnd(view.alarms.isActive(ALARM_CORRUPT) ? "alarm activated: CORRUPT" : undefined);
}

function learnerCheck({ view }: MemberHandle): Check {
  return (onEnd) => onEnd(view.isLearner ? "not supported for learner" : undefined);
}
