/** Metrics of the traffic between members. */

import { counter, type Family, histogramValue, labelled, type Sample } from "@etcd-ts/base";
import type { PeerMetrics, ServerMetrics, SnapshotCounts } from "../metrics/server-metrics.ts";

export interface NetworkSource {
  readonly metrics: ServerMetrics;
  readonly memberId: bigint;
  /** All members, including this one. */
  readonly memberIds: readonly bigint[];
  /** Bytes of gRPC calls. */
  readonly clientReceivedBytes: number;
  readonly clientSentBytes: number;
}

export function networkFamilies(source: NetworkSource): Family[] {
  const peers = [...source.metrics.peers.values()];
  return [
    counter(
      "etcd_network_client_grpc_received_bytes_total",
      "Bytes received from clients.",
      source.clientReceivedBytes,
    ),
    counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to clients.", source.clientSentBytes),
    ...linkFamilies(source, peers),
    ...byteFamilies(peers),
    ...snapshotFamilies("send", "To", peers, (peer) => peer.sentSnapshots),
    ...snapshotFamilies("receive", "From", peers, (peer) => peer.receivedSnapshots),
    streamFailures(source.metrics),
  ];
}

function linkFamilies(source: NetworkSource, peers: readonly PeerMetrics[]): Family[] {
  const link = (remote: bigint, value: number): Sample => ({
    labels: [
      ["Local", hex(source.memberId)],
      ["Remote", hex(remote)],
    ],
    value,
  });
  const roundTrips = peers.flatMap(({ id, roundTrip }) =>
    roundTrip === undefined ? [] : [to(id, histogramValue(roundTrip))],
  );
  return [
    labelled(
      "etcd_network_known_peers",
      "gauge",
      "Members that this one knows.",
      source.memberIds.map((id) => link(id, 1)),
    ),
    labelled(
      "etcd_network_active_peers",
      "gauge",
      "Members with a working connection.",
      peers.map((peer) => link(peer.id, peer.active ? 1 : 0)),
    ),
    labelled(
      "etcd_network_disconnected_peers_total",
      "counter",
      "Lost connections to members.",
      peers.filter((peer) => peer.disconnects > 0).map((peer) => link(peer.id, peer.disconnects)),
    ),
    labelled("etcd_network_peer_round_trip_time_seconds", "histogram", "Round trips to members.", roundTrips),
  ];
}

function byteFamilies(peers: readonly PeerMetrics[]): Family[] {
  const used = (value: (peer: PeerMetrics) => number, sample: typeof to | typeof from) =>
    peers.filter((peer) => value(peer) > 0).map((peer) => sample(peer.id, value(peer)));
  const name = "etcd_network_peer";
  return [
    labelled(
      `${name}_sent_bytes_total`,
      "counter",
      "Bytes sent to members.",
      used((it) => it.sentBytes, to),
    ),
    labelled(
      `${name}_received_bytes_total`,
      "counter",
      "Bytes received from members.",
      used((it) => it.receivedBytes, from),
    ),
    labelled(
      `${name}_sent_failures_total`,
      "counter",
      "Messages to members that were lost.",
      used((it) => it.sentFailures, to),
    ),
    labelled(
      `${name}_received_failures_total`,
      "counter",
      "Failures to receive from peers.",
      used((it) => it.receivedFailures, from),
    ),
  ];
}

function snapshotFamilies(
  direction: "send" | "receive",
  label: "To" | "From",
  peers: readonly PeerMetrics[],
  transfers: (peer: PeerMetrics) => SnapshotCounts,
): Family[] {
  const used = peers.filter((peer) => transfers(peer).any);
  const samples = (value: (it: SnapshotCounts) => Sample["value"], among = used): Sample[] =>
    among.map((peer) => ({ labels: [[label, hex(peer.id)]], value: value(transfers(peer)) }));
  const succeeded = used.filter((peer) => transfers(peer).successes > 0);
  const failed = used.filter((peer) => transfers(peer).failures > 0);
  const name = `etcd_network_snapshot_${direction}`;
  return [
    labelled(
      `${name}_success`,
      "counter",
      "Successful snapshot transfers.",
      samples((it) => it.successes, succeeded),
    ),
    labelled(
      `${name}_failures`,
      "counter",
      "Failed snapshot transfers.",
      samples((it) => it.failures, failed),
    ),
    labelled(
      `${name}_inflights_total`,
      "gauge",
      "Snapshot transfers in flight.",
      samples((it) => it.inflight),
    ),
    labelled(
      `${name}_total_duration_seconds`,
      "histogram",
      "Duration of a snapshot transfer.",
      samples((it) => histogramValue(it.seconds), succeeded),
    ),
  ];
}

function streamFailures(metrics: ServerMetrics): Family {
  const samples = [...metrics.streamFailures].map(([key, value]): Sample => {
    const [type = "", api = ""] = key.split(" ");
    return {
      labels: [
        ["Type", type],
        ["API", api],
      ],
      value,
    };
  });
  const help = "Client streams that failed.";
  return labelled("etcd_network_server_stream_failures_total", "counter", help, samples);
}

function to(id: bigint, value: Sample["value"]): Sample {
  return { labels: [["To", hex(id)]], value };
}

function from(id: bigint, value: Sample["value"]): Sample {
  return { labels: [["From", hex(id)]], value };
}

export function hex(id: bigint): string {
  return id.toString(16);
}
