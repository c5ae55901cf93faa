/** The format `fields`: one line `"Name" : value` for each value, in upstream's order. */

import { decodeKeyValue, type ResponseHeader } from "@etcd-ts/proto";
import { quoted } from "./text.ts";

export function field(name: string, value: string | number | bigint | boolean): string {
  return `"${name}" : ${value}\n`;
}

/** With `--hex`, ids are hexadecimal. */
export function idField(name: string, id: bigint, hex: boolean): string {
  return field(name, hex ? hexId(id) : id);
}

/** Formats an ID as sixteen hexadecimal digits. */
export function hexId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, "0");
}

export function headerFields(header: ResponseHeader | undefined, hex: boolean): string {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  const id = (name: string, value: bigint) => field(name, hex ? value.toString(16) : value);
  const revisionLine = revision === 0 ? "" : field("Revision", revision);
  return `${id("ClusterID", clusterId)}${id("MemberID", memberId)}${revisionLine}${field("RaftTerm", raftTerm)}`;
}

/** `prefix` is "Prev" for the previous key and value. */
export function keyValueFields(kv: Uint8Array, hex: boolean, prefix: "" | "Prev" = ""): string {
  const { key, createRevision, modRevision, version, value, lease } = decodeKeyValue(kv);
  return [
    field(`${prefix}Key`, quoted(key)),
    field(`${prefix}CreateRevision`, createRevision),
    field(`${prefix}ModRevision`, modRevision),
    field(`${prefix}Version`, version),
    field(`${prefix}Value`, quoted(value)),
    idField(`${prefix}Lease`, lease, hex),
  ].join("");
}
