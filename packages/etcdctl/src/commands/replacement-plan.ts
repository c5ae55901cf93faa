/**
 * The steps of `member replace` and their effect on the quorum. Progress is derived from the member
 * list alone: the old member is known by its ID, and the new one by its peer URLs.
 */

import { shellWord } from "@etcd-ts/base";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { quorumOf } from "@etcd-ts/ops";
import type { Member } from "@etcd-ts/proto";
import { plainText } from "../output/report.ts";

export interface Replacement {
  readonly oldId: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isDead: boolean;
  readonly resumes: boolean;
}

/** The command line. `old` is a name or an ID, and the others default to those of that member. */
export interface ReplacementRequest extends Pick<Replacement, "isDead" | "resumes"> {
  readonly old: string;
  readonly name: string | undefined;
  readonly peerUrls: readonly string[] | undefined;
}

export interface SurveyedMember extends Member {
  /** Whether the member responds, has a leader, and is not stalled. */
  readonly isHealthy: boolean;
}

export type Step = "add" | "promote" | "remove";

/** Throws a `CommandError` unless the request identifies one old member and a new one. */
export function resolveReplacement(request: ReplacementRequest, members: readonly Member[]): Replacement {
  const { old: text, isDead, resumes } = request;
  const id = /^[0-9a-f]{1,16}$/i.test(text) ? BigInt(`0x${text}`) : undefined;
  const found = members.filter((member) => member.id === id || member.name === text);
  if (found.length > 1)
    throw new CommandError(
      EXIT_ERROR,
      `"${text}" matches ${found.map(label).join(" and ")}; give the full ID`,
    );
  const [old] = found;
  const oldId = old?.id ?? id;
  // The name may have passed to the new member.
  if (resumes && (id === undefined || oldId !== id))
    throw new CommandError(EXIT_ERROR, "--resume needs the old member's ID, as the first run has printed it");
  if (oldId === undefined)
    throw new CommandError(
      EXIT_ERROR,
      `member ${text} not found; to resume a replacement, use the arguments that it has printed`,
    );
  const { name = old?.name, peerUrls = old?.peerUrls } = request;
  if (!name || !peerUrls) {
    const state = old ? "has no name yet" : "not found";
    throw new CommandError(EXIT_ERROR, `member ${text} ${state}; give the new member's name and --peer-urls`);
  }
  return { oldId, name, peerUrls, isDead, resumes };
}

/** The arguments that continue a replacement after any step. */
export function resumeArguments({ oldId, name, peerUrls, isDead }: Replacement): string {
  const urls = `--peer-urls=${shellWord(peerUrls.join(","))}`;
  return `${oldId.toString(16)} ${shellWord(name)} ${urls}${isDead ? " --dead" : ""} --resume`;
}

/** The steps that remain, in order. */
export function remainingSteps(replacement: Replacement, members: readonly Member[]): Step[] {
  const added = newMember(replacement, members);
  const remove: Step[] = members.some(({ id }) => id === replacement.oldId) ? ["remove"] : [];
  const join: Step[] = added === undefined ? ["add", "promote"] : added.isLearner ? ["promote"] : [];
  return replacement.isDead ? [...remove, ...join] : [...join, ...remove];
}

export function newMember<T extends Member>({ oldId, peerUrls }: Replacement, members: readonly T[]) {
  return members.find(
    (member) => member.id !== oldId && member.peerUrls.some((url) => peerUrls.includes(url)),
  );
}

export function label({ id, name }: Member): string {
  return name === "" ? id.toString(16) : `${plainText(name)} (${id.toString(16)})`;
}

/** The plan as a table. Throws a `CommandError` if the replacement is unsafe or cannot finish. */
export function planText(replacement: Replacement, members: readonly SurveyedMember[]): string {
  const reason = unsafeReason(replacement, members);
  if (reason !== undefined) throw new CommandError(EXIT_ERROR, reason);
  const old = members.find(({ id }) => id === replacement.oldId);
  let { voters, healthy } = countVoters(members);
  const rows = [["PLAN", "VOTERS", "HEALTHY", "QUORUM", "CAN LOSE"]];
  const addRow = (text: string) =>
    rows.push([text, voters, healthy, quorumOf(voters), healthy - quorumOf(voters)].map(String));
  addRow("now");
  for (const [i, step] of remainingSteps(replacement, members).entries()) {
    const change = { add: 0, promote: 1, remove: -1 }[step];
    voters += change;
    if (step !== "remove" || old?.isHealthy) healthy += change;
    const subject = step === "remove" ? label(old!) : replacement.name;
    addRow(`${i + 1}. ${step} ${subject}${step === "add" ? " as a learner" : ""}`);
  }
  const width = Math.max(...rows.map(([text]) => text!.length));
  return rows
    .map(([text, ...counts]) => text!.padEnd(width) + counts.map((count) => count.padStart(10)).join(""))
    .join("\n");
}

export function countVoters(members: readonly SurveyedMember[]) {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return { voters: voters.length, healthy: voters.filter(({ isHealthy }) => isHealthy).length };
}

function unsafeReason(replacement: Replacement, members: readonly SurveyedMember[]): string | undefined {
  const { oldId, name, peerUrls, isDead, resumes } = replacement;
  const old = members.find(({ id }) => id === oldId);
  const added = newMember(replacement, members);
  // A mistyped ID or URL looks like a finished step, and would grow or shrink the cluster.
  const hint = "to continue an interrupted replacement, add --resume";
  if (old === undefined && !(resumes && (isDead || added)))
    return `member ${oldId.toString(16)} not found; check the ID, or, ${hint}${added ? "" : " and --dead"}`;
  if (added !== undefined) {
    const isSame =
      added.peerUrls.toSorted().join() === peerUrls.toSorted().join() && ["", name].includes(added.name);
    if (!isSame || !resumes)
      return `the peer URLs belong to member ${label(added)}${isSame ? `; ${hint}` : ""}`;
  }
  if (old?.isLearner) return `${label(old)} is a learner; use "member remove" and "member add --learner"`;
  if (old?.isHealthy && isDead) return `${label(old)} is healthy; stop it, or omit --dead`;
  if (old !== undefined && !isDead && added === undefined) {
    if (!old.isHealthy) return `${label(old)} is unreachable or has no leader; if it is lost, add --dead`;
    if (old.peerUrls.some((url) => peerUrls.includes(url)))
      return `${label(old)} uses these peer URLs; choose others, or stop it and add --dead`;
  }
  const staying = members.filter((member) => member !== added && !(isDead && member === old));
  const namesake = staying.find((member) => member.name === name);
  if (namesake !== undefined) return `the name is in use by ${label(namesake)}`;
  // Like the server, this does not count on the new member.
  const { voters, healthy } = countVoters(staying);
  const needed = Math.min(voters, quorumOf(voters + 1));
  if (added !== undefined || healthy >= needed) return undefined;
  const unhealthy = staying.filter(({ isHealthy, isLearner }) => !isHealthy && !isLearner);
  return `${needed} healthy voters are required; first repair or replace ${unhealthy.map(label).join(", ")}`;
}
