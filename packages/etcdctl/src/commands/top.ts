/** `top`: what uses the space of a cluster, and who causes its load. */

import { setTimeout as sleep } from "node:timers/promises";
import { errorMessage, humanBytes, MILLISECOND, SECOND } from "@etcd-ts/base";
import { Code, RequestError } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  defaultsOf,
  EXIT_ERROR,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { discover, type ObserveOptions, spaceByPrefix } from "@etcd-ts/ops/doctor";
import { type ClientsRequest, type ClientUsage, createClientUsage, type PrefixUsage } from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { columns, isJsonReport, reportText } from "../output/report.ts";
import { quoted } from "../output/text.ts";
import { metricsOf, observerOf } from "../session/server-metrics.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

/** The fields by which clients can be sorted. */
const ORDERS = {
  requests: "requestsPerSecond",
  received: "receivedBytesPerSecond",
  sent: "sentBytesPerSecond",
  watchers: "watchers",
  slow: "slowWatchers",
} as const;

const PREFIX_FLAGS = {
  depth: ["uint", 2, "group keys by this many path segments after the prefix; 0 shows single keys"],
  limit: ["uint", 20, "maximum number of rows, at most 1000"],
  "max-keys": ["uint", 100_000, "maximum number of keys to read from an upstream member"],
} as const;

const CLIENT_FLAGS = {
  "by-connection": ["bool", false, "show each connection instead of each host"],
  cluster: ["bool", true, "also contact the other members at their advertised URLs"],
  interval: ["duration", 2 * SECOND, "how long to measure, at most 1m"],
  limit: PREFIX_FLAGS.limit,
  sort: ["string", "requests", `one of ${Object.keys(ORDERS).join(", ")}`],
  watch: ["bool", false, "repeat until interrupted"],
} as const;

type Flags = ValuesOf<typeof PREFIX_FLAGS & typeof CLIENT_FLAGS>;
type Load = ReturnType<typeof loadOf>;

interface Context {
  readonly session: Session;
  readonly flags: Flags;
  readonly prefix: Uint8Array;
  readonly observer: ObserveOptions;
}

interface Section {
  readonly json: object;
  readonly lines: readonly string[];
}

export const topCommand: Command = command({
  name: "top",
  text: "Shows space by prefix and load by client",
  group: "Cluster maintenance commands",
  isOwn: true,
  run: show([spaceSection, clientSection], 0),
  commands: [
    command({
      name: "clients",
      text: "Shows requests, traffic and watchers by client, summed over all members",
      isOwn: true,
      flags: CLIENT_FLAGS,
      run: show([clientSection], 0),
    }),
    command({
      name: "prefixes",
      use: "prefixes [prefix] [flags]",
      text: "Shows keys, live bytes and history bytes by prefix",
      isOwn: true,
      flags: PREFIX_FLAGS,
      run: show([spaceSection], 1),
    }),
  ],
});

function show(parts: readonly ((context: Context) => Promise<Section>)[], argumentsMax: number) {
  return action(async (session, args) => {
    if (args.length > argumentsMax) throw badArguments(`unexpected argument "${args[argumentsMax]}"`);
    const isJson = isJsonReport(session.format);
    const flags = checkedFlags(session);
    const client = await session.connect(await session.endpoints(), await session.credentials(), {
      isQuiet: true,
    });
    const context = {
      session,
      flags,
      prefix: wordBytes(args[0] ?? ""),
      observer: await observerOf(session, client),
    };
    do {
      const sections: Section[] = [];
      for (const part of parts) sections.push(await part(context));
      if (isJson)
        process.stdout.write(`${JSON.stringify(Object.assign({}, ...sections.map(({ json }) => json)))}\n`);
      else {
        if (flags.watch) process.stdout.write(process.stdout.isTTY ? "\x1b[H\x1b[2J" : "\n");
        process.stdout.write(sections.map(({ lines }) => reportText(lines)).join("\n"));
      }
    } while (flags.watch);
  });
}

function checkedFlags(session: Session): Flags {
  const flags = { ...defaultsOf({ ...PREFIX_FLAGS, ...CLIENT_FLAGS }), ...session.flags };
  if (flags.limit < 1 || flags.limit > 1000) throw badArguments("--limit must be between 1 and 1000");
  if (flags.depth > 100) throw badArguments("--depth must be at most 100");
  if (flags["max-keys"] < 1) throw badArguments("--max-keys must be positive");
  if (flags.interval < SECOND / 10 || flags.interval > 60 * SECOND)
    throw badArguments("--interval must be between 100ms and 1m");
  if (!Object.hasOwn(ORDERS, flags.sort)) throw badArguments(`--sort must be ${CLIENT_FLAGS.sort[2]}`);
  return flags;
}

