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
import { type Answer, cellLines } from "../output/answer.ts";
import { field, headerFields } from "../output/fields.ts";
import { jsonText, messageJson } from "../output/go-json.ts";
import { quoted } from "../output/text.ts";
import { type Session, timedAction } from "../session/session.ts";
import { alarmName } from "./alarm.ts";

const CLUSTER = {
  name: "cluster",
  kind: "bool",
  initial: false,
  text: "use all endpoints from the cluster member list",
} as const;

/** The given endpoints, or with `--cluster` those that the members advertise. */
export async function endpointsOf(session: Session): Promise<readonly string[]> {
  if (!session.isSet("cluster")) return session.endpoints();
  await session.client().catch((error: Error) => {
    throw new CommandError(EXIT_ERROR, error.message);
  });
  const refusal = (text: string) =>
    new CommandError(EXIT_ERROR, `failed to fetch endpoints from etcd cluster member list: ${text}`);
  const { members } = await session.unary(
    ClusterService.methods.memberList,
    { linearizable: true },
    { refusal },
  );
  return members.flatMap(({ clientUrls }) => clientUrls);
}

/** Runs `ask`, and closes the client. */
async function askOnce<T>(
  session: Session,
  client: Client,
  ask: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<T | Error> {
  try {
    return await ask(client, session.milliseconds("command-timeout"));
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
  run: timedAction(async (session) => {
    const healths: Health[] = [];
    const endpoints = await endpointsOf(session);
    await Promise.all(
      endpoints.map(async (endpoint) => {
        healths.push(await healthOf(session, endpoint));
      }),
    );
    if (session.form === "simple") for (const health of healths) tellHealth(health);
    else session.print(healthAnswer(healths));
    if (healths.some(({ error }) => error !== "")) throw new CommandError(EXIT_ERROR, "unhealthy cluster");
  }),
});

/**
 * A linearizable read needs a leader and a quorum. The answer that the user has no rights proves
 * the same.
 */
async function healthOf(session: Session, endpoint: string): Promise<Health> {
  const connected = await session
    .connect([endpoint], await session.credentials(), { loggerName: "client" })
    .catch((error: Error) => error);
  if (connected instanceof Error) return { endpoint, healthy: false, took: "", error: connected.message };
  const begunMs = performance.now();
  const outcome = await askOnce(session, connected, async (client, timeoutMs) => {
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

function tellHealth({ endpoint, healthy, took, error }: Health): void {
  if (healthy)
    process.stdout.write(`${endpoint} is healthy: successfully committed proposal: took = ${took}\n`);
  else process.stderr.write(`${endpoint} is unhealthy: failed to commit proposal: ${error}\n`);
}

function healthAnswer(healths: readonly Health[]): Answer {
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

interface Asked<T> {
  readonly endpoint: string;
  readonly answer: T;
}

/** Asks the endpoints one after the other, and reports those that do not answer. */
async function askEach<T>(
  session: Session,
  what: string,
  ask: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<{ readonly answers: readonly Asked<T>[]; readonly failure: string | undefined }> {
  const answers: Asked<T>[] = [];
  let failure: string | undefined;
  for (const endpoint of await endpointsOf(session)) {
    const client = await session.connect([endpoint], await session.credentials());
    const answer = await askOnce(session, client, ask);
    if (answer instanceof Error) {
      failure = answer.message;
      process.stderr.write(`Failed to get the ${what} of endpoint ${endpoint} (${failure})\n`);
    } else answers.push({ endpoint, answer });
  }
  return { answers, failure };
}

const statusCommand = command({
  name: "status",
  text: "Prints out the status of endpoints specified in `--endpoints` flag",
  more: "The simple form has the columns of --write-out=table, without their names.",
  run: timedAction(async (session) => {
    const { answers, failure } = await askEach(session, "status", (client, timeoutMs) =>
      client.unary(MaintenanceService.methods.status, {}, { timeoutMs }),
    );
    session.print(statusAnswer(answers, session.hex));
    if (failure !== undefined) throw new CommandError(EXIT_ERROR, "");
  }),
});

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

function statusAnswer(statuses: readonly Asked<StatusResponse>[], hex: boolean): Answer {
  const table = { headers: STATUS_HEADERS, rows: statuses.map(statusRow) };
  return {
    simple: () => cellLines(table),
    table: () => table,
    fields: () => statuses.map((status) => statusFields(status, hex)).join(""),
    json: () =>
      jsonText(
        statuses.length === 0
          ? null
          : statuses.map(({ endpoint, answer }) => ({
              Endpoint: endpoint,
              Status: messageJson("etcdserverpb.StatusResponse", answer),
            })),
      ),
  };
}

function statusRow({ endpoint, answer }: Asked<StatusResponse>): readonly string[] {
  const { header, dbSize, dbSizeInUse, downgradeInfo } = answer;
  const memberId = header?.memberId ?? 0n;
  const usedPercent = dbSize === 0 ? 100 : Math.floor((dbSizeInUse * 100) / dbSize);
  return [
    endpoint,
    memberId.toString(16),
    answer.version,
    answer.storageVersion,
    humanBytes(dbSize),
    humanBytes(dbSizeInUse),
    `${100 - usedPercent}%`,
    humanBytes(answer.dbSizeQuota),
    String(answer.leader === memberId),
    String(answer.isLearner),
    String(answer.raftTerm),
    String(answer.raftIndex),
    String(answer.raftAppliedIndex),
    answer.errors.join(", "),
    downgradeInfo?.targetVersion ?? "",
    String(downgradeInfo?.enabled ?? false),
  ];
}

function statusFields({ endpoint, answer }: Asked<StatusResponse>, hex: boolean): string {
  const text = (value: string) => quoted(Buffer.from(value));
  return [
    headerFields(answer.header, hex),
    field("Version", text(answer.version)),
    field("StorageVersion", text(answer.storageVersion)),
    field("DBSize", answer.dbSize),
    field("DBSizeInUse", answer.dbSizeInUse),
    field("DBSizeQuota", answer.dbSizeQuota),
    field("Leader", answer.leader),
    field("IsLearner", answer.isLearner),
    field("RaftIndex", answer.raftIndex),
    field("RaftTerm", answer.raftTerm),
    field("RaftAppliedIndex", answer.raftAppliedIndex),
    field("Errors", `[${answer.errors.join(" ")}]`),
    field("Endpoint", text(endpoint)),
    field("DowngradeTargetVersion", text(answer.downgradeInfo?.targetVersion ?? "")),
    field("DowngradeEnabled", answer.downgradeInfo?.enabled ?? false),
    "\n",
  ].join("");
}

// ---- hashkv -------------------------------------------------------------------------------------

const hashKvCommand = command({
  name: "hashkv",
  text: "Prints the KV history hash for each endpoint in --endpoints",
  flags: [
    { name: "rev", kind: "int", initial: 0, text: "maximum revision to hash (default: latest revision)" },
  ],
  run: timedAction(async (session) => {
    const { answers, failure } = await askEach(session, "hash", (client, timeoutMs) =>
      client.unary(MaintenanceService.methods.hashKv, { revision: session.number("rev") }, { timeoutMs }),
    );
    session.print(hashAnswer(answers, session.hex));
    if (failure !== undefined) throw new CommandError(EXIT_ERROR, failure);
  }),
});

function hashAnswer(hashes: readonly Asked<HashKVResponse>[], hex: boolean): Answer {
  const rows = hashes.map(({ endpoint, answer }) => [endpoint, `${answer.hash}`, `${answer.hashRevision}`]);
  const table = { headers: ["ENDPOINT", "HASH", "HASH REVISION"], rows };
  const json = hashes.map(({ endpoint, answer }) => ({
    Endpoint: endpoint,
    HashKV: messageJson("etcdserverpb.HashKVResponse", answer),
  }));
  return {
    simple: () => cellLines(table),
    table: () => table,
    json: () => jsonText(json.length === 0 ? null : json),
    fields: () =>
      hashes
        .map(({ endpoint, answer }) => {
          const lines = [headerFields(answer.header, hex), field("Endpoint", quoted(Buffer.from(endpoint)))];
          return [
            ...lines,
            field("Hash", answer.hash),
            field("HashRevision", answer.hashRevision),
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
  flags: [CLUSTER],
  commands: [hashKvCommand, healthCommand, statusCommand],
});
