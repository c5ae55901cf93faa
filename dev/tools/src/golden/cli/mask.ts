/**
 * Turns what a command printed into text that is the same in every run.
 *
 * Known ids (cluster, members, captured leases) are replaced by their names in
 * every form they are printed in: hex, decimal, varint. Everything else that
 * varies is named by the patterns below. What is not listed here stays visible.
 * An id that was printed in decimal is shown as <name:dec>.
 */

import { encodeVarint } from "@etcd-ts/proto";

const FIELD = (name: string) => new RegExp(`("${name}" : )(?!0$)\\S.*$`, "gm");
const JSON_NUMBER = (name: string) => new RegExp(`("${name}":)\\d+`, "g");

const PATTERNS: [RegExp, string][] = [
  // Only our programs print this line.
  [/^Release: \S+$/gm, "Release: <release>"],
  // Client log lines (JSON on standard error).
  [/"ts":"[^"]*"/g, '"ts":"<ts>"'],
  [/"caller":"[^"]*"/g, '"caller":"<caller>"'],
  [/"target":"[^"]*"/g, '"target":"<target>"'],
  [/"peer":"[^"]*"/g, '"peer":"<peer>"'],
  [/"took":"[^"]*"/g, '"took":"<took>"'],
  [/"size":"[^"]*"/g, '"size":"<size>"'],
  [/"stacktrace":"[^"]*"/g, '"stacktrace":"<stack>"'],
  [/"remote-addr":"[^"]*"/g, '"remote-addr":"<peer>"'],
  // Log lines of etcdutl (console style on standard error). Lines of the
  // database library show how the file is opened, not what the tool does.
  [/^\d{4}-\d\d-\d\dT\S+\t\w+\tbbolt\t.*\n/gm, ""],
  [/^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d{4})\t/gm, "<ts>\t"],
  [/\t[\w@./-]+\.(?:go|ts):\d+\t/g, "\t<caller>\t"],
  // The dump of a Go structure in an error text.
  [/\(&\{.*\}\)/g, "(<dump>)"],
  // The text form of an alarm has one or two blanks, a whim of each build.
  [/(memberID:\S+) {1,2}(alarm:)/g, "$1 $2"],
  // Sizes and durations that etcdutl logs; checksums of whole files.
  [/("current-db-size[a-z-]*": )("[^"]*"|-?\d+)/g, "$1<size>"],
  [/("took": )"[^"]*"/g, '$1"<took>"'],
  [/(expected sha256 )\[[\d ]+\], got \[[\d ]+\]/g, "$1[<hash>], got [<hash>]"],
  // Consensus position.
  [JSON_NUMBER("raft_term"), "$1<term>"],
  [JSON_NUMBER("raftTerm"), "$1<term>"],
  [JSON_NUMBER("raftIndex"), "$1<index>"],
  [JSON_NUMBER("raftAppliedIndex"), "$1<index>"],
  [FIELD("RaftTerm"), "$1<term>"],
  [FIELD("RaftIndex"), "$1<index>"],
  [FIELD("RaftAppliedIndex"), "$1<index>"],
  // Sizes of the database file.
  [JSON_NUMBER("dbSize"), "$1<size>"],
  [JSON_NUMBER("dbSizeInUse"), "$1<size>"],
  [JSON_NUMBER("totalSize"), "$1<size>"],
  [FIELD("DBSize"), "$1<size>"],
  [FIELD("DBSizeInUse"), "$1<size>"],
  [FIELD("Size"), "$1<size>"],
  // "snapshot status" hashes the whole file, ids included. (The hash of
  // "hashkv" depends on keys and revisions only: it stays.)
  [/("hash":)\d+(,"revision":)/g, "$1<hash>$2"],
  [/^("Hash" : )\d+(?=\n"Revision" )/gm, "$1<hash>"],
  [/^[0-9a-f]{1,8}(, \d+, \d+, )[\d.]+ [kM]?B(, [\d.]*)?$/gm, "<hash>$1<size>$2"],
  // "endpoint status", simple.
  [
    /^(\S+, \S+, [\d.]+, [\d.]*, )[\d.]+ [kM]?B, [\d.]+ [kM]?B, \d+%(, .*?, (?:true|false), (?:true|false), )\d+, \d+, \d+,/gm,
    "$1<size>, <size>, <n>%$2<term>, <index>, <index>,",
  ],
  // Durations.
  [/took = \S+/g, "took = <took>"],
  [/(\. took )[\d.]+[mµn]?s/g, "$1<took>"],
  [/^("Took" : ).*$/gm, "$1<took>"],
  [/remaining\(\d+s\)/g, "remaining(<n>s)"],
  [/("ttl":)\d+(,"granted-ttl":)/g, "$1<remaining>$2"],
  [/^("TTL" : )\d+(?=\n"GrantedTTL")/gm, "$1<remaining>"],
];

// Columns of tables whose cells vary: name of the column, name shown instead.
const TABLE_COLUMNS: Record<string, string> = {
  "DB SIZE": "<size>",
  "IN USE": "<size>",
  "PERCENTAGE NOT IN USE": "<n>%",
  "TOTAL SIZE": "<size>",
  "RAFT TERM": "<term>",
  "RAFT INDEX": "<index>",
  "RAFT APPLIED INDEX": "<index>",
  TOOK: "<took>",
};

export class Masker {
  ids: { name: string; value: bigint }[] = [];
  literals: { text: string; name: string }[] = [];

