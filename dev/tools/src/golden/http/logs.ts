import type { Json, Mask } from "../mask.ts";

const HIDDEN = new Set(["level", "ts", "caller", "msg", "stacktrace"]);

/** This warning depends on the player's Node and on the date. `log-lines.test.ts` checks it. */
const OLD_NODE = "this version of Node no longer gets security fixes";

/** Parses JSON log lines; a line that is not JSON becomes {text}. */
export function parseLog(text: string) {
  return text
    .split("\n")
    .filter((line) => line !== "" && !line.includes(OLD_NODE))
    .map((line) => {
      try {
        return JSON.parse(line);
      } catch {
        return { text: line };
      }
    });
}

/** `level "message" field, field`, with ids, numbers and addresses in the message masked. */
export function describeLine(entry: Json, mask: Mask) {
  if (entry.text !== undefined) return `text ${JSON.stringify(messageOf(entry.text, mask))}`;
  const fields = Object.keys(entry)
    .filter((field) => !HIDDEN.has(field))
    .sort();
  return `${entry.level} ${JSON.stringify(messageOf(entry.msg ?? "", mask))}${fields.length > 0 ? ` ${fields.join(", ")}` : ""}`;
}

// Lines of goroutines that race each other: their place in the log says nothing.
const FLOATING = [
  "now serving peer",
  "serving peer traffic",
  "cmux::serve",
  "started to purge file",
  "added member",
  "ignore already added",
  "started as single-node",
  "setting up initial cluster version",
  "serving client traffic",
  "cluster version is updated",
  "insecure grpc server",
  "server has stopped",
  "published local member",
  "ready to serve client",
  "grpc service status",
  "notifying init daemon",
  "notified init daemon",
  "set initial cluster version",
  "enabled capabilities",
  "cluster version differs",
  "updated storage version",
  "updated cluster version",
  "setting up serving from embedded",
  "serving peer traffic",
  "apply request took too long",
  "skipped leadership transfer",
  "finished scheduled compaction",
  "storing new hash",
  "compact tree index",
];

/**
 * Distinct lines in order of first appearance; then, sorted, those whose order is left to chance.
 */
export function orderLines(lines: string[]) {
  const distinct = [...new Set(lines)];
  const floats = (line: string) => FLOATING.some((text) => line.includes(text));
  const floating = distinct.filter(floats).sort();
  return [
    ...distinct.filter((line) => !floats(line)),
    ...(floating.length > 0 ? ["in no fixed place:", ...floating.map((line) => `  ${line}`)] : []),
  ];
}

function messageOf(message: string, mask: Mask) {
  return mask
    .text(message)
    .replace(/with options: \{.*\}/, "with options: {<options>}")
    .replace(/<(id|member|cluster)-?\d*>/g, "<id>")
    .replace(/\bterm:? \d+/g, "term <n>")
    .replace(/(index|logterm|lastindex|lastterm|commit|applied):? ?\d+/gi, "$1 <n>")
    .replace(/\b\d+(\.\d+)?(ns|us|µs|ms|s|m|h)\b/g, "<duration>");
}
