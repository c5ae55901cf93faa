/** Rules about who is up, who leads, and whether the members are configured alike. */

import { shellWord } from "@etcd-ts/base";
import { clauses, sentences, type Text, t, verbatim } from "../text.ts";
import {
  type ClusterView,
  duration,
  eachMember,
  NO_LEADER,
  NO_METRICS,
  namesOf,
  notExamined,
  peersOf,
  type Rule,
} from "./cluster-view.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** What the loss of a voter means for the cluster. */
function toleranceOf({ failuresTolerated: spare, unexaminedVoters }: ClusterView): Text {
  if (spare < 0) return t("The quorum is lost.", "在线的成员已达不到法定人数。");
  if (unexaminedVoters.length > 0) {
    const names = namesOf(unexaminedVoters);
    return t(
      `The number of further failures tolerated is unknown without an examination of ${names.en}.`,
      `未能检查 ${names.zh}，因此无法确定集群还能容忍几个成员故障。`,
    );
  }
  return spare === 0
    ? t("One more failure stops the cluster.", "再有一个成员故障，集群就会停止服务。")
    : t(`Further failures tolerated: ${spare}.`, `集群还能容忍 ${spare} 个成员故障。`);
}

export const AVAILABILITY_RULES = {
  "endpoint-unreachable": (cluster) =>
    cluster.observation.endpoints.map(({ endpoint, before, after }) => {
      if (cluster.find(after.id ?? "")) return false;
      const owner = cluster.members.find(
        ({ id, record }) => id === before.id || record?.clientUrls.includes(endpoint),
      );
      // One working URL of a member is enough, and a member that is down has its own finding.
      if (owner && cluster.live.length > 0 && (cluster.find(owner.id) || cluster.isDown(owner))) return false;
      const error = after.error ?? before.error;
      return {
        severity: cluster.live.length === 0 ? "critical" : "warning",
        ...(owner && { member: owner.name }),
        title: t(`${endpoint} cannot be examined`, `无法检查 ${endpoint}`),
        evidence:
          error !== undefined
            ? verbatim(error)
            : t(
                "Different members responded, as behind a load balancer.",
                "先后响应的是不同的成员，该端点可能位于负载均衡器之后。",
              ),
        consequence: t(
          "Clients on this host may be unable to use it, and its other problems go unnoticed.",
          "本机的客户端可能无法使用它，它的其他问题也无法被发现。",
        ),
        fix: [
          t(
            "Check the URL, the firewall and the TLS flags. On the member's host:",
            "检查 URL、防火墙和 TLS 参数。在该成员的主机上运行：",
          ),
          "systemctl status etcd",
        ],
      };
    }),

  "cluster-mismatch": ({ live }) => {
    const known = live.filter(({ now }) => now.status);
    if (known.length === 0) return t("no member reports its status", "没有成员报告状态");
    const ids = known.map(({ now }) => now.status!.header?.clusterId.toString(16));
    return (
      new Set(ids).size > 1 && {
        severity: "critical",
        title: t("The endpoints belong to different clusters", "这些端点属于不同的集群"),
        evidence: clauses(
          known.map(({ endpoint }, i) =>
            t(`${endpoint} is in cluster ${ids[i]}`, `${endpoint} 属于集群 ${ids[i]}`),
          ),
        ),
        consequence: t(
          "Clients see different data, depending on the endpoint that they connect to.",
          "客户端连接的端点不同，看到的数据也不同。",
        ),
        fix: [
          t(
            "Identify the stray endpoint, and remove it from the clients' configuration:",
            "找出不属于本集群的端点，并将其从客户端配置中移除：",
          ),
          ...known.map(({ etcdctl }) => `${etcdctl} member list` as const),
        ],
      }
    );
  },

  "no-leader": (cluster) => {
    const { live, voters, quorum } = cluster;
    const up = voters.filter((voter) => !cluster.isDown(voter));
    const leaderless = live.filter(({ before, now }) => !before.hasLeader && !now.hasLeader);
    const names = namesOf(leaderless);
    return (
      leaderless.length > 0 && {
        severity: "critical",
        title: t(`No leader on ${names.en}`, `${names.zh} 没有领导者`),
        evidence: t(
          `Voters that are up: ${up.length} of ${voters.length}. A leader needs ${quorum} that can reach each other.`,
          `${voters.length} 个投票成员中有 ${up.length} 个在线。选出领导者需要 ${quorum} 个能互相通信的投票成员。`,
        ),
        consequence: t(
          "Writes and linearizable reads fail there.",
          "发往这些成员的写入和线性一致读都会失败。",
        ),
        fix: [
          t(
            "Start the members that are down, or repair the network between them:",
            "启动已宕机的成员，或修复成员之间的网络：",
          ),
          "systemctl start etcd",
          ...(up.length >= quorum
            ? []
            : [
                t(
                  "Only if the majority is lost for good, restore a new cluster from this:",
                  "仅当多数成员已无法找回时，才用这份快照恢复出新集群：",
                ),
                `${live.toSorted((a, b) => b.now.appliedIndex - a.now.appliedIndex)[0]!.etcdctl} snapshot save rescue.db` as const,
              ]),
        ],
      }
    );
  },

  "member-down": (cluster) =>
    cluster.members.map((member) => {
      if (!cluster.isDown(member)) return false;
      const spare = cluster.failuresTolerated;
      const isVoter = cluster.voters.includes(member);
      const isNew = member.record?.name === "";
      const failure = cluster.failureOf(member);
      const contact = sentences(
        ...(failure ? [t(`${failure.endpoint} does not respond.`, `${failure.endpoint} 没有响应。`)] : []),
        t("No peer reports a connection to it.", "没有任何成员与它保持连接。"),
      );
      return {
        severity: isVoter && spare <= 0 ? "critical" : "warning",
        member: member.name,
        title: t(`${member.name} is down`, `${member.name} 已宕机`),
        evidence: isNew
          ? t("It was added, but has never started.", "它已被添加到集群，但从未启动过。")
          : contact,
        consequence: isVoter
          ? toleranceOf(cluster)
          : t(
              "The learner falls behind, and cannot be promoted.",
              "该学习者会越来越落后，无法提升为投票成员。",
            ),
        fix: [
          t("On its host:", "在它的主机上运行："),
          "systemctl start etcd",
          t(
            "If it is lost for good, and the cluster has a quorum:",
            "如果它已无法找回，且集群仍达到法定人数：",
          ),
          isVoter && !isNew
            ? `etcdctl member replace ${shellWord(member.id)} NEW_NAME --peer-urls=URL --dead`
            : `etcdctl member remove ${shellWord(member.id)}`,
        ],
      };
    }),

  "peer-disconnected": eachMember(({ id, name, before, now }, cluster) => {
    if (!now.metrics) return NO_METRICS;
    const connected = [id, ...peersOf(before, "active"), ...peersOf(now, "active")];
    const missing = cluster.members.filter((peer) => !connected.includes(peer.id) && !cluster.isDown(peer));
    const names = namesOf(missing);
    return (
      missing.length > 0 && {
        severity: "warning",
        title: t(`${name} is not connected to ${names.en}`, `${name} 未连接到 ${names.zh}`),
        evidence: t(
          "These members are running, but etcd_network_active_peers shows no connection.",
          "这些成员都在运行，但 etcd_network_active_peers 显示它们之间没有连接。",
        ),
        consequence: t(
          "A member that cannot reach the leader serves no writes or linearizable reads.",
          "连不上领导者的成员无法处理写入和线性一致读。",
        ),
        fix: [
          t(
            "Check the firewall and the peer certificates. If a peer URL is wrong:",
            "检查防火墙和成员间通信的证书。如果 peer URL 有误：",
          ),
          ...missing.map((peer) => `etcdctl member update ${shellWord(peer.id)} --peer-urls=URL` as const),
        ],
      }
    );
  }),

  "leader-changes": (cluster) => {
    const { live } = cluster;
    const changes = "etcd_server_leader_changes_seen_total";
    if (!live.some(({ recent }) => recent)) return NO_METRICS;
    for (const { name, now, recent, intervalMs } of live) {
      const total = (now.metrics?.get(changes) ?? 0) - 1; // The first leader counts as a change.
      const latest = recent?.get(changes) ?? 0;
      const isFrequent = (count: number, ms: number) => count >= 4 * Math.max(1, ms / (15 * MINUTE_MS));
      const isAcute = (latest >= 2 && intervalMs < MINUTE_MS) || isFrequent(latest, intervalMs);
      if (!isAcute && !isFrequent(total, now.uptimeMs)) continue;
      const [count, period] = isAcute ? [latest, duration(intervalMs)] : [total, duration(now.uptimeMs)];
      return {
        severity: "warning",
        title: t("The leader changes often", "领导者频繁变更"),
        evidence: t(
          `${name} has seen ${count} changes in ${period}.`,
          `${name} 在 ${period} 内经历了 ${count} 次变更。`,
        ),
        consequence: t("Requests stall or fail during each election.", "每次选举期间，请求都会停顿或失败。"),
        fix: [
          t(
            "Resolve stall, disk, CPU and network findings first. Otherwise raise, on all members:",
            "先解决卡顿、磁盘、CPU 和网络方面的问题。如果没有这些问题，在所有成员上调大：",
          ),
          "etcd --heartbeat-interval=MILLISECONDS --election-timeout=MILLISECONDS",
        ],
      };
    }
    return notExamined(cluster);
  },

  "even-voters": ({ voters: { length }, observation }) => {
    if (observation.members.length === 0) return t("the member list is not available", "无法获取成员列表");
    return (
      length % 2 === 0 && {
        severity: "warning",
        title: t("The number of voters is even", "投票成员的数量是偶数"),
        evidence: t(`The cluster has ${length} voters.`, `集群有 ${length} 个投票成员。`),
        consequence: t(
          `It tolerates no more failures than a cluster of ${length - 1}, and has more members that can fail.`,
          `它的容错能力并不比 ${length - 1} 个成员的集群强，可能出故障的成员却更多。`,
        ),
        fix: [
          "etcdctl member add NAME --learner --peer-urls=URL",
          t("Start the new member, then:", "启动新成员，然后运行："),
          "etcdctl member promote ID",
        ],
      }
    );
  },

  "unpromoted-learner": eachMember(({ id, name, now }, { leader }) => {
    if (!now.isLearner) return false;
    if (!leader) return NO_LEADER;
    return (
      now.appliedIndex >= leader.before.committedIndex && {
        severity: "warning",
        title: t(`${name} is still a learner`, `${name} 仍是学习者`),
        evidence: t(
          `It has caught up with the leader, at index ${now.appliedIndex}.`,
          `它已追上领导者，当前索引为 ${now.appliedIndex}。`,
        ),
        consequence: t(
          "It adds no fault tolerance, and rejects most requests.",
          "它不能提高容错能力，而且会拒绝大多数请求。",
        ),
        fix: [`etcdctl member promote ${shellWord(id)}`],
      }
    );
  }),

  "version-mismatch": (cluster) => {
    const { live } = cluster;
    // Only the metrics tell the releases of etcd-ts apart, from each other and from upstream's.
    const scraped = live.filter(({ now }) => now.metrics);
    const versions = new Set(live.map(({ now }) => now.version));
    const releases = new Set(scraped.map(({ now }) => now.release));
    if (versions.size <= 1 && releases.size <= 1)
      return scraped.length < live.length ? NO_METRICS : notExamined(cluster);
    return {
      severity: "warning",
      title: t("The members run different versions", "各成员的版本不一致"),
      evidence: clauses(
        live.map(({ name, now: { version, release } }) => {
          const program = release === undefined ? version : `etcd-ts ${release}`;
          return t(`${name} runs ${program}`, `${name} 的版本是 ${program}`);
        }),
      ),
      consequence: t(
        "The cluster is limited to the features of the oldest, and exposed to its bugs.",
        "集群只能使用最旧版本的功能，还会受其缺陷的影响。",
      ),
      fix: [
        t(
          "Install the same version everywhere. Then, on one member at a time:",
          "在所有主机上安装同一版本，然后逐个成员运行：",
        ),
        "systemctl restart etcd",
      ],
    };
  },

  "certificate-expiry": ({ observation: { certificates, atMs } }) => {
    if (certificates.length === 0) return t("no certificate was presented", "没有获取到证书");
    return certificates.map(({ url, notBeforeMs, notAfterMs }) => {
      const leftMs = notAfterMs - atMs;
      const end = new Date(notAfterMs).toISOString();
      // Short-lived certificates are usually renewed with a third of their life left.
      return (
        leftMs < Math.min(30 * DAY_MS, (notAfterMs - notBeforeMs) / 5) && {
          severity: leftMs < DAY_MS ? "critical" : "warning",
          title:
            leftMs < 0
              ? t(`The certificate of ${url} has expired`, `${url} 的证书已过期`)
              : t(`The certificate of ${url} expires soon`, `${url} 的证书即将过期`),
          evidence: t(`It is valid until ${end}.`, `有效期至 ${end}。`),
          consequence: t("New connections fail after that time.", "过期后将无法建立新连接。"),
          fix: [
            t(
              "Replace the files. The member reloads them without a restart:",
              "替换证书文件。成员会自动重新加载，无需重启：",
            ),
            "mv NEW_KEY KEY_FILE && mv NEW_CERT CERT_FILE",
          ],
        }
      );
    });
  },

  "clock-skew": (cluster) => {
    // Each probe confines the offset of a member's clock to an interval. Delays only widen it.
    const clocks = cluster.live.flatMap(({ name, probes }) => {
      const dated = probes.filter(({ dateMs }) => !Number.isNaN(dateMs));
      const minMs = Math.max(...dated.map(({ dateMs, receivedMs }) => dateMs - receivedMs));
      const maxMs = Math.min(...dated.map(({ dateMs, sentMs }) => dateMs + 1000 - sentMs));
      return dated.length > 0 && minMs <= maxMs ? [{ name, minMs, maxMs }] : [];
    });
    if (clocks.length < 2) return t("fewer than two members report their time", "报告时间的成员不足两个");
    const ahead = clocks.reduce((a, b) => (a.minMs > b.minMs ? a : b));
    const behind = clocks.reduce((a, b) => (a.maxMs < b.maxMs ? a : b));
    const skewMs = ahead.minMs - behind.maxMs;
    if (skewMs <= 1000) return notExamined(cluster);
    return {
      severity: "warning",
      title: t("The members' clocks differ", "各成员的时钟不一致"),
      evidence: t(
        `${ahead.name} is about ${duration(skewMs)} ahead of ${behind.name}.`,
        `${ahead.name} 比 ${behind.name} 快约 ${duration(skewMs)}。`,
      ),
      consequence: t(
        "Members disagree about the expiry of certificates and JWTs, and their logs do not line up.",
        "各成员对证书和 JWT 是否过期的判断会不一致，日志的时间也对不上。",
      ),
      fix: [t("On each host:", "在每台主机上运行："), "timedatectl set-ntp true"],
    };
  },
} satisfies Record<string, Rule>;
