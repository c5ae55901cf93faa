/** `member add|remove|update|promote|replace|list` */

import { parseUrls, SECOND } from "@etcd-ts/base";
import { type Command, CommandError, command, EXIT_BAD_FEATURE, EXIT_ERROR } from "@etcd-ts/command-line";
import {
  ClusterService,
  type Codec,
  type Member,
  MemberAddResponseCodec,
  MemberListResponseCodec,
  MemberPromoteResponseCodec,
  MemberRemoveResponseCodec,
  MemberUpdateResponseCodec,
  type ResponseHeader,
} from "@etcd-ts/proto";
import { field, headerFields } from "../output/fields.ts";
import { jsonText } from "../output/go-json.ts";
import { cellLines, messageFormats, type Printable } from "../output/printable.ts";
import { quoted } from "../output/text.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments, memberId } from "./arguments.ts";
import { replaceMember, startSettings } from "./member-replace.ts";

interface MembersResponse {
  readonly header: ResponseHeader | undefined;
  /** The new member, in the response to an addition. */
  readonly member?: Member | undefined;
  readonly members: readonly Member[];
}

const hex = (id: bigint): string => id.toString(16);

/** The line names the member and the change. */
function changeOutput<T extends MembersResponse>(
  session: Session,
  codec: Codec<T>,
  response: T,
  id: bigint,
  change: string,
  more = "",
): Printable {
  const cluster = hex(response.header?.clusterId ?? 0n);
  return {
    ...messageFormats(codec, response),
    ...(session.hex ? { json: () => hexJson(response) } : {}),
    simple: () => [`Member ${hex(id).padStart(16)} ${change} cluster ${cluster.padStart(16)}\n`, more],
  };
}

