/** Calls through the JSON gateway, for tests in which members restart and leaders change. */
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import type { Cluster, Member } from "@etcd-ts/harness";

interface GatewayResponse {
  readonly header: { readonly revision: string; readonly member_id: string };
  readonly hash?: number;
  readonly compact_revision?: string;
  readonly kvs?: readonly { readonly key: string; readonly value: string }[];
  readonly leader?: string;
  readonly alarms?: readonly { readonly memberID: string; readonly alarm: string }[];
}

/** Retries for up to two minutes, because elections can occur at any time on a busy machine. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  for (const timeout = AbortSignal.timeout(120_000); !timeout.aborted; await delay(100)) {
    try {
      return await attempt();
    } catch {}
  }
  return await attempt();
}

export function post(member: Member, path: string, body: object = {}): Promise<Response> {
  return fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
}

export function call(member: Member, path: string, body?: object): Promise<GatewayResponse> {
  return eventually(async () => {
    const response = await post(member, path, body);
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text);
  });
}

export const put = (member: Member, key: string, value = "v") =>
  call(member, "kv/put", { key: btoa(key), value: btoa(value) });

/** Compacts at a new revision, and returns it. */
export function compact(member: Member): Promise<string> {
  return eventually(async () => {
    const { revision } = (await put(member, "k")).header;
    assert.ok((await post(member, "kv/compaction", { revision })).ok);
    return revision;
  });
}

export async function makeLeader({ members }: Cluster, member: Member): Promise<void> {
  const { leader, header } = await call(member, "maintenance/status");
  if (leader === header.member_id) return;
  for (const other of members)
    await post(other, "maintenance/transfer-leadership", { targetID: header.member_id });
}
