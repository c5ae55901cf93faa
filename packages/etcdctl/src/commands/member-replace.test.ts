/** What `member replace` concludes from the members' responses, in dry runs against a stub. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createMember, createStatusResponse, type Method } from "@etcd-ts/proto";
import { replaceMember } from "./member-replace.ts";

const COMMITTED_INDEX = 1000;
const HEALTHY = { appliedIndex: () => COMMITTED_INDEX, version: "3.7.0", hash: 1, keys: 1 };
type Stub = Partial<typeof HEALTHY>;

/** Nothing listens there, so the members have no metrics. */
const urlOf = (n: number) => `http://127.0.0.1:${n}`;

/** Plans to replace m3 while it is running. m1 is the leader. */
function dryRun(...stubs: [Stub, Stub, Stub]): Promise<void> {
  const members = stubs.map((_, i) =>
    createMember({ id: BigInt(i + 1), name: `m${i + 1}`, clientUrls: [urlOf(i + 1)] }),
  );
  async function unary({ path }: Method, _request: unknown, { endpoint = urlOf(1) }) {
    const index = members.findIndex(({ clientUrls }) => clientUrls.includes(endpoint));
    const { appliedIndex, version, hash, keys } = { ...HEALTHY, ...stubs[index] };
    const header = { clusterId: 7n, memberId: members[index]!.id, revision: 9, raftTerm: 2 };
    if (!path.endsWith("/Status"))
      return { header, members, alarms: [], hash, compactRevision: 5, count: keys };
    const indexes = { raftIndex: COMMITTED_INDEX, raftAppliedIndex: appliedIndex() };
    return createStatusResponse({ header, leader: 1n, version, ...indexes });
  }
  const endpoints = [urlOf(1)];
  const flags = { cert: "", key: "", cacert: "", "discovery-srv": "", "insecure-transport": true };
  const session = {
    flags: { "dry-run": true },
    invocation: { flags, given: new Set() },
    timeoutMs: 5000,
    endpoints: async () => endpoints,
    credentials: async () => undefined,
    connect: async () => ({ unary, pool: { endpoints, replace() {} } }),
  };
  const request = { old: "m3", name: "m4", peerUrls: [urlOf(4)], isDead: false, resumes: false };
  return replaceMember(session as never, request, () => {});
}

describe("member replace", { concurrency: true }, () => {
  test("a member that names a leader but applies nothing does not count for the quorum", () =>
    assert.rejects(dryRun({}, { appliedIndex: () => 1 }, {}), /first repair or replace m2/));

  test("a member that is behind but makes progress counts for the quorum", async () => {
    let index = 0;
    await dryRun({}, { appliedIndex: () => index++ }, {});
  });

  test("different hashes of compacted stores without keys do not pass for agreement", () =>
    assert.rejects(dryRun({ keys: 0 }, { keys: 0, hash: 2 }, { keys: 0 }), /cannot compare.* has no keys/));

  test("a leader that alone has no keys is reported as different", () =>
    assert.rejects(dryRun({ keys: 0, hash: 2 }, {}, {}), /the members store different data/));

  test("hashes of different minor versions can prove agreement, but not corruption", async () => {
    await dryRun({}, { version: "3.5.0" }, {});
    await assert.rejects(dryRun({}, { version: "3.5.0", hash: 2 }, {}), /cannot compare.* minor version/);
  });
});
