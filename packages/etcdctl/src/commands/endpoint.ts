/** `endpoint health|status|hashkv`: sends the request to each endpoint separately. */

import { errorMessage, formatDuration, humanBytes } from "@etcd-ts/base";
import { type Client, errorText } from "@etcd-ts/client";
import { type Command, CommandError, command, EXIT_ERROR } from "@etcd-ts/command-line";
import {
  AlarmAction,
  AlarmType,
  ClusterService,
  Code,
  EtcdError,
  type HashKVResponse,
  KVService,
  MaintenanceService,
  type StatusResponse,
} from "@etcd-ts/proto";
import { field, headerFields } from "../output/fields.ts";
import { jsonText, messageJson } from "../output/go-json.ts";
import { cellLines, type Printable } from "../output/printable.ts";
import { quoted } from "../output/text.ts";
import { metricsOf } from "../session/server-metrics.ts";
import { type Session, timedAction } from "../session/session.ts";
import { alarmName } from "./alarm.ts";

export const CLUSTER_FLAGS = {
  cluster: ["bool", false, "use all endpoints from the cluster member list"],
} as const;

type ClusterSession = Session<{ readonly cluster: boolean }>;

/** The given endpoints, or with `--cluster` those that the members advertise. */
export async function endpointsOf(session: ClusterSession): Promise<readonly string[]> {
  if (!session.flags.cluster) return session.endpoints();
  await session.client().catch((error: Error) => {
    throw new CommandError(EXIT_ERROR, error.message);
  });
  const makeError = (text: string) =>
    new CommandError(EXIT_ERROR, `failed to fetch endpoints from etcd cluster member list: ${text}`);
  const { members } = await session.unary(
    ClusterService.methods.memberList,
    { linearizable: true },
    { makeError },
  );
  return members.flatMap(({ clientUrls }) => clientUrls);
}

