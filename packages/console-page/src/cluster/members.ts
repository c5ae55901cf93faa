/** The state of all members. Nothing here needs a quorum or enters the raft log. */

import { errorMessage } from "@etcd-ts/base";
import { Metrics } from "@etcd-ts/doctor";
import type { Member, StatusResponse } from "@etcd-ts/proto";
import { etcd, httpGet } from "../session.ts";
import { t } from "../ui/locale.ts";

export interface MemberState extends Member {
  readonly endpoint: string;
  readonly status?: StatusResponse;
  readonly metrics?: Metrics | undefined;
  /** Why there is no status. */
  readonly error?: string;
  readonly atMs: number;
}

const TIMEOUT_MS = 5000;

export async function readMembers(signal: AbortSignal): Promise<MemberState[]> {
  const members = await etcd.members.list({ serializable: true, signal });
  const states = await Promise.all(
    members.map((member) => readMember({ ...member, name: member.name || member.id.toString(16) }, signal)),
  );
  return states.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}

async function readMember(member: Member, signal: AbortSignal): Promise<MemberState> {
  let error = t("It has not started yet.", "尚未启动。");
  for (const endpoint of member.clientUrls) {
    try {
      const status = await etcd.maintenance.status({ endpoint, signal, timeoutMs: TIMEOUT_MS });
      if (status.header!.memberId !== member.id)
        throw new Error(t("Another member responds at its URL.", "其 URL 上响应的是另一个成员。"));
      const response = await httpGet(endpoint, "/metrics", AbortSignal.timeout(TIMEOUT_MS)).catch(
        () => undefined,
      );
      return {
        ...member,
        endpoint,
        status,
        metrics: response && Metrics.parse(response.text),
        atMs: Date.now(),
      };
    } catch (failure) {
      error = errorMessage(failure);
    }
  }
  return { ...member, endpoint: member.clientUrls[0] ?? "", error, atMs: Date.now() };
}

/** The most advanced status. A deposed leader may not know of the newer term yet. */
export function newestStatus(members: readonly MemberState[]): StatusResponse | undefined {
  return members
    .flatMap(({ status }) => status ?? [])
    .sort((a, b) => b.raftTerm - a.raftTerm || b.raftIndex - a.raftIndex)[0];
}