  addId(name: string, value: bigint) {
    const id = BigInt.asUintN(64, value);
    if (id !== 0n && !this.ids.some((known) => known.value === id)) this.ids.push({ name, value: id });
  }

  addLiteral(text: string, name: string) {
    if (!this.literals.some((known) => known.text === text)) this.literals.push({ text, name });
  }

  maskText(text: string) {
    const lines = text.split("\n");
    const out = [];
    for (let i = 0; i < lines.length; ) {
      const length = tableLength(lines, i);
      if (length > 0) out.push(...this.maskTable(lines.slice(i, i + length)));
      else out.push(lines[i]);
      i += Math.max(length, 1);
    }
    let masked = this.replaceKnown(out.join("\n"));
    for (const [pattern, replacement] of PATTERNS) masked = masked.replace(pattern, replacement);
    return masked;
  }

  replaceKnown(text: string) {
    let masked = text.replace(/"([A-Za-z0-9+/]{20,}={0,2})"/g, (whole, base64) =>
      this.maskBase64(whole, base64),
    );
    for (const { text: literal, name } of this.literals) masked = masked.replaceAll(literal, name);
    for (const { name, value } of this.ids) {
      masked = masked
        .replaceAll(value.toString(16), `<${name}>`)
        .replaceAll(value.toString(), `<${name}:dec>`);
    }
    return masked;
  }

  // A key such as "lock/<lease>" is printed in base64 in JSON.
  maskBase64(whole: string, base64: string) {
    const plain = Buffer.from(base64, "base64").toString("latin1");
    const found = this.ids.find(({ value }) => plain.includes(value.toString(16)));
    return found ? `"base64 of ${plain.replace(found.value.toString(16), `<${found.name}>`)}"` : whole;
  }

  // Cells keep their width, so that the layout of the table stays as printed.
  // A duration has no fixed width: its table is reduced to trimmed cells.
  maskTable(lines: string[]) {
    const bar = lines[0]!.startsWith("+") ? "|" : "│";
    const titles = splitRow(lines[1]!, bar).map((cell) => cell.trim());
    const names = titles.map((title) => columnMask(title, titles));
    const loose = titles.includes("TOOK");
    return (names[0] === "<hash>" ? widenHashColumn(lines) : lines).map((line, row) => {
      if (!line.startsWith(bar)) return loose ? line.replace(/([─-])+/g, "$1") : line;
      const cells = splitRow(line, bar).map((cell, column) => {
        const masked = row > 1 && names[column] ? names[column] : this.replaceKnown(cell);
        return loose ? ` ${masked.trim()} ` : refit(masked, cell);
      });
      return bar + cells.join(bar) + bar;
    });
  }

  // The bytes of a response message, in hex. All begin with a header, whose
  // fields are 1 cluster id, 2 member id, 3 revision, 4 raft term.
  maskHex(bytes: Buffer) {
    let hex = bytes.toString("hex");
    for (const { text, name } of this.literals)
      hex = hex.replaceAll(Buffer.from(text).toString("hex"), `"${name}"`);
    for (const { name, value } of this.ids)
      hex = hex.replaceAll(Buffer.from(encodeVarint(value)).toString("hex"), `<${name}>`);
    return hex.replace(/(<member\d>(?:18(?:[89a-f][0-9a-f])*[0-7][0-9a-f])?20)[0-7][0-9a-f]/g, "$1<term>");
  }
}

// The hash of "snapshot status" covers the whole file, that of "hashkv" does not.
function columnMask(title: string, titles: string[]) {
  return title === "HASH" && titles.includes("TOTAL SIZE") ? "<hash>" : TABLE_COLUMNS[title];
}

// A hash is printed without leading zeros, so one table in sixteen has a narrower first column.
function widenHashColumn(lines: string[]) {
  const missing = 8 - splitRow(lines[3]!, lines[3]![0]!)[0]!.trim().length;
  return lines.map((line, row) => {
    const wide = line[0] + line[1]!.repeat(missing) + line.slice(1);
    return row === 1 && missing > 0 ? wide.replace(/ +HASH +/, "   HASH   ") : wide;
  });
}

// How many lines from here on belong to one table.
function tableLength(lines: string[], from: number) {
  if (!/^(┌─|\+-)/.test(lines[from]!)) return 0;
  let end = from;
  while (end < lines.length && /^[┌├└│+|]/.test(lines[end]!)) end++;
  return end - from < 3 ? 0 : end - from;
}

function splitRow(line: string, bar: string) {
  return line.slice(1, -1).split(bar);
}

// A masked cell takes the width of the unmasked one.
function refit(masked: string, unmasked: string) {
  if (masked === unmasked) return unmasked;
  return ` ${masked.trim()}`.padEnd(unmasked.length - 1).concat(" ");
}

// Shows bytes as text: control characters and bytes that are not UTF-8 are
// written <0xNN>, so that a transcript is a plain text file.
export function visible(bytes: Buffer) {
  const text = bytes.toString("utf8");
  const exact = Buffer.from(text, "utf8").equals(bytes) ? text : bytes.toString("latin1");
  // biome-ignore-start lint/suspicious/noControlCharactersInRegex: these are what it escapes
  const control =
    exact === text ? /[\u0000-\u0008\u000b-\u001f\u007f]/g : /[\u0000-\u0008\u000b-\u001f\u007f-\u00ff]/g;
  // biome-ignore-end lint/suspicious/noControlCharactersInRegex: as above
  return exact.replace(control, (char) => `<0x${char.charCodeAt(0).toString(16).padStart(2, "0")}>`);
}