/** Formats the response as JSON with IDs in hexadecimal. */
function hexJson({ header, member, members }: MembersResponse): string {
  const { clusterId = 0n, memberId: own = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  return jsonText({
    header: {
      cluster_id: hex(clusterId),
      member_id: hex(own),
      revision: revision || undefined,
      raft_term: raftTerm || undefined,
    },
    member: member && hexMember(member),
    members: members.map(hexMember),
  });
}

function hexMember({ id, name, peerUrls, clientUrls, isLearner }: Member) {
  return {
    ID: hex(id),
    name: name || undefined,
    peerURLs: peerUrls.length === 0 ? undefined : peerUrls,
    clientURLs: clientUrls.length === 0 ? undefined : clientUrls,
    isLearner: isLearner || undefined,
  };
}

const PEER_URLS = ["string", "", "comma separated peer URLs for the new member."] as const;

function peerUrlsOf(text: string): readonly string[] {
  if (text === "") throw badArguments("member peer urls not provided");
  return text.split(",");
}

/** Returns the URLs as the cluster stores them. */
function checkUrls(urls: readonly string[]): string[] {
  const parsed = parseUrls(urls.join(","));
  if (!parsed.ok) throw new CommandError(EXIT_ERROR, parsed.reason);
  return parsed.value.map(({ text }) => text);
}

function onlyId(args: readonly string[]): bigint {
  if (args.length !== 1) throw badArguments("member ID is not provided");
  return memberId(args[0]!);
}

const addCommand = command({
  name: "add",
  use: "add <memberName> [options] [flags]",
  text: "Adds a member into the cluster",
  flags: {
    "peer-urls": PEER_URLS,
    learner: ["bool", false, "indicates if the new member is raft learner"],
  },
  run: action(async (session, args) => {
    const [name, ...surplus] = args;
    if (name === undefined) throw badArguments("member name not provided");
    if (surplus.length > 0) {
      const hints = surplus.filter((arg) => arg.startsWith("http"));
      const hint = hints.map((url) => `, did you mean --peer-urls=${url}`).join("");
      throw badArguments(`too many arguments${hint}`);
    }
    const peerUrls = peerUrlsOf(session.flags["peer-urls"]);
    checkUrls(peerUrls);
    const isLearner = session.flags.learner;
    const response = await session.unary(ClusterService.methods.memberAdd, {
      peerUrls: [...peerUrls],
      isLearner,
    });
    const added = response.member!;
    session.print(
      changeOutput(
        session,
        MemberAddResponseCodec,
        response,
        added.id,
        isLearner ? "added as learner to" : "added to",
        startSettings(name, peerUrls, added.id, response.members),
      ),
    );
  }),
});

const removeCommand = command({
  name: "remove",
  use: "remove <memberID> [flags]",
  text: "Removes a member from the cluster",
  run: action(async (session, args) => {
    const id = onlyId(args);
    const response = await session.unary(ClusterService.methods.memberRemove, { id });
    session.print(changeOutput(session, MemberRemoveResponseCodec, response, id, "removed from"));
  }),
});

const updateCommand = command({
  name: "update",
  use: "update <memberID> [options] [flags]",
  text: "Updates a member in the cluster",
  flags: { "peer-urls": ["string", "", "comma separated peer URLs for the updated member."] },
  run: action(async (session, args) => {
    const id = onlyId(args);
    const peerUrls = [...peerUrlsOf(session.flags["peer-urls"])];
    checkUrls(peerUrls);
    const response = await session.unary(ClusterService.methods.memberUpdate, { id, peerUrls });
    session.print(changeOutput(session, MemberUpdateResponseCodec, response, id, "updated in"));
  }),
});

const promoteCommand = command({
  name: "promote",
  use: "promote <memberID> [flags]",
  text: "Promotes a non-voting member in the cluster",
  run: action(async (session, args) => {
    const id = onlyId(args);
    const response = await session.unary(ClusterService.methods.memberPromote, { id });
    session.print(changeOutput(session, MemberPromoteResponseCodec, response, id, "promoted in"));
  }),
});

const replaceCommand = command({
  name: "replace",
  use: "replace <memberID or name> [newMemberName] [options] [flags]",
  text: "Replaces a member with a new one, which joins as a learner",
  more: "Prints the plan and the settings for the new member, and waits until you start it.\nWith --dead, the new name and the peer URLs default to those of the old member.",
  isOwn: true,
  flags: {
    "peer-urls": PEER_URLS,
    dead: ["bool", false, "the old member is lost: remove it first"],
    "dry-run": ["bool", false, "print the plan and change nothing"],
    resume: ["bool", false, "continue an interrupted replacement"],
    "stable-time": [
      "duration",
      10 * SECOND,
      "how long the learner must keep up with the leader before it is promoted",
    ],
  },
  run: action(async (session, args) => {
    const [old, name] = args;
    const isDead = session.flags.dead;
    const urls = session.flags["peer-urls"];
    if (!old || name === "" || (name === undefined && !isDead) || args.length > 2)
      throw badArguments("member replace needs a member's ID or name, and a new member name or --dead");
    if (/[,=]/.test(name ?? "")) throw badArguments('a member name cannot contain "," or "="');
    if (session.flags["stable-time"] < 0) throw badArguments("--stable-time cannot be negative");
    if (session.format !== "simple")
      throw new CommandError(EXIT_BAD_FEATURE, `${session.format} not supported as output format`);
    const peerUrls = isDead && urls === "" ? undefined : checkUrls(peerUrlsOf(urls));
    await replaceMember(session, { old, name, peerUrls, isDead, resumes: session.flags.resume });
  }),
});

const listCommand = command({
  name: "list",
  alsoCalled: ["ls"],
  text: "Lists all members in the cluster",
  more: "The simple format has the columns of --write-out=table, without headers.",
  flags: {
    consistency: ["string", "l", "Linearizable(l) or Serializable(s)", { choices: ["l", "s"] }],
  },
  run: action(async (session) => {
    const consistency = session.flags.consistency;
    // The message always names the default value, like upstream's.
    if (!/^[ls]$/.test(consistency)) throw new CommandError(EXIT_BAD_FEATURE, 'unknown consistency flag "l"');
    const linearizable = consistency === "l";
    session.print(
      membersOutput(session, await session.unary(ClusterService.methods.memberList, { linearizable })),
    );
  }),
});

const HEADERS = ["ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"];

function membersOutput(
  session: Session,
  response: Parameters<typeof MemberListResponseCodec.encode>[0],
): Printable {
  const rows = response.members.map(({ id, name, peerUrls, clientUrls, isLearner }) => [
    hex(id),
    name === "" ? "unstarted" : "started",
    name,
    peerUrls.join(","),
    clientUrls.join(","),
    String(isLearner),
  ]);
  const table = { headers: HEADERS, rows };
  return {
    ...messageFormats(MemberListResponseCodec, response),
    ...(session.hex ? { json: () => hexJson(response) } : {}),
    simple: () => cellLines(table),
    table: () => table,
    fields: () =>
      headerFields(response.header, session.hex) +
      response.members.map((member) => memberFields(member, session.hex)).join(""),
  };
}

function memberFields({ id, name, peerUrls, clientUrls, isLearner }: Member, inHex: boolean): string {
  const text = (value: string) => quoted(Buffer.from(value));
  return [
    field("ID", inHex ? hex(id) : id),
    field("Name", text(name)),
    ...peerUrls.map((url) => field("PeerURL", text(url))),
    ...clientUrls.map((url) => field("ClientURL", text(url))),
    field("IsLearner", isLearner),
    "\n",
  ].join("");
}

export const memberCommand: Command = command({
  name: "member",
  text: "Membership related commands",
  group: "Cluster maintenance commands",
  commands: [addCommand, listCommand, promoteCommand, removeCommand, replaceCommand, updateCommand],
});
