/**
 * Planted bugs that need a cluster: a violated rule of raft, or a member that deviates from the
 * others.
 */

import { Entry, ERRORS, type HardState, type Message, MessageType } from "@etcd-ts/proto";
import type { Member, Proposal } from "@etcd-ts/server";
import { NO_RETENTION } from "@etcd-ts/storage";
import type { PlantedBug } from "../planted-bugs.ts";

const SKIPPED_EVERY = 40;

/** Private parts of a member's raft driver that a planted bug changes. */
interface DriverParts {
  readonly node: { readonly raft: RaftParts };
  readonly storage: { append(entries: readonly Entry[]): void };
  readonly appends: { loggedState: HardState; onHardStateLogged(state: HardState): void };
}

interface WriteParts {
  readonly queue: { add(proposal: Proposal): void; putBack(proposals: readonly Proposal[]): void };
}

interface RaftParts {
  term: number;
  vote: bigint;
  lead: bigint;
  step(message: Message): unknown;
  readonly log: { matchTerm(term: number, index: number): boolean; lastIndex(): number };
}

export function plantInClusterMember(bug: PlantedBug | undefined, name: string, member: Member): void {
  const { node, storage, appends } = member.raft as unknown as DriverParts;
  const { raft } = node;
  switch (bug) {
    case "votes-twice": {
      const { step } = raft;
      raft.step = (message) => {
        // A candidate without its own vote would fail an assertion before the checker is tested.
        if (message.type === MessageType.Vote && message.term === raft.term && raft.vote !== member.id) {
          raft.vote = 0n;
          raft.lead = 0n;
        }
        return step.call(raft, message);
      };
      // Otherwise an assertion would stop the member before the checker can be tested.
      const { onHardStateLogged } = appends;
      appends.onHardStateLogged = (state) => {
        appends.loggedState = { ...appends.loggedState, vote: 0n };
        onHardStateLogged.call(appends, state);
      };
      return;
    }
    case "append-unchecked":
      raft.log.matchTerm = (_term, index) => index <= raft.log.lastIndex();
      return;
    case "overwritten-entry-sent": {
      const { catchUps } = member;
      const [{ append }, { onRead }] = [storage, catchUps];
      const first = new Map<number, Entry>();
      storage.append = (entries) => {
        for (const entry of entries) if (!first.has(entry.index)) first.set(entry.index, entry);
        append.call(storage, entries);
      };
      catchUps.onRead = (follower, result) => {
        if (result.kind !== "entries") return onRead.call(catchUps, follower, result);
        const entries = result.entries.map((entry) => first.get(entry.index) ?? entry);
        onRead.call(catchUps, follower, { ...result, entries });
      };
      return;
    }
    case "retention-ignored":
      Object.defineProperty(member.catchUps, "retention", { value: NO_RETENTION });
      return;
    case "entry-skipped": {
      if (name !== "m1") return;
      const { onCommittedEntries } = member;
      const skipped = ({ type, term, index, data }: Entry) =>
        new Entry(type, term, index, type === 0 && index % SKIPPED_EVERY === 0 ? undefined : data);
      member.onCommittedEntries = (entries) => onCommittedEntries.call(member, entries.map(skipped));
      return;
    }
    case "read-without-barrier":
      Object.defineProperty(member.reads, "needsNoBarrier", { get: () => member.isLeader });
      return;
    case "lease-extended-once":
    case "lease-extension-dropped": {
      const { lessor } = member;
      const { promote } = lessor;
      const isOnce = bug === "lease-extended-once";
      lessor.promote = (nowMs, extendMs) =>
        isOnce ? promote.call(lessor, nowMs, extendMs, extendMs) : promote.call(lessor, nowMs, 2 * extendMs);
      return;
    }
    case "retried-early":
      Object.defineProperty(member.state, "appliedTerm", { get: () => raft.term });
      return;
    case "retried-after-snapshot":
      member.writes.onSnapshotInstalled = () => {};
      return;
    case "retried-last":
    case "never-retried": {
      const { queue } = member.writes as unknown as WriteParts;
      queue.putBack = (proposals) => {
        for (const proposal of proposals) {
          if (bug === "retried-last") queue.add(proposal);
          else proposal.fail(ERRORS.timeoutDueToLeaderFail);
        }
      };
      return;
    }
    case "proposal-term-ignored":
      member.onForwarded = (entries) => member.writes.addForwarded(entries, 0);
      return;
    case "former-leader-presumed-stopped":
    case "former-leader-never-stops":
      member.raft.hasRespondedInTerm = () => bug === "former-leader-presumed-stopped";
      return;
    case "expiry-before-renewal":
      Object.defineProperty(member.expiryClock, "timeMs", { get: () => member.nowMs, set() {} });
      return;
    case "false-hint-forgotten":
      Object.defineProperty(member.lessor, "lifetimeMsMax", { value: 0 });
      return;
    case "old-leader-followed":
      member.raft.isUpToDate = () => false;
      return;
    case "future-watch-too-early": {
      const { watches } = member;
      const { create } = watches;
      watches.create = (stream, spec) => {
        const startRevision = Math.min(spec.startRevision, member.store.currentRevision);
        create.call(watches, stream, { ...spec, startRevision });
      };
      return;
    }
    case "line-ignored": {
      const { store } = member;
      const { range } = store;
      store.range = (request) =>
        range.call(store, request.maxCreateRevision === 0 ? request : { ...request, maxCreateRevision: 1 });
      return;
    }
    case "permissions-ignored": {
      const plant = () => {
        member.auth.readError = () => undefined;
        member.auth.writeError = () => undefined;
      };
      plant();
      // A snapshot replaces the auth store. Without the bug there, the members would diverge first.
      const { onDatabaseReceived } = member;
      member.onDatabaseReceived = (received) => {
        onDatabaseReceived.call(member, received);
        plant();
      };
      return;
    }
    case "roles-forgotten":
      if (name === "m1") member.auth.addRole = () => undefined;
      return;
    case "auth-not-in-snapshot": {
      const { onDatabaseReceived } = member;
      member.onDatabaseReceived = (received) => {
        onDatabaseReceived.call(member, received);
        (member.auth as unknown as { isOn: boolean }).isOn = false;
      };
    }
  }
}
