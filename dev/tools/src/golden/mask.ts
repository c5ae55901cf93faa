/**
 * Replaces what differs from run to run (ids, terms, ports, sizes, tokens) with stable names, given
 * in order of appearance, so that two runs can be compared as text. One Mask serves one case: equal
 * values get equal names.
 */
import type { protobuf } from "@etcd-ts/harness";

const LONG_NUMBER = /^-?\d{15,20}$/;
const HEX_ID = /\b[0-9a-f]{14,16}\b/g;
const SIMPLE_TOKEN = /^[A-Za-z]{16}\.\d+$/;
const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/;

// Lists that upstream makes from a map: alarms, and the errors of a status that name them.
const UNORDERED = new Set(["alarms", "errors"]);

const KIND_BY_FIELD: Record<string, string> = {
  cluster_id: "cluster",
  member_id: "member",
  memberID: "member",
  leader: "member",
  targetID: "member",
  lease: "lease",
};
const CONSTANT_BY_FIELD: Record<string, string> = {
  raft_term: "<term>",
  raftTerm: "<term>",
  raftIndex: "<index>",
  raftAppliedIndex: "<index>",
  dbSize: "<size>",
  dbSizeInUse: "<size>",
};

export type Json = protobuf.Json;

/** Fields to hide in addition to the usual ones. */
export interface MaskOptions {
  readonly hash?: boolean | undefined;
  readonly revision?: boolean;
}

export class Mask {
  private readonly literals = new Map<string, string>();
  private readonly ids = new Map<string, string>();
  private readonly kept = new Set(["9223372036854775807", "-9223372036854775808"]);
  private readonly startMs = Date.now();
  private readonly counts = new Map<string, number>();

  /** Text that always becomes `name`: an address, a directory. */
  literal(text: string, name: string) {
    this.literals.set(text, name);
  }

  /** A number that the case itself chose and wants to see. */
  keep(number: string | number | bigint) {
    this.kept.add(String(number));
  }

  /** The name of an id, given in decimal. */
  id(decimal: string, kind = "id") {
    if (!LONG_NUMBER.test(decimal) || this.kept.has(decimal)) return decimal;
    if (!this.ids.has(decimal)) this.ids.set(decimal, this.nextName(kind));
    return this.ids.get(decimal)!;
  }

  /** The name of any other varying text, for example a token. */
  name(text: string, kind: string) {
    if (!this.literals.has(text)) this.literals.set(text, this.nextName(kind));
    return this.literals.get(text)!;
  }

  private nextName(kind: string) {
    const n = (this.counts.get(kind) ?? 0) + 1;
    this.counts.set(kind, n);
    return kind === "cluster" && n === 1 ? "<cluster>" : `<${kind}-${n}>`;
  }

  /** Masks free text: known literals, ids in hex or decimal, addresses of unknown ports. */
  text(text: string) {
    let masked = text;
    for (const [literal, name] of [...this.literals].sort((a, b) => b[0].length - a[0].length))
      masked = masked.replaceAll(literal, name);
    return masked
      .replaceAll("\u00a0", " ") // protobuf's error texts use one or the other, by build
      .replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)/g, "<time>")
      .replace(HEX_ID, (hex) => this.hex(hex))
      .replace(/\b\d{15,20}\b/g, (decimal) => this.ids.get(decimal) ?? decimal)
      .replace(/(127\.0\.0\.1|\[::1\]):\d{4,5}\b/g, "<address>");
  }

  /** Masks the text of a JSON request, which must otherwise stay as it was written. */
  request(text: string) {
    return this.text(
      text.replace(/"([A-Za-z0-9+/]{16,}={0,2})"/g, (quoted, value) =>
        this.bytes(value) ? `"${this.bytes(value)}"` : quoted,
      ),
    );
  }

  private hex(hex: string) {
    if (!/[0-9]/.test(hex) || !/[a-f]/.test(hex)) return this.ids.get(BigInt(`0x${hex}`).toString()) ?? hex;
    return this.id(BigInt(`0x${hex}`).toString());
  }

  /** Masks a decoded JSON response, field by field. `hash` and `revision` say to hide those too. */
  json(
    value: Json,
    { hash = false, revision = false }: MaskOptions = {},
    field = "",
    parent: Json = {},
  ): Json {
    const inner = (v: Json, f: string, p: Json) => this.json(v, { hash, revision }, f, p);
    if (Array.isArray(value)) {
      const items = value.map((item) => inner(item, field, parent));
      if (field === "members") return sortMembers(value, items);
      return UNORDERED.has(field)
        ? items
            .map((item) => JSON.stringify(item))
            .sort()
            .map((text) => JSON.parse(text))
        : items;
    }
    if (value !== null && typeof value === "object") {
      return Object.fromEntries(
        Object.entries(value).map(([key, v]) => [key, inner(v, key, { ...value, "(in)": field })]),
      );
    }
    if (field === "hash" && hash) return "<hash>";
    if (/revision$/.test(field) && revision) return "<revision>";
    if (typeof value !== "string") return value;
    return this.string(field, value, parent);
  }

  private string(field: string, value: string, parent: Json) {
    if (Object.hasOwn(CONSTANT_BY_FIELD, field)) return CONSTANT_BY_FIELD[field];
    if (LONG_NUMBER.test(value)) return this.id(value, KIND_BY_FIELD[field] ?? idKind(parent));
    if (field === "token" && SIMPLE_TOKEN.test(value)) return this.name(value, "token");
    if (field === "token" && JWT.test(value)) {
      this.literal(value, "<jwt>");
      return "<jwt>";
    } // equal when made in one second
    if (value.length > 1000) return value;
    if (field === "TTL" && parent.grantedTTL !== undefined)
      return remainingTtl(
        Number(value),
        Number(parent.grantedTTL),
        value,
        (Date.now() - this.startMs) / 1000,
      );
    return this.bytes(value) ?? this.text(value);
  }

  // Ownership keys of locks and elections end in the hex of a lease id; in JSON they are base64.
  private bytes(value: string) {
    if (!/^[A-Za-z0-9+/]{16,}={0,2}$/.test(value)) return undefined;
    const text = Buffer.from(value, "base64").toString("latin1");
    const match = /^([\x20-\x7e]*\/)([0-9a-f]{14,16})$/.exec(text);
    return match ? `base64(${match[1]}${this.id(BigInt(`0x${match[2]}`).toString(), "lease")})` : undefined;
  }
}

const idKind = (parent: Json) =>
  /^members?$/.test(parent["(in)"])
    ? "member"
    : parent.TTL !== undefined || parent["(in)"] === "leases"
      ? "lease"
      : "id";

function remainingTtl(ttl: number, granted: number, text: string, elapsedSeconds: number) {
  return ttl < granted && ttl >= granted - elapsedSeconds - 1 && ttl >= 0
    ? "<little less than grantedTTL>"
    : text;
}

// Members come in ascending id; ids are hashes of ports and clocks, so the order of a list is
// checked, then undone.
function sortMembers(raw: Json[], masked: Json[]) {
  const ids = raw.map((member) => BigInt(member?.ID ?? 0));
  const ascending = ids.every((id, i) => i === 0 || ids[i - 1]! < id);
  const label = (member: Json) => `${member.name ?? "~"} ${JSON.stringify(member.peerURLs)}`;
  const sorted = [...masked].sort((a, b) => (label(a) < label(b) ? -1 : 1));
  return ascending ? sorted : ["(not in ascending order of ID)", ...sorted];
}
