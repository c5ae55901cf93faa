/**
 * Starts and stops the servers of one case: 1 or 3 members on loopback, each
 * with its data in the case's own directory ("m1.etcd", ...).
 *
 * Member ids depend on ports, so the order of members would change from run to
 * run. We search for a cluster token that gives ids with a fixed order and a
 * fixed width: m1 < m2 < m3, all with 16 hex digits, 19 decimal digits and a
 * 9 byte varint. Members that are added later get larger ids in the same way,
 * by trying ports. So transcripts keep their layout and members their order.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { canBind, freePort, Member, type MemberOptions } from "@etcd-ts/harness";
import { hashToId, isSettled, maybeFetchJson, maybeFetchText, memberId } from "../member-state.ts";

const START_TIMEOUT_MS = 120_000;
const INITIAL_IDS = { lo: 1n << 60n, hi: 1n << 62n };
const ADDED_IDS = { lo: 1n << 62n, hi: 1n << 63n };
const ADDED_MEMBERS_MAX = 3n; // each takes its ids from the next third
const LEASE_PREFIX = { lo: 0x1000n, hi: 0x7fffn }; // a lease id starts with the low 16 bits of the member id
const ADD_WINDOW_SECONDS = 3; // the id of an added member depends on the second of its addition

export class Cluster {
  readonly members: Member[] = [];
  /** The IDs of the initial members. */
  ids: bigint[] = [];
  clusterId = 0n;
  private token = "";
  private addedIdFloor = ADDED_IDS.lo;

  constructor(private readonly options: MemberOptions) {}

  async start(size: number) {
    for (let i = 1; i <= size; i++) await this.add(`m${i}`, await freePort());
    ({
      token: this.token,
      ids: this.ids,
      clusterId: this.clusterId,
    } = chooseToken(this.members.map((m) => m.peerUrl)));
    for (const member of this.members) this.launch(member, "new");
    await Promise.all(this.members.map((m) => this.ready(m)));
    await this.leadBy(this.members[0]!);
  }

  private async add(name: string, peerPort: number) {
    const member = await Member.create({
      ...this.options,
      name,
      dataDir: `${name}.etcd`,
      ports: [await freePort(), peerPort],
    });
    this.members.push(member);
    return member;
  }

  private launch(member: Member, state: "new" | "existing") {
    member.initialCluster = this.members.map((m) => `${m.name}=${m.peerUrl}`).join();
    member.flags.push(`--initial-cluster-token=${this.token}`, `--initial-cluster-state=${state}`);
    member.launch();
  }

  private async ready(member: Member) {
    const deadline = Date.now() + START_TIMEOUT_MS;
    while (Date.now() < deadline && member.isRunning) {
      const version = await maybeFetchJson(`${member.clientUrl}/version`);
      const health = await maybeFetchJson(`${member.clientUrl}/health`);
      if (health?.health === "true" && isSettled(version)) return;
      await sleep(50);
    }
    throw new Error(`server ${member.name} did not start:\n${member.log.slice(-2000)}`);
  }

  // With several members the leader is chosen by chance; make it the given one.
  async leadBy(member: Member) {
    if (this.members.length === 1) return;
    for (let attempt = 0; attempt < 100; attempt++) {
      const status = await maybeFetchJson(`${member.clientUrl}/v3/maintenance/status`, {});
      const leader = this.members.find((_, i) => String(this.ids[i]) === status?.leader);
      if (leader === member) return;
      if (leader)
        await maybeFetchJson(`${leader.clientUrl}/v3/maintenance/transfer-leadership`, {
          targetID: String(this.ids[this.members.indexOf(member)]),
        });
      await sleep(100);
    }
    throw new Error(`${member.name} did not become leader`);
  }

  async stopMember(name: string) {
    const member = this.member(name);
    if (member.isRunning) await member.stop();
  }

  async restartMember(name: string) {
    const member = this.member(name);
    member.launch();
    await this.ready(member);
  }

  /** Starts a member that `member add` has announced. */
  async join(name: string, peerPort: number, { learner }: { learner: boolean }) {
    const member = await this.add(name, peerPort);
    this.launch(member, "existing");
    if (learner) await member.logged("ready to serve client requests");
    else await this.ready(member);
  }

  // Serves an existing data directory under the ports of an (ended) member.
  async serve(name: string, dataDir: string) {
    const member = this.member(name);
    await this.stopMember(name);
    member.flags.push(`--data-dir=${dataDir}`);
    member.launch();
    await this.ready(member);
  }

  member(name: string) {
    const member = this.members.find((m) => m.name === name);
    if (!member) throw new Error(`no member ${name}`);
    return member;
  }

  /**
   * Chooses ports for the peer URLs of a member to be added. Its ID must be larger than all before,
   * in whichever of the next seconds it is added.
   */
  async newPeerPorts(count: number) {
    const hi = this.addedIdFloor + (ADDED_IDS.hi - ADDED_IDS.lo) / ADDED_MEMBERS_MAX;
    const now = Math.floor(Date.now() / 1000);
    const base = 15000 + Math.floor(Math.random() * 1000);
    for (let i = 0; i < 3_000_000; i++) {
      const ports = Array.from(
        { length: count },
        (_, n) => base + (i % 14000) + n * (1 + Math.floor(i / 14000)),
      );
      const urls = ports.map((port) => `http://127.0.0.1:${port}`);
      const good = (second: number) => within(memberId(urls, now + second), { lo: this.addedIdFloor, hi });
      if (![...Array(ADD_WINDOW_SECONDS).keys()].every(good)) continue;
      if (!(await canBind(ports[0]!))) continue;
      this.addedIdFloor = hi;
      return ports;
    }
    throw new Error("no suitable port for a new member");
  }

  async watcherCount() {
    const text = await maybeFetchText(`${this.members[0]!.clientUrl}/metrics`);
    const match = /^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(text ?? "");
    return match ? Number(match[1]) : undefined;
  }
}

function clusterId(memberIds: bigint[]) {
  const bytes = Buffer.alloc(8 * memberIds.length);
  for (const [i, id] of memberIds.entries()) bytes.writeBigUInt64BE(id, 8 * i);
  return hashToId(bytes);
}

function within(id: bigint, { lo, hi }: { lo: bigint; hi: bigint }) {
  return id >= lo && id < hi;
}

function chooseToken(peerUrls: string[]) {
  for (let i = 0; ; i++) {
    const token = `golden-${i}`;
    const ids: bigint[] = [];
    for (const url of peerUrls) {
      const id = memberId([url], token);
      const above = ids.length === 0 || id > ids[ids.length - 1]!;
      if (!above || !within(id, INITIAL_IDS) || !within(id & 0xffffn, LEASE_PREFIX)) break;
      ids.push(id);
    }
    if (ids.length < peerUrls.length) continue;
    const id = clusterId(ids);
    if (within(id, { lo: INITIAL_IDS.lo, hi: ADDED_IDS.hi })) return { token, ids, clusterId: id };
  }
}
