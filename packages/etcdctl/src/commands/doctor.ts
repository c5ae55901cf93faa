/** `doctor`: examines a cluster without changing it. The rules are in `@etcd-ts/ops/doctor`. */

import {
  errorMessage,
  formatMilliseconds,
  humanBytes,
  MILLISECOND,
  parseDuration,
  SECOND,
  shellWord,
} from "@etcd-ts/base";
import type { Client } from "@etcd-ts/client";
import { type Command, CommandError, command, outputWidth } from "@etcd-ts/command-line";
import {
  DEFAULT_THRESHOLDS,
  diagnose,
  duration,
  FINDING_IDS,
  type Finding,
  type MemberSummary,
  observe,
  type Report,
} from "@etcd-ts/ops/doctor";
import { ERRORS } from "@etcd-ts/proto";
import { EXIT_CRITICAL, EXIT_WARNINGS } from "../exit-codes.ts";
import { columns, isJsonReport, reportText } from "../output/report.ts";
import { observerOf } from "../session/server-metrics.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

const THRESHOLDS = Object.entries(DEFAULT_THRESHOLDS).map(
  ([name, ms]) => `${name}=${formatMilliseconds(ms)}`,
);
const WRITE_STEPS = ["queued", "fsync", "replicated", "quorum", "applied", "answered"];

export const doctorCommand: Command = command({
  name: "doctor",
  text: "Diagnoses a cluster, and shows how to fix its problems",
  more: `It is read-only and needs no quorum.\nThe exit code is 0 without findings, ${EXIT_WARNINGS} with warnings, and ${EXIT_CRITICAL} with a critical finding.`,
  group: "Cluster maintenance commands",
  isOwn: true,
  flags: {
    cluster: ["bool", true, "also contact the other members at their advertised URLs"],
    interval: ["duration", 5 * SECOND, "how long to measure"],
    skip: ["strings", [], "IDs of checks to skip, such as hash-mismatch"],
    thresholds: ["strings", THRESHOLDS, "latencies above which a finding is reported"],
  },
  run: action(async (session, args) => {
    const isJson = isJsonReport(session.format);
    const { flags } = session;
    const intervalMs = flags.interval / MILLISECOND;
    const thresholds = Object.fromEntries(flags.thresholds.map(parseThreshold));
    const skip = flags.skip;
    const unknown = skip.find((id) => !FINDING_IDS.some((known) => known === id));
    if (args.length > 0) throw badArguments("doctor takes no arguments");
    if (intervalMs < 1000 || intervalMs > 3_600_000)
      throw badArguments("--interval must be between 1s and 1h");
    if (unknown !== undefined)
      throw badArguments(`unknown check "${unknown}"; the checks are ${FINDING_IDS.join(", ")}`);
    const { certificate, ...observer } = await observerOf(session, await connect(session));
    if (process.stderr.isTTY && !isJson)
      process.stderr.write(`Measuring for ${formatMilliseconds(intervalMs)}...\n\n`);
    const observation = await observe({
      ...observer,
      ...(!skip.includes("certificate-expiry") && { certificate }),
      intervalMs,
      discover: flags.cluster,
      hashes: !skip.includes("hash-mismatch"),
    });
    const diagnosis = diagnose(observation, { thresholds, skip });
    const findings = diagnosis.findings.map((it) => ({
      ...it,
      fix: it.fix.map((line) => forThisShell(line, observer.endpoints.join())),
    }));
    const report = { ...diagnosis, findings };
    process.stdout.write(isJson ? `${JSON.stringify(report)}\n` : reportText(reportLines(report)));
    // If a login has failed, `connect` has said so.
    const denials = [ERRORS.permissionDenied, ...((await session.credentials()) ? [] : [ERRORS.userEmpty])];
    if (observation.endpoints.some(({ after }) => denials.some(({ message }) => message === after.error)))
      process.stderr.write("Some checks need a login as root. Pass --user=root to run them.\n");
    const [worst] = report.findings;
    if (worst) throw new CommandError(worst.severity === "critical" ? EXIT_CRITICAL : EXIT_WARNINGS, "");
  }),
});

/**
 * A pasted command must reach the examined cluster, and not another one at the default endpoint.
 * ETCDCTL_ENDPOINTS does not ensure that, because it may be set for the doctor alone. The command
 * also cannot have a flag whose environment variable is set.
 */
