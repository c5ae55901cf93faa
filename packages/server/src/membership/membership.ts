/**
 * The members of the cluster, its version, and whether a downgrade is running. They are kept in
 * memory, and every change is also written to the buckets `members`, `members_removed` and
 * `cluster`.
 *
 * Invariants: an id is never both present and removed. A removed id never comes back. No two
 * members share a peer URL. Only the applier makes changes, in the order of the log, so that
 * all members have the same.
 *
 * Not responsible for: raft's configuration (it follows the same entries) and connections to peers.
 */

import { equalBytes, utf8Bytes, utf8String } from "@etcd-ts/base";
import type { ConfChange, ConfState } from "@etcd-ts/proto";
import type { Backend, BucketName } from "@etcd-ts/storage";
import { changeError, type MembershipError } from "./change-rules.ts";
import { goJsonString, parseGoJson } from "./go-json.ts";
import { decodeMemberRecord, encodeMemberRecord, type MemberRecord, memberKey } from "./member-record.ts";

export interface DowngradeInfo {
  /** The version is like `3.6.0`, or empty if no downgrade was ever requested. */
  readonly targetVersion: string;
  readonly enabled: boolean;
}

const NO_DOWNGRADE: DowngradeInfo = { targetVersion: "", enabled: false };
const REMOVED = utf8Bytes("removed");
const CLUSTER_VERSION_KEY = utf8Bytes("clusterVersion");
const DOWNGRADE_KEY = utf8Bytes("downgrade");

export class Membership {
  /** The records are keyed by id. A changed member gets a new object. */
  private readonly present = new Map<bigint, MemberRecord>();
  private readonly removedIds = new Set<bigint>();
  /** Replaced by each change of a member. */
  cluster: ClusterView = viewOf([]);
  private versionText: string | undefined;
  private downgradeInfo: DowngradeInfo = NO_DOWNGRADE;

  constructor(private readonly backend: Backend) {}

  /** Loads a record at start. Records of other buckets are ignored. */
  restore(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    switch (bucket) {
      case "members":
        return this.restoreMember(utf8String(key), utf8String(value));
      case "members_removed":
        this.removedIds.add(BigInt(`0x${utf8String(key)}`));
        return;
      case "cluster":
        if (equalBytes(key, CLUSTER_VERSION_KEY)) this.versionText = utf8String(value);
        else if (equalBytes(key, DOWNGRADE_KEY)) this.downgradeInfo = decodeDowngrade(utf8String(value));
        return;
      default:
        return;
    }
  }

  private restoreMember(key: string, json: string): void {
    const record = decodeMemberRecord(json);
    if (record === undefined)
      throw new Error(`bucket members: the record of ${key} is not the JSON of a member`);
    this.present.set(record.id, record);
    this.onChanged();
  }

  /** Returns the members sorted by id. */
  list(): readonly MemberRecord[] {
    return this.cluster.members;
  }

  get(id: bigint): MemberRecord | undefined {
    return this.present.get(id);
  }

  isRemoved(id: bigint): boolean {
    return this.removedIds.has(id);
  }

  get removedCount(): number {
    return this.removedIds.size;
  }

  removed(): readonly bigint[] {
    return [...this.removedIds].sort((a, b) => (a < b ? -1 : 1));
  }

  /** The version is like `3.7.0`, or undefined until the cluster has decided on a version. */
  get version(): string | undefined {
    return this.versionText;
  }

  get downgrade(): DowngradeInfo {
    return this.downgradeInfo;
  }

  voters(): readonly bigint[] {
    return this.cluster.voters;
  }

  learners(): readonly bigint[] {
    return this.cluster.learners;
  }

  /** The reason why the change is rejected, or undefined. */
  changeError(change: ConfChange, maxLearners: number): MembershipError | undefined {
    return changeError({ present: this.present, removed: this.removedIds }, change, maxLearners);
  }

  add(member: MemberRecord): void {
    this.store(member);
  }

  promote(id: bigint): void {
    this.store({ ...this.mustGet(id), isLearner: false });
  }

  updatePeerUrls(id: bigint, peerUrls: readonly string[]): void {
    this.store({ ...this.mustGet(id), peerUrls });
  }

  remove(id: bigint): void {
    const key = utf8Bytes(memberKey(id));
    this.present.delete(id);
    this.onChanged();
    this.removedIds.add(id);
    this.backend.delete("members", key);
    this.backend.put("members_removed", key, REMOVED);
  }

  /**
   * Sets the published attributes of a member. Returns false if the member has been removed since;
   * the entry then changes nothing.
   */
  setAttributes(id: bigint, name: string, clientUrls: readonly string[]): boolean {
    const member = this.present.get(id);
    if (member === undefined) {
      if (this.removedIds.has(id)) return false;
      throw new Error(`an entry sets attributes of member ${memberKey(id)}, which was never in the cluster`);
    }
    this.store({ ...member, name, clientUrls });
    return true;
  }

