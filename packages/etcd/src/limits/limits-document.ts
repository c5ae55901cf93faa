/**
 * Generates docs/reference/limits.md from the limits in the code. A test checks that they are
 * equal.
 */

import type { Limit } from "@etcd-ts/base";
import { CLIENT_MEMORY } from "@etcd-ts/base";
import { FURTHER_REQUESTS_BYTES, PAGES_IN_FLIGHT } from "@etcd-ts/console/limits";
import { DESCRIPTORS_LEFT_BY_CLIENTS, ETCD_LIMITS, REQUEST_LIMITS, USAGE_LIMITS } from "@etcd-ts/embed";
import { GRPC_LIMITS } from "@etcd-ts/grpc";
import { HTTP1_LIMITS, TARGET_LENGTH } from "@etcd-ts/http";
import { GATEWAY_LIMITS } from "@etcd-ts/json-gateway";
import { PEER_LIMITS } from "@etcd-ts/peer";
import { PROXY_LIMITS } from "@etcd-ts/proxy/limits";
import { CORE_LIMITS } from "@etcd-ts/server";
import { PORT_LIMITS, TLS_OVERHEAD } from "@etcd-ts/transport";
import { PLAN_BYTES } from "@etcd-ts/undo";

interface Chapter {
  readonly title: string;
  readonly limits: readonly Limit[];
}

const CHAPTERS: readonly Chapter[] = [
  {
    title: "Connections",
    limits: [CLIENT_MEMORY, DESCRIPTORS_LEFT_BY_CLIENTS, ...PORT_LIMITS, TLS_OVERHEAD],
  },
  { title: "HTTP/2 and gRPC", limits: GRPC_LIMITS },
  { title: "HTTP/1.x", limits: [...HTTP1_LIMITS, TARGET_LENGTH] },
  { title: "The JSON gateway", limits: GATEWAY_LIMITS },
  { title: "Reads, writes and watches", limits: [...REQUEST_LIMITS, ...CORE_LIMITS] },
  { title: "Other members", limits: PEER_LIMITS },
  { title: "`etcdctl top`", limits: USAGE_LIMITS },
  { title: "`etcdctl undo`", limits: [PLAN_BYTES] },
  { title: "The web console", limits: [PAGES_IN_FLIGHT, FURTHER_REQUESTS_BYTES] },
  { title: "The gRPC proxy", limits: PROXY_LIMITS },
  { title: "Logs", limits: ETCD_LIMITS },
];

const INTRODUCTION = `# Limits

These limits bound the work and memory that clients and peers can cause. For a limit with a flag,
the table shows the default. The tables are generated from the code: \`scripts/run packages/etcd/src/limits/generate-limits.ts\`.
`;

export function limitsDocument(): string {
  return [INTRODUCTION, ...CHAPTERS.map(chapterText)].join("\n");
}

function chapterText({ title, limits }: Chapter): string {
  const rows = limits.map((limit) => {
    const flag = limit.flag === undefined ? "" : `\`${limit.flag}\``;
    const cells = [limit.name, wordsOf(limit), limit.reason, limit.whenFull, flag];
    return `| ${cells.map(sentence).join(" | ")} |`;
  });
  const head = ["| limit | value | reason | when it is reached | flag |", "|---|---|---|---|---|"];
  return [`## ${title}`, "", ...head, ...rows, ""].join("\n");
}

/** Formats a text for a cell: with a capital letter, and without a full stop. */
function sentence(text: string): string {
  return (text.slice(0, 1).toUpperCase() + text.slice(1)).replace(/\.$/, "");
}

function wordsOf({ value, valueText, unit }: Limit): string {
  if (valueText !== undefined) return valueText;
  switch (unit) {
    case "bytes":
      return bytesText(value);
    case "ms":
      return value >= 1000 ? `${value / 1000} s` : `${value} ms`;
    case "count/s":
      return `${value.toLocaleString("en")} a second`;
    case "count":
      return value.toLocaleString("en");
    default:
      return `${value.toLocaleString("en")} ${unit}`;
  }
}

function bytesText(bytes: number): string {
  const units = ["bytes", "KiB", "MiB", "GiB"];
  const power = Math.min(Math.floor(Math.log2(bytes) / 10), units.length - 1);
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${units[power]}`;
}
