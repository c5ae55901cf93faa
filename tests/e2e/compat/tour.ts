/**
 * A tour through all RPCs: each does its work once, and its response shows it. It can be made over
 * gRPC and through the gateway. docs/reference/compatibility.md says "works" of what the tour has
 * seen.
 */
import assert from "node:assert/strict";
import type { Cluster, Member, protobuf } from "@etcd-ts/harness";
import type { Caller } from "../../fixtures/callers.ts";
import { methodOf } from "../../fixtures/methods.ts";

/** A response without content. An error has a code. */
const DONE = /^\{("header":.*)?\}$/;
const LEASE = 7;
/** Errors that go away: a new leader is being elected, or a learner has not caught up. */
const PASSING = /no leader|leader changed|in sync with leader|request timed out/;
const TIMEOUT_MS = 30_000;

export class Tour {
  /** Paths of the RPCs that have done their work. */
  readonly seen = new Set<string>();
  private readonly caller: Caller;
  private readonly first: Member;

  constructor(caller: Caller, first: Member) {
    this.caller = caller;
    this.first = first;
  }

  async run(): Promise<void> {
    await this.keys();
    await this.leases();
    await this.locksAndElections();
    await this.maintenance();
    await this.users();
    await this.health();
  }

  private async keys(): Promise<void> {
    const key = "key";
    const put = await this.call("KV/Put", { key, value: "one" }, /"revision":"(\d+)"/);
    await this.call("KV/Put", { key, value: "two", prev_kv: true }, /"prev_kv":.*"value":"one"/);
    await this.call("KV/Range", { key }, /"value":"two"/);
    await this.call("KV/RangeStream", { key }, /"value":"two"/);
    const create_request = { key, start_revision: BigInt(put[1]!) };
    await this.call("Watch/Watch", { create_request }, /"value":"one".*"value":"two"/s);
    const success = [{ request_delete_range: { key } }];
    await this.call(
      "KV/Txn",
      { compare: [{ key, target: "VERSION", version: 2 }], success },
      /"deleted":"1"/,
    );
    await this.call("KV/Put", { key, value: "three" }, /"revision"/);
    await this.call("KV/DeleteRange", { key }, /"deleted":"1"/);
    await this.call("KV/Compact", { revision: BigInt(put[1]!) }, /"revision"/);
    await this.call("KV/Range", { key, revision: BigInt(put[1]!) - 1n }, /has been compacted/);
  }

  async leases(): Promise<void> {
    const key = "leased";
    await this.call("Lease/LeaseGrant", { ID: LEASE, TTL: 600 }, /"TTL":"600"/);
    await this.call("KV/Put", { key, lease: LEASE }, /"revision"/);
    await this.call("Lease/LeaseKeepAlive", { ID: LEASE }, /"TTL":"600"/);
    await this.call("Lease/LeaseTimeToLive", { ID: LEASE, keys: true }, /"keys":\["leased"\]/);
    await this.call("Lease/LeaseLeases", {}, /"leases":\[\{"ID":"7"\}\]/);
    await this.call("Lease/LeaseRevoke", { ID: LEASE }, /"revision"/);
    await this.call("KV/Range", { key, count_only: true }, /^(?!.*"count")/);
  }

  private async locksAndElections(): Promise<void> {
    await this.call("Lease/LeaseGrant", { ID: LEASE, TTL: 600 }, /"TTL":"600"/);
    await this.call("Lock/Lock", { name: "lock", lease: LEASE }, /"key":"lock\/7"/);
    await this.call("Lock/Unlock", { key: "lock/7" }, /"revision"/);
    await this.call("KV/Range", { key: "lock/7", count_only: true }, /^(?!.*"count")/);
    const won = await this.call(
      "Election/Campaign",
      { name: "e", lease: LEASE, value: "a" },
      /"rev":"(\d+)"/,
    );
    const leader = { name: "e", key: "e/7", rev: BigInt(won[1]!), lease: LEASE };
    await this.call("Election/Proclaim", { leader, value: "b" }, /"revision"/);
    await this.call("Election/Leader", { name: "e" }, /"value":"b"/);
    await this.call("Election/Observe", { name: "e" }, /"value":"b"/);
    await this.call("Election/Resign", { leader }, /"revision"/);
    await this.call("Election/Leader", { name: "e" }, /no leader/);
    await this.call("Lease/LeaseRevoke", { ID: LEASE }, /"revision"/);
  }