/** Runs `query`, and closes the client. */
async function queryOnce<T>(
  session: Session,
  client: Client,
  query: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<T | Error> {
  try {
    return await query(client, session.timeoutMs);
  } catch (error) {
    return new Error(errorText(error), { cause: error });
  } finally {
    client.close();
  }
}

// ---- health -------------------------------------------------------------------------------------

interface Health {
  readonly endpoint: string;
  readonly healthy: boolean;
  readonly took: string;
  readonly error: string;
}

const healthCommand = command({
  name: "health",
  alsoCalled: ["cluster-health"],
  text: "Checks the healthiness of endpoints specified in `--endpoints` flag",
  inherits: CLUSTER_FLAGS,
  run: timedAction(async (session: ClusterSession) => {
    const healths: Health[] = [];
    const endpoints = await endpointsOf(session);
    await Promise.all(
      endpoints.map(async (endpoint) => {
        healths.push(await healthOf(session, endpoint));
      }),
    );
    if (session.format === "simple") for (const health of healths) printHealth(health);
    else session.print(healthOutput(healths));
    if (healths.some(({ error }) => error !== "")) throw new CommandError(EXIT_ERROR, "unhealthy cluster");
  }),
});

/**
 * A linearizable read needs a leader and a quorum. A permission error proves
 * the same.
 */
async function healthOf(session: Session, endpoint: string): Promise<Health> {
  const connected = await session
    .connect([endpoint], await session.credentials(), { loggerName: "client" })
    .catch((error: Error) => error);
  if (connected instanceof Error) return { endpoint, healthy: false, took: "", error: connected.message };
  const begunMs = performance.now();
  const outcome = await queryOnce(session, connected, async (client, timeoutMs) => {
    try {
      await client.unary(KVService.methods.range, { key: Buffer.from("health") }, { timeoutMs });
    } catch (error) {
      if (!(error instanceof EtcdError) || error.code !== Code.PermissionDenied) throw error;
    }
    return activeAlarms(client, timeoutMs);
  });
  const took = formatDuration(Math.round((performance.now() - begunMs) * 1e6));
  const error = errorMessage(outcome);
  return { endpoint, healthy: error === "", took, error };
}

async function activeAlarms(client: Client, timeoutMs: number): Promise<string> {
  try {
    const request = { action: AlarmAction.GET, alarm: AlarmType.NONE };
    const { alarms } = await client.unary(MaintenanceService.methods.alarm, request, { timeoutMs });
    if (alarms.length === 0) return "";
    return `Active Alarm(s): ${alarms.map(({ alarm }) => `${alarmName(alarm)} `).join("")}`;
  } catch {
    return "Unable to fetch the alarm list";
  }
}

function printHealth({ endpoint, healthy, took, error }: Health): void {
  if (healthy)
    process.stdout.write(`${endpoint} is healthy: successfully committed proposal: took = ${took}\n`);
  else process.stderr.write(`${endpoint} is unhealthy: failed to commit proposal: ${error}\n`);
}

function healthOutput(healths: readonly Health[]): Printable {
  const rows = healths.map(({ endpoint, healthy, took, error }) => [endpoint, String(healthy), took, error]);
  const table = { headers: ["ENDPOINT", "HEALTH", "TOOK", "ERROR"], rows };
  const json = healths.map(({ endpoint, healthy, took, error }) => ({
    endpoint,
    health: healthy,
    took,
    error: error || undefined,
  }));
  return {
    simple: () => cellLines(table),
    table: () => table,
    json: () => jsonText(json.length === 0 ? null : json),
    fields: () =>
      healths
        .map(({ endpoint, healthy, took, error }) => {
          const lines = [field("Endpoint", quoted(Buffer.from(endpoint))), field("Health", healthy)];
          return [...lines, field("Took", took), field("Error", error), "\n"].join("");
        })
        .join(""),
  };
}

// ---- status -------------------------------------------------------------------------------------

interface EndpointResponse<T> {
  readonly endpoint: string;
  readonly response: T;
}

/** Queries the endpoints one after the other, and reports those that do not respond. */
async function queryEach<T>(
  session: ClusterSession,
  what: string,
  query: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<{ readonly responses: readonly EndpointResponse<T>[]; readonly failure: string | undefined }> {
  const responses: EndpointResponse<T>[] = [];
  let failure: string | undefined;
  for (const endpoint of await endpointsOf(session)) {
    const client = await session.connect([endpoint], await session.credentials());
    const response = await queryOnce(session, client, query);
    if (response instanceof Error) {
      failure = response.message;
      process.stderr.write(`Failed to get the ${what} of endpoint ${endpoint} (${failure})\n`);
    } else responses.push({ endpoint, response });
  }
  return { responses, failure };
}

const statusCommand = command({
  name: "status",
  text: "Prints out the status of endpoints specified in `--endpoints` flag",
  more: "The simple format has the columns of --write-out=table, without headers.",
  flags: {
    checksums: [
      "bool",
      false,
      "also print whether each database has page checksums (from /metrics)",
      { isHidden: true },
    ],
  },
  inherits: CLUSTER_FLAGS,
  run: timedAction(async (session) => {
    const { responses, failure } = await queryEach(session, "status", (client, timeoutMs) =>
      client.unary(MaintenanceService.methods.status, {}, { timeoutMs }),
    );
    const statuses: EndpointStatus[] = [];
    for (const status of responses) {
      const metrics = session.flags.checksums ? await metricsOf(session, status.endpoint) : undefined;
      statuses.push({ ...status, hasChecksums: metrics && metrics.get("etcd_server_page_checksums") === 1 });
    }
    session.print(statusOutput(statuses, session.hex));
    if (failure !== undefined) throw new CommandError(EXIT_ERROR, "");
  }),
});

interface EndpointStatus extends EndpointResponse<StatusResponse> {
  /** Undefined without `--checksums`. */
  readonly hasChecksums: boolean | undefined;
}

const STATUS_HEADERS = [
  "ENDPOINT",
  "ID",
  "VERSION",
  "STORAGE VERSION",
  "DB SIZE",
  "IN USE",
  "PERCENTAGE NOT IN USE",
  "QUOTA",
  "IS LEADER",
  "IS LEARNER",
  "RAFT TERM",
  "RAFT INDEX",
  "RAFT APPLIED INDEX",
  "ERRORS",
  "DOWNGRADE TARGET VERSION",
  "DOWNGRADE ENABLED",
];

function statusOutput(statuses: readonly EndpointStatus[], hex: boolean): Printable {
  const own = statuses[0]?.hasChecksums === undefined ? [] : ["PAGE CHECKSUMS"];
  const table = { headers: [...STATUS_HEADERS, ...own], rows: statuses.map(statusRow) };
  return {
    simple: () => cellLines(table),
    table: () => table,
    fields: () => statuses.map((status) => statusFields(status, hex)).join(""),
    json: () =>
      jsonText(
        statuses.length === 0
          ? null
          : statuses.map(({ endpoint, response, hasChecksums }) => ({
              Endpoint: endpoint,
              Status: messageJson("etcdserverpb.StatusResponse", response),
              ...(hasChecksums !== undefined && { PageChecksums: hasChecksums }),
            })),
      ),
  };
}

function statusRow({ endpoint, response, hasChecksums }: EndpointStatus): readonly string[] {
  const { header, dbSize, dbSizeInUse, downgradeInfo } = response;
  const memberId = header?.memberId ?? 0n;
  const usedPercent = dbSize === 0 ? 100 : Math.floor((dbSizeInUse * 100) / dbSize);
  return [
    endpoint,
    memberId.toString(16),
    response.version,
    response.storageVersion,
    humanBytes(dbSize),
    humanBytes(dbSizeInUse),
    `${100 - usedPercent}%`,
    humanBytes(response.dbSizeQuota),
    String(response.leader === memberId),
    String(response.isLearner),
    String(response.raftTerm),
    String(response.raftIndex),
    String(response.raftAppliedIndex),
    response.errors.join(", "),
    downgradeInfo?.targetVersion ?? "",
    String(downgradeInfo?.enabled ?? false),
    ...(hasChecksums === undefined ? [] : [String(hasChecksums)]),
  ];
}

function statusFields({ endpoint, response, hasChecksums }: EndpointStatus, hex: boolean): string {
  const text = (value: string) => quoted(Buffer.from(value));
  return [
    headerFields(response.header, hex),
    field("Version", text(response.version)),
    field("StorageVersion", text(response.storageVersion)),
    field("DBSize", response.dbSize),
    field("DBSizeInUse", response.dbSizeInUse),
    field("DBSizeQuota", response.dbSizeQuota),
    field("Leader", response.leader),
    field("IsLearner", response.isLearner),
    field("RaftIndex", response.raftIndex),
    field("RaftAppliedIndex", response.raftAppliedIndex),
    field("Errors", `[${response.errors.join(" ")}]`),
    field("Endpoint", text(endpoint)),
    field("DowngradeTargetVersion", text(response.downgradeInfo?.targetVersion ?? "")),
    field("DowngradeEnabled", response.downgradeInfo?.enabled ?? false),
    hasChecksums === undefined ? "" : field("PageChecksums", hasChecksums),
    "\n",
  ].join("");
}

// ---- hashkv -------------------------------------------------------------------------------------

const hashKvCommand = command({
  name: "hashkv",
  text: "Prints the KV history hash for each endpoint in --endpoints",
  flags: {
    rev: ["int", 0, "maximum revision to hash (default: latest revision)"],
  },
  inherits: CLUSTER_FLAGS,
  run: timedAction(async (session) => {
    const { responses, failure } = await queryEach(session, "hash", (client, timeoutMs) =>
      client.unary(MaintenanceService.methods.hashKv, { revision: session.flags.rev }, { timeoutMs }),
    );
    session.print(hashOutput(responses, session.hex));
    if (failure !== undefined) throw new CommandError(EXIT_ERROR, failure);
  }),
});

function hashOutput(hashes: readonly EndpointResponse<HashKVResponse>[], hex: boolean): Printable {
  const rows = hashes.map(({ endpoint, response }) => [
    endpoint,
    `${response.hash}`,
    `${response.hashRevision}`,
  ]);
  const table = { headers: ["ENDPOINT", "HASH", "HASH REVISION"], rows };
  const json = hashes.map(({ endpoint, response }) => ({
    Endpoint: endpoint,
    HashKV: messageJson("etcdserverpb.HashKVResponse", response),
  }));
  return {
    simple: () => cellLines(table),
    table: () => table,
    json: () => jsonText(json.length === 0 ? null : json),
    fields: () =>
      hashes
        .map(({ endpoint, response }) => {
          const lines = [
            headerFields(response.header, hex),
            field("Endpoint", quoted(Buffer.from(endpoint))),
          ];
          return [
            ...lines,
            field("Hash", response.hash),
            field("HashRevision", response.hashRevision),
            "\n",
          ].join("");
        })
        .join(""),
  };
}

export const endpointCommand: Command = command({
  name: "endpoint",
  text: "Endpoint related commands",
  group: "Cluster maintenance commands",
  flags: CLUSTER_FLAGS,
  commands: [hashKvCommand, healthCommand, statusCommand],
});
