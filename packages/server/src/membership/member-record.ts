/**
 * A member of the cluster, as stored in the database and in configuration changes
 * (`formats.md`). In bucket `members` the key is the id in lower-case hex without padding,
 * and the value is this JSON. Permanent: both are on disk.
 */

import { goJsonString, goJsonStrings, idOf, parseGoJson } from "./go-json.ts";

export interface MemberRecord {
  readonly id: bigint;
  /** `null` only in the context of a promotion. */
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** Empty until the member has published its attributes. */
  readonly name: string;
  readonly clientUrls: readonly string[];
}

export function memberKey(id: bigint): string {
  return id.toString(16);
}

export function encodeMemberRecord(member: MemberRecord): string {
  let json = `{"id":${member.id},"peerURLs":${goJsonStrings(member.peerUrls)}`;
  if (member.isLearner) json += `,"isLearner":true`;
  if (member.name !== "") json += `,"name":${goJsonString(member.name)}`;
  if (member.clientUrls.length > 0) json += `,"clientURLs":${goJsonStrings(member.clientUrls)}`;
  return `${json}}`;
}

/** The context of the change that promotes a learner to a voter. */
export function encodePromotion(id: bigint): string {
  return `{"id":${id},"peerURLs":null,"isPromote":true}`;
}

/** The context of a configuration change: the member, and whether the change promotes it. */
export interface MemberChangeContext {
  readonly member: MemberRecord;
  readonly isPromote: boolean;
}

/** Parses both forms. Undefined if the text is not such JSON. */
export function decodeMemberContext(text: string): MemberChangeContext | undefined {
  return contextOf(parsed(text));
}

/**
 * Parses the list of members in the response of another member. Undefined if the text is not one.
 */
export function decodeMemberList(text: string): readonly MemberRecord[] | undefined {
  const list = parsed(text);
  if (!Array.isArray(list)) return undefined;
  const members = list.map((item) => contextOf(item)?.member);
  return members.every((member) => member !== undefined) ? members : undefined;
}

function parsed(text: string): unknown {
  try {
    return parseGoJson(text);
  } catch {
    return undefined;
  }
}

function contextOf(parsed: unknown): MemberChangeContext | undefined {
  if (typeof parsed !== "object" || parsed === null) return undefined;
  const fields = parsed as Readonly<Record<string, unknown>>;
  const id = idOf(fields.id);
  if (id === undefined) return undefined;
  return {
    member: {
      id,
      peerUrls: stringsOf(fields.peerURLs),
      isLearner: fields.isLearner === true,
      name: typeof fields.name === "string" ? fields.name : "",
      clientUrls: stringsOf(fields.clientURLs),
    },
    isPromote: fields.isPromote === true,
  };
}

export function decodeMemberRecord(text: string): MemberRecord | undefined {
  return decodeMemberContext(text)?.member;
}

function stringsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((item): item is string => typeof item === "string") : [];
}