async function spaceSection({
  session,
  flags,
  prefix,
  observer: { raw, timeoutMs },
}: Context): Promise<Section> {
  // The scan has no default timeout, so it would wait forever for a member that is down.
  await raw.maintenance.status({}, { timeoutMs });
  const options = {
    keysMax: flags["max-keys"],
    ...(session.invocation.given.has("command-timeout") && { timeoutMs }),
  };
  const space = await spaceByPrefix(raw, { prefix, depth: flags.depth, limit: flags.limit }, options);
  const { prefixes, total, hasHistory, keysUnread } = space;
  const row = (usage: PrefixUsage, name: string) => [
    number(usage.keys),
    humanBytes(usage.liveBytes),
    ...(hasHistory ? [number(usage.historyRevisions), humanBytes(usage.historyBytes)] : ["-", "-"]),
    name,
  ];
  const nameOf = ({ prefix }: PrefixUsage) =>
    (session.hex ? Buffer.from(prefix).toString("hex") : quoted(prefix).slice(1, -1)) || "(no prefix)";
  const lines = columns(
    ["KEYS>", "LIVE>", "OLD REVISIONS>", "HISTORY>", flags.depth === 0 ? "KEY" : "PREFIX"],
    [...prefixes.map((usage) => row(usage, nameOf(usage))), row(total, "(total)")],
  );
  if (!hasHistory) lines.push("This member does not report history.");
  if (keysUnread > 0)
    lines.push(`The last ${number(keysUnread)} keys were not read. Give a prefix, or raise --max-keys.`);
  else if (space.approximate)
    lines.push("There are too many groups to track: rows are lower bounds, the total is exact.");
  const encode = (usage: PrefixUsage) => ({ ...usage, prefix: Buffer.from(usage.prefix).toString("base64") });
  return { lines, json: { ...space, prefixes: prefixes.map(encode), total: encode(total) } };
}

async function clientSection(context: Context): Promise<Section> {
  const { flags, observer } = context;
  const { members, contacts } = await discover({ ...observer, discover: flags.cluster });
  const request = {
    durationMs: Math.round(flags.interval / MILLISECOND),
    byConnection: flags["by-connection"],
  };
  const missing: { endpoint: string; error: string }[] = [];
  const loads = await Promise.all(
    contacts.map(async ({ endpoint, sample }) => {
      try {
        if (sample.error !== undefined) throw new Error(sample.error);
        const name = members.find(({ id }) => id.toString(16) === sample.id)?.name ?? endpoint;
        return await measure(context, endpoint, name, request);
      } catch (error) {
        missing.push({ endpoint, error: errorMessage(error) });
        return [];
      }
    }),
  );
  if (missing.length === contacts.length) throw new CommandError(EXIT_ERROR, missing[0]!.error);
  const field = ORDERS[flags.sort as keyof typeof ORDERS];
  const all = merge(loads.flat()).sort((a, b) => b[field] - a[field] || b.watchers - a.watchers);
  const clients = all.slice(0, flags.limit);
  const omitted = all.length - clients.length;
  const rows = clients.map((load) => [
    number(load.requestsPerSecond),
    ...[load.receivedBytesPerSecond, load.sentBytesPerSecond].map((rate) => humanBytes(Math.round(rate))),
    ...[load.watchers, load.slowWatchers].map(number),
    load.method || "-",
    (load.user && `${load.user}@`) + (load.address || "(others)"),
  ]);
  const lines = [
    ...columns(["REQUESTS/S>", "RECEIVED/S>", "SENT/S>", "WATCHERS>", "SLOW>", "TOP METHOD", "CLIENT"], rows),
    ...(all.length === 0 ? ["No client was active."] : []),
    ...(omitted > 0 ? [`Clients not shown: ${number(omitted)}.`] : []),
    ...missing.map(({ endpoint, error }) => `${endpoint} is not included: ${error}`),
  ];
  return { lines, json: { clients, omitted, missing } };
}

/** Upstream does not distinguish clients, so its metrics become one row for the whole member. */
async function measure(
  { session, observer }: Context,
  endpoint: string,
  name: string,
  request: ClientsRequest,
): Promise<Load[]> {
  try {
    const timeoutMs = request.durationMs + session.timeoutMs;
    const { clients, durationMs } = await observer.raw.usage.clients(request, { endpoint, timeoutMs });
    return clients.map((usage) => loadOf(usage, durationMs));
  } catch (error) {
    if (!(error instanceof RequestError && error.code === Code.Unimplemented)) throw error;
  }
  const before = await metricsOf(session, endpoint);
  const startMs = performance.now();
  await sleep(request.durationMs);
  const after = await metricsOf(session, endpoint);
  const recent = after.since(before);
  const requests = "grpc_server_msg_received_total";
  const [busiest] = recent.series(requests).sort((a, b) => b.value - a.value);
  const usage = createClientUsage({
    address: `(all of ${name})`,
    method: busiest?.value ? busiest.labels.grpc_method! : "",
    requests: recent.get(requests) ?? 0,
    receivedBytes: recent.get("etcd_network_client_grpc_received_bytes_total") ?? 0,
    sentBytes: recent.get("etcd_network_client_grpc_sent_bytes_total") ?? 0,
    watchers: after.get("etcd_debugging_mvcc_watcher_total") ?? 0,
    slowWatchers: after.get("etcd_debugging_mvcc_slow_watcher_total") ?? 0,
  });
  return [loadOf(usage, performance.now() - startMs)];
}

function loadOf({ requests, receivedBytes, sentBytes, ...rest }: ClientUsage, durationMs: number) {
  const rate = (count: number) => (1000 * count) / durationMs;
  return {
    ...rest,
    requestsPerSecond: rate(requests),
    receivedBytesPerSecond: rate(receivedBytes),
    sentBytesPerSecond: rate(sentBytes),
  };
}

/** A client's method is the one on the member that it uses most. */
function merge(loads: readonly Load[]): Load[] {
  const byClient = new Map<string, Load>();
  for (const load of loads.toSorted((a, b) => b.requestsPerSecond - a.requestsPerSecond)) {
    const name = `${load.address} ${load.user}`;
    const sum = byClient.get(name);
    if (sum === undefined) byClient.set(name, load);
    else for (const field of Object.values(ORDERS)) sum[field] += load[field];
  }
  return [...byClient.values()];
}

function number(value: number): string {
  return value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });
}
