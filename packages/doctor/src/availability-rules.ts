/** Rules about who is up, who leads, and whether the members are configured alike. */

import { duration, eachMember, NO_METRICS, peersOf, type Rule, shellWord } from "./cluster-view.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

export const AVAILABILITY_RULES = {
  "endpoint-unreachable": (cluster) =>
    cluster.observation.endpoints.map(({ endpoint, before, after }) => {
      if (cluster.find(after.id ?? "")) return false;
      const owner = cluster.members.find(
        ({ id, record }) => id === before.id || record?.clientUrls.includes(endpoint),
      );
      // One working URL of a member is enough, and a member that is down has its own finding.
      if (owner && cluster.live.length > 0 && (cluster.find(owner.id) || cluster.isDown(owner))) return false;
      return {
        severity: cluster.live.length === 0 ? "critical" : "warning",
        ...(owner && { member: owner.name }),
        title: `${endpoint} cannot be examined`,
        evidence: after.error ?? before.error ?? "Different members responded, as behind a load balancer.",
        consequence: "Clients on this host may be unable to use it, and its other problems go unnoticed.",
        fix: [
          "# Check the URL, the firewall and the TLS flags. On the member's host:",
          "systemctl status etcd",
        ],
      };
    }),

  "cluster-mismatch": ({ live }) => {
    const known = live.filter(({ now }) => now.status);
    if (known.length === 0) return "no member reports its status";
    const ids = known.map(({ now }) => now.status!.header?.clusterId.toString(16));
    return (
      new Set(ids).size > 1 && {
        severity: "critical",
        title: "The endpoints belong to different clusters",
        evidence: `${known.map(({ endpoint }, i) => `${endpoint} is in cluster ${ids[i]}`).join(", ")}.`,
        consequence: "Clients see different data, depending on the endpoint that they connect to.",
        fix: [
          "# Identify the stray endpoint, and remove it from the clients' configuration:",
          ...known.map(({ etcdctl }) => `${etcdctl} member list`),
        ],
      }
    );
  },

  "no-leader": (cluster) => {
    const { live, voters, quorum } = cluster;
    const up = voters.filter((voter) => !cluster.isDown(voter));
    const leaderless = live.filter(({ before, now }) => !before.hasLeader && !now.hasLeader);
    return (
      leaderless.length > 0 && {
        severity: "critical",
        title: `No leader on ${leaderless.map(({ name }) => name).join(", ")}`,
        evidence: `Voters that are up: ${up.length} of ${voters.length}. A leader needs ${quorum} that can reach each other.`,
        consequence: "Writes and linearizable reads fail there.",
        fix: [
          "# Start the members that are down, or repair the network between them:",
          "systemctl start etcd",
          ...(up.length >= quorum
            ? []
            : [
                "# Only if the majority is lost for good, restore a new cluster from this:",
                `${live.toSorted((a, b) => b.now.appliedIndex - a.now.appliedIndex)[0]!.etcdctl} snapshot save rescue.db`,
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
      const contact = `${failure ? `${failure.endpoint} does not respond. ` : ""}No peer reports a connection to it.`;
      const effect =
        spare < 0
          ? "The quorum is lost."
          : spare === 0
            ? "One more failure stops the cluster."
            : `Further failures tolerated: ${spare}.`;
      return {
        severity: isVoter && spare <= 0 ? "critical" : "warning",
        member: member.name,
        title: `${member.name} is down`,
        evidence: isNew ? "It was added, but has never started." : contact,
        consequence: isVoter ? effect : "The learner falls behind, and cannot be promoted.",
        fix: [
          "# On its host:",
          "systemctl start etcd",
          "# If it is lost for good, and the cluster has a quorum:",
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
    return (
      missing.length > 0 && {
        severity: "warning",
        title: `${name} is not connected to ${missing.map((peer) => peer.name).join(", ")}`,
        evidence: "These members are running, but etcd_network_active_peers shows no connection.",
        consequence: "A member that cannot reach the leader serves no writes or linearizable reads.",
        fix: [
          "# Check the firewall and the peer certificates. If a peer URL is wrong:",
          ...missing.map((peer) => `etcdctl member update ${shellWord(peer.id)} --peer-urls=URL`),
        ],
      }
    );
  }),

  "leader-changes": ({ live }) => {
    const changes = "etcd_server_leader_changes_seen_total";
    if (!live.some(({ recent }) => recent)) return NO_METRICS;
    for (const { name, now, recent, intervalMs } of live) {
      const total = (now.metrics?.get(changes) ?? 0) - 1; // The first leader counts as a change.
      const latest = recent?.get(changes) ?? 0;
      const isFrequent = (count: number, ms: number) => count >= 4 * Math.max(1, ms / (15 * MINUTE_MS));
      const isAcute = (latest >= 2 && intervalMs < MINUTE_MS) || isFrequent(latest, intervalMs);
      if (!isAcute && !isFrequent(total, now.uptimeMs)) continue;
      return {
        severity: "warning",
        title: "The leader changes often",
        evidence: `${name} has seen ${isAcute ? latest : total} changes in ${duration(isAcute ? intervalMs : now.uptimeMs)}.`,
        consequence: "Requests stall or fail during each election.",
        fix: [
          "# Resolve stall, disk, CPU and network findings first. Otherwise raise, on all members:",
          "etcd --heartbeat-interval=MILLISECONDS --election-timeout=MILLISECONDS",
        ],
      };
    }
    return false;
  },

  "even-voters": ({ voters: { length }, observation }) => {
    if (observation.members.length === 0) return "the member list is not available";
    return (
      length % 2 === 0 && {
        severity: "warning",
        title: "The number of voters is even",
        evidence: `The cluster has ${length} voters.`,
        consequence: `It tolerates no more failures than a cluster of ${length - 1}, and has more members that can fail.`,
        fix: [
          "etcdctl member add NAME --learner --peer-urls=URL",
          "# Start the new member, then:",
          "etcdctl member promote ID",
        ],
      }
    );
  },

  "unpromoted-learner": eachMember(({ id, name, now }, { leader }) => {
    if (!now.isLearner) return false;
    if (!leader) return "the leader was not examined";
    return (
      now.appliedIndex >= leader.before.committedIndex && {
        severity: "warning",
        title: `${name} is still a learner`,
        evidence: `It has caught up with the leader, at index ${now.appliedIndex}.`,
        consequence: "It adds no fault tolerance, and rejects most requests.",
        fix: [`etcdctl member promote ${shellWord(id)}`],
      }
    );
  }),

  "version-mismatch": ({ live }) =>
    new Set(live.map(({ now }) => now.version)).size > 1 && {
      severity: "warning",
      title: "The members run different versions",
      evidence: `${live.map(({ name, now }) => `${name} runs ${now.version}`).join(", ")}.`,
      consequence: "The cluster is limited to the features of the oldest, and exposed to its bugs.",
      fix: [
        "# Install the same version everywhere. Then, on one member at a time:",
        "systemctl restart etcd",
      ],
    },

  "certificate-expiry": ({ observation: { certificates, atMs } }) => {
    if (certificates.length === 0) return "no certificate was presented";
    return certificates.map(({ url, notBeforeMs, notAfterMs }) => {
      const leftMs = notAfterMs - atMs;
      // Short-lived certificates are usually renewed with a third of their life left.
      return (
        leftMs < Math.min(30 * DAY_MS, (notAfterMs - notBeforeMs) / 5) && {
          severity: leftMs < DAY_MS ? "critical" : "warning",
          title: `The certificate of ${url} ${leftMs < 0 ? "has expired" : "expires soon"}`,
          evidence: `It is valid until ${new Date(notAfterMs).toISOString()}.`,
          consequence: "New connections fail after that time.",
          fix: [
            "# Replace the files. The member reloads them without a restart:",
            "mv NEW_KEY KEY_FILE && mv NEW_CERT CERT_FILE",
          ],
        }
      );
    });
  },

  "clock-skew": ({ live }) => {
    // Each probe confines the offset of a member's clock to an interval. Delays only widen it.
    const clocks = live.flatMap(({ name, probes }) => {
      const dated = probes.filter(({ dateMs }) => !Number.isNaN(dateMs));
      const minMs = Math.max(...dated.map(({ dateMs, receivedMs }) => dateMs - receivedMs));
      const maxMs = Math.min(...dated.map(({ dateMs, sentMs }) => dateMs + 1000 - sentMs));
      return dated.length > 0 && minMs <= maxMs ? [{ name, minMs, maxMs }] : [];
    });
    if (clocks.length < 2) return "fewer than two members report their time";
    const ahead = clocks.reduce((a, b) => (a.minMs > b.minMs ? a : b));
    const behind = clocks.reduce((a, b) => (a.maxMs < b.maxMs ? a : b));
    return (
      ahead.minMs - behind.maxMs > 1000 && {
        severity: "warning",
        title: "The members' clocks differ",
        evidence: `${ahead.name} is about ${duration(ahead.minMs - behind.maxMs)} ahead of ${behind.name}.`,
        consequence:
          "Members disagree about the expiry of certificates and JWTs, and their logs do not line up.",
        fix: ["# On each host:", "timedatectl set-ntp true"],
      }
    );
  },
} satisfies Record<string, Rule>;