  private async maintenance(): Promise<void> {
    await this.call("Maintenance/Status", {}, /"dbSize":"\d+"/);
    const alarm = { memberID: 1, alarm: "NOSPACE" };
    await this.call("Maintenance/Alarm", { action: "ACTIVATE", ...alarm }, /"alarm":"NOSPACE"/);
    await this.call("KV/Put", { key: "k" }, /database space exceeded/);
    await this.call("Maintenance/Alarm", { action: "DEACTIVATE", ...alarm }, /"alarm":"NOSPACE"/);
    await this.call("Maintenance/Hash", {}, /"hash":"?\d+/);
    await this.call("Maintenance/HashKV", {}, /"hash":"?\d+/);
    await this.call("Maintenance/Defragment", {}, DONE);
    await this.call("Maintenance/Snapshot", {}, /"blob":/);
    await this.call("Maintenance/Downgrade", { action: "VALIDATE", version: "3.6.0" }, /"version":"3\.7/);
  }

  private async users(): Promise<void> {
    const [user, role] = ["root", "reader"];
    await this.call("Auth/RoleAdd", { name: role }, /"revision"/);
    await this.call("Auth/RoleGrantPermission", { name: role, perm: { key: "a" } }, /"revision"/);
    await this.call("Auth/RoleGet", { role }, /"perm":\[\{"key":"a"\}\]/);
    await this.call("Auth/RoleRevokePermission", { role, key: "a" }, /"revision"/);
    await this.call("Auth/RoleList", {}, /"roles":\["reader"\]/);
    await this.call("Auth/UserAdd", { name: user, password: "old" }, /"revision"/);
    await this.call("Auth/UserChangePassword", { name: user, password: "new" }, /"revision"/);
    await this.call("Auth/UserGrantRole", { user, role: "root" }, /"revision"/);
    await this.call("Auth/UserGet", { name: user }, /"roles":\["root"\]/);
    await this.call("Auth/UserList", {}, /"users":\["root"\]/);
    await this.call("Auth/AuthEnable", {}, /"revision"/);
    await this.call("KV/Range", { key: "a" }, /user name is empty/);
    const login = await this.call("Auth/Authenticate", { name: user, password: "new" }, /"token":"([^"]+)"/);
    this.caller.token = login[1]!;
    await this.call("Auth/AuthStatus", {}, /"enabled":true/);
    await this.call("Auth/AuthDisable", {}, /"revision"/);
    this.caller.token = "";
    await this.call("Auth/UserRevokeRole", { name: user, role: "root" }, /"revision"/);
    await this.call("Auth/UserDelete", { name: user }, /"revision"/);
    await this.call("Auth/RoleDelete", { role }, /"revision"/);
    await this.call("Auth/RoleList", {}, /^(?!.*"roles")/);
  }

  private async health(): Promise<void> {
    await this.call("Health/Check", {}, /"status":"SERVING"/);
    await this.call("Health/List", {}, /"status":"SERVING"/);
    await this.call("Health/Watch", {}, /"status":"SERVING"/);
  }

  /** A learner joins, becomes a voter, and leads for a moment. Another member is asked for it. */
  async join(cluster: Cluster): Promise<bigint> {
    const queried = cluster.members.at(-1);
    const joining = await cluster.extend();
    const peerURLs = [joining.peerUrl];
    const added = await this.call(
      "Cluster/MemberAdd",
      { peerURLs, isLearner: true },
      /"member":\{"ID":"(\d+)"/,
    );
    const ID = BigInt(added[1]!);
    await joining.start();
    await this.call("Cluster/MemberPromote", { ID }, /"members":/, queried);
    await this.call("Cluster/MemberPromote", { ID }, /can only promote a learner/);
    await this.call("Cluster/MemberUpdate", { ID, peerURLs }, /"members":/);
    const list = await this.call("Cluster/MemberList", {}, /"ID":"(\d+)","name":"m1"/);
    await this.call("Maintenance/MoveLeader", { targetID: ID }, DONE);
    await this.call("Maintenance/Status", {}, new RegExp(`"leader":"${ID}"`));
    await this.call("Maintenance/MoveLeader", { targetID: BigInt(list[1]!) }, DONE, joining);
    return ID;
  }

  async remove(ID: bigint): Promise<void> {
    await this.call("Cluster/MemberRemove", { ID }, /"members":/);
  }

  private async call(
    name: string,
    request: protobuf.Message,
    expected: RegExp,
    member = this.first,
  ): Promise<RegExpExecArray> {
    const method = methodOf(name);
    if (!this.caller.serves(method)) return [] as unknown as RegExpExecArray; // nobody reads it
    const untilMs = performance.now() + TIMEOUT_MS;
    for (;;) {
      const response = await this.caller.send(member.clientUrl, method, request, expected);
      const found = expected.exec(response);
      if (found !== null) {
        this.seen.add(method.path);
        return found;
      }
      if (!PASSING.test(response) || performance.now() > untilMs) assert.fail(`${name}: ${response}`);
    }
  }
}