  setVersion(version: string): void {
    this.versionText = version;
    this.backend.put("cluster", CLUSTER_VERSION_KEY, utf8Bytes(version));
  }

  setDowngrade(info: DowngradeInfo): void {
    this.downgradeInfo = info;
    const json = `{"target-version":${goJsonString(info.targetVersion)},"enabled":${info.enabled}}`;
    this.backend.put("cluster", DOWNGRADE_KEY, utf8Bytes(json));
  }

  /** Replaces members, removed ids and version. Writes only what differs from the stored state. */
  become(wanted: {
    readonly members: readonly MemberRecord[];
    readonly removed: readonly bigint[];
    readonly version: string | undefined;
  }): void {
    const ids = new Set(wanted.members.map(({ id }) => id));
    for (const id of [...this.present.keys()]) if (!ids.has(id)) this.forget(id);
    for (const id of [...this.removedIds]) if (!wanted.removed.includes(id)) this.forgetRemoved(id);
    for (const member of wanted.members) {
      const known = this.present.get(member.id);
      if (known === undefined || encodeMemberRecord(known) !== encodeMemberRecord(member)) this.store(member);
    }
    for (const id of wanted.removed) if (!this.removedIds.has(id)) this.remove(id);
    if (wanted.version !== undefined && wanted.version !== this.versionText) this.setVersion(wanted.version);
  }

  private forget(id: bigint): void {
    this.present.delete(id);
    this.onChanged();
    this.backend.delete("members", utf8Bytes(memberKey(id)));
  }

  private forgetRemoved(id: bigint): void {
    this.removedIds.delete(id);
    this.backend.delete("members_removed", utf8Bytes(memberKey(id)));
  }

  private store(member: MemberRecord): void {
    this.present.set(member.id, member);
    this.onChanged();
    this.backend.put("members", utf8Bytes(memberKey(member.id)), utf8Bytes(encodeMemberRecord(member)));
  }

  private onChanged(): void {
    this.cluster = viewOf(this.present.values());
  }

  private mustGet(id: bigint): MemberRecord {
    const member = this.present.get(id);
    if (member === undefined) throw new Error(`member ${memberKey(id)} is not in the cluster`);
    return member;
  }
}

function decodeDowngrade(text: string): DowngradeInfo {
  const fields = parseGoJson(text) as Readonly<Record<string, unknown>>;
  return { targetVersion: String(fields["target-version"] ?? ""), enabled: fields.enabled === true };
}

// The members of the cluster as one immutable value. A new one is made when a configuration change
// is applied.

export interface ClusterView {
  /** The members are sorted by id, like the lists of ids. */
  readonly members: readonly MemberRecord[];
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  /** There is only one member, so nobody else can have applied more than it has. */
  readonly isAlone: boolean;
  /**
   * The only voter, which is the only member that can lead; there can be learners beside it.
   * Undefined if there are several voters, or none yet.
   */
  readonly onlyVoter: bigint | undefined;
}

export function viewOf(records: Iterable<MemberRecord>): ClusterView {
  const members = [...records].sort((a, b) => (a.id < b.id ? -1 : 1));
  const voters = members.flatMap(({ id, isLearner }) => (isLearner ? [] : [id]));
  const learners = members.flatMap(({ id, isLearner }) => (isLearner ? [id] : []));
  return {
    members,
    voters,
    learners,
    isAlone: members.length === 1,
    onlyVoter: voters.length === 1 ? voters[0] : undefined,
  };
}

// Raft's configuration, computed from the members in the database, and encoded as in bucket `meta`
// (`formats.md`). Permanent: empty lists are left out, and ids are plain numbers.

export function confStateJson(state: ConfState): string {
  const lists: readonly (readonly [string, readonly bigint[]])[] = [
    ["voters", state.voters],
    ["learners", state.learners],
    ["voters_outgoing", state.votersOutgoing],
    ["learners_next", state.learnersNext],
  ];
  const fields = lists
    .filter(([, ids]) => ids.length > 0)
    .map(([name, ids]) => `"${name}":[${ids.join(",")}]`);
  return `{${[...fields, `"auto_leave":${state.autoLeave}`].join(",")}}`;
}

/** Computes the configuration from the members in the database. */
export function confStateOf(members: readonly MemberRecord[]): ConfState {
  return {
    voters: members.filter((member) => !member.isLearner).map((member) => member.id),
    learners: members.filter((member) => member.isLearner).map((member) => member.id),
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
}
