/**
 * Bodies of the requests that members send each other. The first byte of the input chooses the
 * path. Each request must be completed or passed on, and a message of raft must survive being
 * written and read again.
 */

import { assert } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { serveRequest } from "@etcd-ts/http";
import { FakeExchange } from "@etcd-ts/http/testing";
import {
  decodeMessage,
  EMPTY_CONF_STATE,
  Entry,
  EntryType,
  encodeLeaseInternalRequest,
  encodeLeaseKeepAliveRequest,
  encodeMessage,
  Message,
  MessageType,
} from "@etcd-ts/proto";
import { hex, type Member, MemberHandle } from "@etcd-ts/server";
import type { PeerHttpParts } from "./endpoint-context.ts";
import { peerRoutes } from "./peer-http.ts";

const SNAPSHOT = "/raft/snapshot";
const PATHS = ["/raft", SNAPSHOT, "/leases", "/leases/internal", "/members/hashkv"];
const CLUSTER = 0xcn;
const MEMBER = 0xan;
const SENDER = 0xbn;

/** What the handlers passed on. */
interface Passed {
  message?: Message;
  read?: boolean;
}

export const target: FuzzTarget<Passed> = {
  *seeds() {
    const append = new Message(MessageType.App, MEMBER, SENDER);
    append.entries = [1, 2].map((index) => new Entry(EntryType.Normal, 1, index, Buffer.alloc(3, 7)));
    append.responses = [new Message(MessageType.AppResp, SENDER, MEMBER)];
    const snap = new Message(MessageType.Snap, MEMBER, SENDER);
    const confState = { ...EMPTY_CONF_STATE, voters: [MEMBER, SENDER], learners: [1n] };
    snap.snapshot = { data: Buffer.from("{}"), metadata: { confState, index: 9, term: 2 } };
    const length = Buffer.alloc(8);
    const snapBytes = encodeMessage(snap);
    length.writeBigUInt64BE(BigInt(snapBytes.length));
    const timeToLive = { id: 7n, keys: true };
    const bodies = [
      encodeMessage(append),
      Buffer.concat([length, snapBytes, Buffer.from("database")]),
      encodeLeaseKeepAliveRequest({ id: 7n }),
      encodeLeaseInternalRequest({ leaseTimeToLiveRequest: timeToLive }),
      Buffer.from('{"revision": 5}'),
    ];
    for (const [path, body] of bodies.entries()) yield Buffer.concat([Buffer.of(path), body]);
    yield Buffer.concat([Buffer.of(0), snapBytes]);
  },
  read(bytes) {
    const target = PATHS[(bytes[0] ?? 0) % PATHS.length]!;
    const headers = { "X-Server-Version": "3.7.1", "X-Etcd-Cluster-ID": hex(CLUSTER) };
    const method = target === "/members/hashkv" ? "GET" : "POST";
    const exchange = new FakeExchange({ method, target, headers, body: Buffer.from(bytes.subarray(1)) });
    const passed: Passed = {};
    serveRequest(exchange, peerRoutes(partsFor(target, passed)));
    assert(exchange.ended || passed.read === true, "each request is completed, or waits for the member");
    if (passed.message !== undefined) mustComeBack(passed.message);
    return exchange.status >= 400 ? undefined : passed;
  },
  isDeep: ({ message }) => message !== undefined && message.entries.length > 3,
};

function partsFor(path: string, passed: Passed): PeerHttpParts {
  const member = {
    id: MEMBER,
    leadership: { isCertain: false },
    expiryClock: { timeMs: 0 },
    lessor: { hold() {}, release() {} },
    atTurnEnd: (then: () => void) => then(),
    read: () => {
      passed.read = true;
    },
  };
  const network = {
    // The database behind a snapshot's message would be written to the disk.
    knows: () => path !== SNAPSHOT,
    receive: (message: Message) => {
      passed.message = message;
    },
  };
  const log = { warn() {}, info() {} };
  const handle = new MemberHandle(member as unknown as Member, () => {});
  const parts = { handle, clusterId: CLUSTER, network, snapDirectory: "", log, onV2Data: () => false };
  // The handlers use nothing else of them.
  return parts as unknown as PeerHttpParts;
}

function mustComeBack(message: Message): void {
  const written = encodeMessage(message);
  assert(
    Buffer.compare(written, encodeMessage(decodeMessage(written))) === 0,
    "a message that was read is written and read again unchanged",
  );
}
