/** Polls the status of all members, including those that the user has added. */
import type { Member } from "@etcd-ts/harness";

const TIMEOUT_MS = 400;

interface ListedMember {
  readonly id?: string;
  readonly name: string;
  readonly clientUrl: string | undefined;
  readonly peerUrl: string | undefined;
  readonly pid?: number | undefined;
}

export interface MemberStatus extends ListedMember {
  readonly role: "leader" | "follower" | "learner" | "no leader" | "no response" | "down";
  readonly term?: number;
  readonly applied?: number;
  /** The number of committed entries that the member has not applied. */
  readonly lag?: number;
}

/** The gateway's responses, by path. */
interface Responses {
  "cluster/member/list": {
    members: { ID: string; name?: string; clientURLs?: string[]; peerURLs: string[] }[];
  };
  "maintenance/status": {
    header: { member_id: string };
    leader?: string;
    isLearner?: boolean;
    raftTerm?: string;
    raftIndex?: string;
    raftAppliedIndex?: string;
  };
}

export async function statusOf(started: readonly Member[]): Promise<MemberStatus[]> {
  const members = await listMembers(started);
  const statuses = await Promise.all(members.map(({ clientUrl }) => post(clientUrl, "maintenance/status")));
  const committed = Math.max(...statuses.map((status) => Number(status?.raftIndex ?? 0)));
  return members.map((member, i) => {
    const status = statuses[i];
    if (status === undefined) return { ...member, role: member.pid === undefined ? "down" : "no response" };
    const [term, applied] = [Number(status.raftTerm ?? 0), Number(status.raftAppliedIndex ?? 0)];
    const id = BigInt(status.header.member_id).toString(16);
    return { ...member, id, role: roleOf(status), term, applied, lag: committed - applied };
  });
}

/** The member list of any member that responds, or else the members that were started. */
async function listMembers(started: readonly Member[]): Promise<ListedMember[]> {
  const lists = await Promise.all(started.map(({ clientUrl }) => post(clientUrl, "cluster/member/list")));
  const own = started.map((member) => {
    const { name, clientUrl, peerUrl } = member;
    return { name, clientUrl, peerUrl, pid: member.isRunning ? member.pid : undefined };
  });
  const listed = lists.find(Boolean)?.members.map(({ ID, name = "(not started)", clientURLs, peerURLs }) => ({
    id: BigInt(ID).toString(16),
    name,
    clientUrl: clientURLs?.[0],
    peerUrl: peerURLs[0],
    ...own.find(({ peerUrl }) => peerURLs.includes(peerUrl)),
  }));
  return listed?.sort((a, b) => a.name.localeCompare(b.name)) ?? own;
}

function roleOf({ header, leader, isLearner }: Responses["maintenance/status"]): MemberStatus["role"] {
  if (leader === undefined) return "no leader";
  if (isLearner) return "learner";
  return leader === header.member_id ? "leader" : "follower";
}

/** Returns undefined if the member does not respond in time. */
async function post<Path extends keyof Responses>(clientUrl: string | undefined, path: Path) {
  if (clientUrl === undefined) return undefined;
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body: "{}", signal });
    return response.ok ? ((await response.json()) as Responses[Path]) : undefined;
  } catch {
    return undefined;
  }
}
