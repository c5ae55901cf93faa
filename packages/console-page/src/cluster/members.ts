/**
 * Polls each member on its own, so that none delays another. Nothing here needs a quorum or enters
 * the raft log.
 *
 * Every request passes through the page's server. So a member counts as silent only if other
 * responses have arrived meanwhile. If none do, nothing is known, and the last state is stale.
 */

import { errorMessage } from "@etcd-ts/base";
import { RequestError } from "@etcd-ts/client/browser";
import { Code } from "@etcd-ts/client/raw";
import { conditionOf, lacksEntries, Metrics, stateOf } from "@etcd-ts/ops";
import { PROBE_PATH } from "@etcd-ts/ops/doctor";
import type { Member, StatusResponse } from "@etcd-ts/proto";
import { useLayoutEffect, useState } from "preact/hooks";
import { etcd, httpGet, membership, pause } from "../session.ts";
import { t } from "../ui/locale.ts";
import type { MemberState } from "./health.ts";

type Reading = Omit<MemberState, keyof Member>;

interface Poll {
  reading: Reading;
  /** Since when a response is outstanding. */
  askedMs: number | undefined;
  /** A rejected token causes a login, which must not be repeated with every poll. */
  statusDueMs: number;
  hasPageFailed?: boolean;
}

interface Snapshot {
  readonly members: readonly MemberState[];
  /** The time of the last response, if that is too long ago. */
  readonly staleSinceMs?: number;
}

const RENDER_MS = 500;
/** Polls are frequent enough to show an election, which takes a second or two. */
const POLL_MS = 500;
const SCRAPE_MS = 1000;
const SILENT_MS = 1000;
/** The first request gets more time, because it also has to open connections. */
const FIRST_SILENT_MS = 3000;
const STALE_MS = 2000;
const TIMEOUT_MS = 4000;
const REJECTED_PAUSE_MS = 5000;
const NOTHING = { scrapedMs: 0, entriesBehind: 0 };

export function useMembers(): Snapshot {
  const [snapshot, setSnapshot] = useState<Snapshot>({ members: [] });
  useLayoutEffect(() => {
    const poller = new Poller(() => render());
    const render = () => document.hidden || setSnapshot(poller.snapshot());
    const timer = setInterval(render, RENDER_MS);
    const unsubscribe = membership.subscribe(render);
    return () => {
      unsubscribe();
      clearInterval(timer);
      poller.polls.clear();
    };
  }, []);
  return snapshot;
}

/** The most advanced status. A deposed leader may not know of the newer term yet. */
export function newestStatus(members: readonly MemberState[]): StatusResponse | undefined {
  return members
    .flatMap(({ status }) => status ?? [])
    .sort((a, b) => b.raftTerm - a.raftTerm || b.raftIndex - a.raftIndex)[0];
}

class Poller {
  /** The polls, by member ID and URLs. A poll ends when it is removed from this map. */
  readonly polls = new Map<string, Poll>();
  private heardMs = Date.now();
  /** Whether a request has failed to reach the page's server since `heardMs`. */
  private isCutOff = false;
  private members: readonly MemberState[] = [];

  /** `onChange` is called when the condition of a member has changed. */
  constructor(private readonly onChange: () => void) {}

  /** Also starts and ends polls, as members come and go. */
  snapshot(): Snapshot {
    const listed = new Map(membership.peek()?.members.map((it) => [`${it.id} ${it.clientUrls}`, it]));
    for (const key of this.polls.keys()) if (!listed.has(key)) this.polls.delete(key);
    const members = [...listed].map(([key, member]): MemberState => {
      if (!this.polls.has(key)) void this.run(key, member);
      const { reading, askedMs = this.heardMs } = this.polls.get(key)!;
      return this.heardMs - askedMs < (reading.condition === "waiting" ? FIRST_SILENT_MS : SILENT_MS)
        ? { ...member, ...reading }
        : { ...member, ...NOTHING, endpoint: reading.endpoint, condition: "silent" };
    });
    if (!this.isStale || this.members.length === 0) this.members = members;
    return { members: this.members, ...(this.isStale && { staleSinceMs: this.heardMs }) };
  }

  private get isStale(): boolean {
    return this.isCutOff || Date.now() - this.heardMs > STALE_MS;
  }