function forThisShell(line: string, endpoints: string): string {
  if (!line.startsWith("etcdctl ")) return line;
  const [program, ...words] = line.match(/(?:'[^']*'|\\.|\S)+/g)!;
  if (!words[0]!.startsWith("--endpoints=")) words.unshift(`--endpoints=${shellWord(endpoints)}`);
  const assignment = (word: string) => {
    const [, flag, value] = /^--([\w-]+)=(.*)/s.exec(word) ?? [];
    const name = flag && `ETCDCTL_${flag.toUpperCase().replaceAll("-", "_")}`;
    return name && process.env[name] ? `${name}=${value}` : undefined;
  };
  return [
    ...words.flatMap((word) => assignment(word) ?? []),
    program,
    ...words.filter((word) => !assignment(word)),
  ].join(" ");
}

function parseThreshold(text: string): [name: string, ms: number] {
  const [name = "", value = ""] = text.split(/=(.*)/);
  const parsed = parseDuration(value);
  if (Object.hasOwn(DEFAULT_THRESHOLDS, name) && parsed.ok && parsed.value > 0)
    return [name, parsed.value / MILLISECOND];
  throw badArguments(`invalid threshold "${text}"; the defaults are ${THRESHOLDS.join()}`);
}

/** A login needs a quorum. Without one, `/metrics` still supports most checks. */
async function connect(session: Session): Promise<Client> {
  const [endpoints, credentials] = [await session.endpoints(), await session.credentials()];
  try {
    return await session.connect(endpoints, credentials, { isQuiet: true });
  } catch (error) {
    if (errorMessage(error) === ERRORS.authFailed.message) throw error;
    const client = await session.connect(endpoints, undefined, { isQuiet: true });
    process.stderr.write(`Continuing without a login: ${errorMessage(error)}\n`);
    return client;
  }
}

function reportLines({ members, failuresTolerated, findings, skipped, passed }: Report): string[] {
  const reasons = [...new Set(skipped.map(({ reason }) => reason))];
  const idsOf = (reason: string) => skipped.filter((it) => it.reason === reason).map(({ id }) => id);
  const count = (n: number, noun: string) => `${n} ${noun}${n === 1 ? "" : "s"}`;
  const counting = members.some(({ state }) => state === "unknown") ? ", counting only examined members" : "";
  const tolerance =
    failuresTolerated < 0
      ? "No quorum was observed."
      : `The cluster tolerates ${count(failuresTolerated, "member failure")}${counting}.`;
  const paragraphs = [
    memberLines(members),
    writeLines(members),
    ...findings.map(findingLines),
    reasons.flatMap((reason) => wrap("Skipped ", `${idsOf(reason).join(", ")}: ${reason}`)),
    [`${count(findings.length, "finding")}, ${count(passed.length, "check")} passed. ${tolerance}`],
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : ["", ...lines])).slice(1);
}

function memberLines(members: readonly MemberSummary[]): string[] {
  const rows = members.map(
    ({ name, state, version, release, sizeBytes, lagEntries, fsyncMs, roundTripMs, cpuDelayMs }) => [
      name,
      state,
      release ?? version ?? "-",
      sizeBytes === undefined ? "-" : humanBytes(sizeBytes),
      `${lagEntries ?? "-"}`,
      ...[fsyncMs, roundTripMs, cpuDelayMs].map(durationCell),
    ],
  );
  const headers = ["MEMBER", "STATE", "RELEASE", "DB SIZE>", "LAG>", "FSYNC>", "PEER RTT>", "CPU DELAY>"];
  return rows.length === 0 ? [] : columns(headers, rows);
}

function writeLines(members: readonly MemberSummary[]): string[] {
  const rows = members
    .filter(({ writeStepsMs }) => Object.keys(writeStepsMs).length > 0)
    .map(({ name, writeStepsMs }) => [name, ...WRITE_STEPS.map((step) => durationCell(writeStepsMs[step]))]);
  return rows.length === 0
    ? []
    : columns(["WRITES", ...WRITE_STEPS.map((step) => `${step.toUpperCase()}>`)], rows);
}

function durationCell(ms: number | undefined): string {
  return ms === undefined ? "-" : duration(ms);
}

/** Commands are never wrapped, so that they can be copied. */
function findingLines({ id, severity, title, evidence, consequence, fix }: Finding): string[] {
  return [
    `${severity.toUpperCase()}: ${title} [${id}]`,
    ...wrap("  Evidence:    ", evidence),
    ...wrap("  Consequence: ", consequence),
    "  Fix:",
    ...fix.flatMap((line) => (line.startsWith("# ") ? wrap("    # ", line.slice(2)) : `    ${line}`)),
  ];
}

function wrap(label: string, text: string): string[] {
  const width = Math.max((outputWidth() ?? 100) - label.length, 20);
  const lines = text.match(new RegExp(`\\S.{0,${width - 1}}(?=\\s|$)|\\S+`, "g")) ?? [];
  return lines.map((line, i) => (i === 0 ? label : label.replace(/[^#]/g, " ")) + line);
}
