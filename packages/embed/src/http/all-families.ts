/** Collects all metrics for `/metrics`. */

import type { ByteBudget } from "@etcd-ts/base";
import { buildCommit, counter, type Family, gauge, labelled, RELEASE, type Sample } from "@etcd-ts/base";
import type { GrpcServer } from "@etcd-ts/grpc";
import {
  CallDurations,
  GcObserver,
  grpcFamilies,
  healthFamilies,
  ProcessFamilies,
  trafficOf,
} from "@etcd-ts/http";
import { type Member, serverFamilies } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import type { Feature } from "../features/feature.ts";
import { type FeatureGates, GATE_NAMES, GATES } from "../flags/feature-gates.ts";
import type { CheckCounters } from "./checks.ts";
import type { HealthCounters } from "./health.ts";

export interface MetricsSources {
  readonly member: Member;
  readonly features: readonly Feature[];
  readonly server: GrpcServer;
  readonly config: Config;
  readonly health: HealthCounters;
  readonly checks: readonly CheckCounters[];
}

export function familyCollector(sources: MetricsSources): () => Family[] {
  const processes = new ProcessFamilies(new GcObserver());
  const durations =
    sources.config.metrics === "extensive" ? new CallDurations(sources.server.counters()) : undefined;
  return () => {
    const counters = sources.server.counters();
    const { receivedBytes, sentBytes } = trafficOf(counters);
    return [
      ...serverFamilies({
        member: sources.member,
        clientReceivedBytes: receivedBytes,
        clientSentBytes: sentBytes,
      }),
      ...grpcFamilies(counters),
      ...(durations === undefined ? [] : [durations.family(counters)]),
      ...healthFamilies(sources.health.success, sources.health.failures),
      ...checkFamilies(sources.checks),
      ...programFamilies(sources.config.featureGates),
      ...clientMemoryFamilies(sources.server.options.budget),
      ...sources.features.flatMap((feature) => feature.metrics?.() ?? []),
      ...processes.families(),
    ];
  };
}

function checkFamilies(checks: readonly CheckCounters[]): Family[] {
  const labelsOf = ({ kind, name }: CheckCounters): [string, string][] => [
    ["type", kind],
    ["name", name],
  ];
  const totals = checks.flatMap((check): Sample[] =>
    (["success", "error"] as const)
      .filter((status) => check[status] > 0)
      .map((status) => ({ labels: [...labelsOf(check), ["status", status]], value: check[status] })),
  );
  const last = checks.map((check): Sample => ({ labels: labelsOf(check), value: Number(check.passes) }));
  return [
    labelled("etcd_server_healthcheck", "gauge", "Last results of the checks.", last),
    labelled("etcd_server_healthchecks_total", "counter", "Results of the checks.", totals),
  ];
}

function programFamilies(gates: FeatureGates): Family[] {
  const samples = GATE_NAMES.map((name): Sample => gateSample(name, GATES[name].stage, gates.isOn(name)));
  samples.push(gateSample("AllAlpha", "ALPHA", gates.isStageOn("AllAlpha")));
  samples.push(gateSample("AllBeta", "BETA", gates.isStageOn("AllBeta")));
  return [
    labelled("etcd_server_feature_enabled", "gauge", "Feature gates.", samples),
    labelled("etcd_server_go_version", "gauge", "Version of the runtime.", [
      { labels: [["server_go_version", process.version]], value: 1 },
    ]),
    labelled("etcd_server_build_info", "gauge", "Release and commit of etcd-ts.", [
      {
        labels: [
          ["commit", buildCommit()],
          ["release", RELEASE],
        ],
        value: 1,
      },
    ]),
  ];
}

function gateSample(name: string, stage: string, on: boolean): Sample {
  return {
    labels: [
      ["name", name],
      ["stage", stage],
    ],
    value: Number(on),
  };
}

/** Metrics of the memory that clients use. Only this server has them. */
function clientMemoryFamilies(budget: ByteBudget): Family[] {
  return [
    gauge("etcd_client_memory_bytes", "Memory held for client connections.", budget.heldBytes),
    gauge("etcd_client_memory_max_bytes", "Limit of the memory for client connections.", budget.bytesMax),
    counter(
      "etcd_client_memory_cut_offs_total",
      "Calls failed and connections closed at the client memory limit.",
      budget.cutOffs,
    ),
  ];
}