  private async run(key: string, { id, clientUrls }: Member): Promise<void> {
    const [endpoint = ""] = clientUrls;
    const reading = { ...NOTHING, endpoint, condition: endpoint ? "waiting" : "unstarted" } as const;
    const poll: Poll = { reading, askedMs: undefined, statusDueMs: 0 };
    this.polls.set(key, poll);
    for (let i = 0; endpoint && this.polls.get(key) === poll; await pause(POLL_MS)) {
      if (document.hidden) continue;
      poll.askedMs ??= Date.now();
      const result = await this.read(id, clientUrls[i % clientUrls.length]!, poll);
      if (!result?.report) i++;
      if (result === undefined) continue;
      this.onResponse();
      const hasChanged = result.condition !== poll.reading.condition;
      poll.reading = result;
      poll.askedMs = undefined;
      if (hasChanged && this.polls.get(key) === poll) this.onChange();
    }
  }

  private lacksEntries(id: bigint): boolean {
    return [...this.polls.values()].some(
      ({ reading: { metrics, scrapedMs } }) =>
        Date.now() - scrapedMs < SCRAPE_MS + STALE_MS && lacksEntries(metrics, id.toString(16)),
    );
  }

  /** After a gap, what was read before it says nothing about the present. */
  private onResponse(): void {
    if (this.isStale)
      for (const poll of this.polls.values()) {
        const { endpoint } = poll.reading;
        if (endpoint) poll.reading = { ...NOTHING, endpoint, condition: "waiting" };
        poll.askedMs &&= Date.now();
      }
    this.isCutOff = false;
    this.heardMs = Date.now();
  }

  /**
   * Undefined if there is no response. A page comes first, because only that reports a refused
   * connection at once, and because it needs no token, which cannot be renewed without a quorum.
   */
  private async read(id: bigint, endpoint: string, poll: Poll): Promise<Reading | undefined> {
    const indexes = [...this.polls.values()].map(({ reading }) => reading.report?.committedIndex ?? 0);
    let { metrics, scrapedMs } = poll.reading;
    let error = "";
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    try {
      const isDue = Date.now() - scrapedMs >= SCRAPE_MS;
      const { text } = await httpGet(endpoint, isDue ? "/metrics" : PROBE_PATH, signal);
      if (isDue) [metrics, scrapedMs] = [Metrics.parse(text), Date.now()];
      if (!metrics?.get("etcd_server_id", { server_id: id.toString(16) })) metrics = undefined;
    } catch (failure) {
      this.isCutOff ||= failure instanceof TypeError;
      if (failure instanceof TypeError || isTimeout(failure)) return undefined;
      [metrics, scrapedMs, error] = [undefined, 0, errorMessage(failure).trim()];
      if (error === "connection refused") return { ...NOTHING, endpoint, condition: "refused" };
    }
    // A member that dies resets the connection. The next attempt tells more than a status would.
    const isFirstFailure = error !== "" && !poll.hasPageFailed;
    poll.hasPageFailed = error !== "";
    if (isFirstFailure) return undefined;
    let status: StatusResponse | undefined;
    try {
      // The metrics can stand in for a status that is late.
      const timeoutMs = metrics
        ? Math.max(SILENT_MS / 2, poll.askedMs! + 0.9 * SILENT_MS - Date.now())
        : TIMEOUT_MS;
      if (!metrics || Date.now() >= poll.statusDueMs)
        status = await etcd.raw.maintenance.status({}, { endpoint, timeoutMs, isSingleAttempt: true });
    } catch (failure) {
      if (!isTimeout(failure)) poll.statusDueMs = Date.now() + REJECTED_PAUSE_MS;
      if (!isTimeout(failure) || error === "") error = errorMessage(failure);
    }
    if (status && status.header!.memberId !== id) {
      error = t("Another member responds at its URL.", "其 URL 上响应的是另一个成员。");
      status = undefined;
    }
    if (!status && !metrics) return { ...NOTHING, endpoint, condition: "unreachable", error };
    const report = stateOf({ status, metrics, atMs: Date.now() });
    const entriesBehind = Math.max(0, Math.max(...indexes) - report.appliedIndex);
    return {
      endpoint,
      ...conditionOf(report, entriesBehind > 0 || this.lacksEntries(id), poll.reading, Date.now()),
      report,
      status,
      metrics,
      scrapedMs,
      isUpstream: metrics && metrics.get("etcd_server_page_checksums") === undefined,
      entriesBehind,
    };
  }
}

function isTimeout(error: unknown): boolean {
  if (error instanceof RequestError) return error.code === Code.DeadlineExceeded;
  return error instanceof DOMException;
}
