/** `lease grant|revoke|timetolive|list|keep-alive` */

import { errorMessage, MILLISECOND } from "@etcd-ts/base";
import { backoffMs, type Client, errorText, nowMs, sleep } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  EXIT_BAD_FEATURE,
  EXIT_ERROR,
  parseFlagValue,
} from "@etcd-ts/command-line";
import {
  type LeaseKeepAliveResponse,
  LeaseRevokeResponseCodec,
  LeaseService,
  type ResponseHeader,
  ResponseHeaderCodec,
} from "@etcd-ts/proto";
import { writeInBackground } from "../output/background-write.ts";
import { field, headerFields, hexId, idField } from "../output/fields.ts";
import { type Json, jsonText } from "../output/go-json.ts";
import { headerOutput, type Printable, render } from "../output/printable.ts";
import { quoted, type Text, textBytes } from "../output/text.ts";
import { withBackgroundLog } from "../session/client-log.ts";
import { action, EXIT_BAD_CONNECTION, type Session } from "../session/session.ts";
import { badArguments, leaseId } from "./arguments.ts";

/** The time for the first renewal if `--dial-timeout` is 0. */
const FIRST_RENEWAL_MS = 5000;
const RENEWAL_TIMEOUT_MS_MIN = 1000;

const badConnection = (text: string) => new CommandError(EXIT_BAD_CONNECTION, text);

/**
 * In Go's structures for these responses, the header's fields are on the same level as the others.
 */
function leaseOutput(
  header: ResponseHeader | undefined,
  hex: boolean,
  simple: Text,
  fields: string,
  json: Readonly<Record<string, Json>>,
): Printable {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  return {
    simple: () => simple,
    fields: () => `${headerFields(header, hex)}${fields}`,
    json: () =>
      jsonText({
        cluster_id: clusterId || undefined,
        member_id: memberId || undefined,
        revision: revision || undefined,
        raft_term: raftTerm || undefined,
        ...json,
      }),
    protobuf: () => ResponseHeaderCodec.encode(ResponseHeaderCodec.create(header)),
  };
}

const grantCommand = command({
  name: "grant",
  use: "grant <ttl> [flags]",
  text: "Creates leases",
  run: action(async (session, args) => {
    if (args.length !== 1) throw badArguments("lease grant command needs TTL argument");
    const wanted = parseFlagValue("int", args[0]!);
    if (!wanted.ok) throw badArguments(`bad TTL (${wanted.reason})`);
    const makeError = (text: string) => new CommandError(EXIT_ERROR, `failed to grant lease (${text})`);
    const { leaseGrant } = LeaseService.methods;
    const response = await session.unary(leaseGrant, { ttl: Number(wanted.value) }, { makeError });
    const { header, id, ttl, error } = response;
    session.print(
      leaseOutput(
        header,
        session.hex,
        [`lease ${hexId(id)} granted with TTL(${ttl}s)\n`],
        `${idField("ID", id, session.hex)}${field("TTL", ttl)}`,
        { ID: id, TTL: ttl, Error: error },
      ),
    );
  }),
});

const revokeCommand = command({
  name: "revoke",
  use: "revoke <leaseID> [flags]",
  text: "Revokes leases",
  run: action(async (session, args) => {
    if (args.length !== 1) throw badArguments("lease revoke command needs 1 argument");
    const id = leaseId(args[0]!);
    const makeError = (text: string) => new CommandError(EXIT_ERROR, `failed to revoke lease (${text})`);
    const response = await session.unary(LeaseService.methods.leaseRevoke, { id }, { makeError });
    session.print({
      ...headerOutput(LeaseRevokeResponseCodec, response, session.hex, `lease ${hexId(id)} revoked\n`),
      protobuf: () => {
        throw new CommandError(
          EXIT_BAD_FEATURE,
          "marshal unsupported for type *clientv3.LeaseRevokeResponse (&{})",
        );
      },
    });
  }),
});

const timeToLiveCommand = command({
  name: "timetolive",
  alsoCalled: ["ttl"],
  use: "timetolive <leaseID> [options] [flags]",
  text: "Get lease information",
  flags: { keys: ["bool", false, "Get keys attached to this lease"] },
  run: action(async (session, args) => {
    if (args.length !== 1) throw badArguments("lease timetolive command needs lease ID as argument");
    const request = { id: leaseId(args[0]!), keys: session.flags.keys };
    const { leaseTimeToLive } = LeaseService.methods;
    const response = await session.unary(leaseTimeToLive, request, { makeError: badConnection });
    const { header, id, ttl, grantedTtl, keys } = response;
    const attached: Text = request.keys ? [", attached keys([", ...joined(keys), "])"] : [];
    const simple: Text =
      grantedTtl === 0 && ttl === -1
        ? [`lease ${hexId(id)} already expired\n`]
        : [`lease ${hexId(id)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)`, ...attached, "\n"];
    const keyFields = keys.map((key) => field("Key", quoted(key))).join("");
    session.print(
      leaseOutput(
        header,
        session.hex,
        simple,
        `${idField("ID", id, session.hex)}${field("TTL", ttl)}${field("GrantedTTL", grantedTtl)}${keyFields}`,
        {
          id,
          ttl,
          "granted-ttl": grantedTtl,
          keys: keys.length === 0 ? null : keys.map((key) => Buffer.from(key).toString("base64")),
        },
      ),
    );
  }),
});

function joined(keys: readonly Uint8Array[]): Text {
  return keys.flatMap((key, i) => (i === 0 ? [key] : [" ", key]));
}

const listCommand = command({
  name: "list",
  text: "List all active leases",
  run: action(async (session) => {
    const { header, leases } = await session.unary(
      LeaseService.methods.leaseLeases,
      {},
      { makeError: badConnection },
    );
    session.print(
      leaseOutput(
        header,
        session.hex,
        [`found ${leases.length} leases\n`, ...leases.map(({ id }) => `${hexId(id)}\n`)],
        leases.map(({ id }) => idField("ID", id, session.hex)).join(""),
        { leases: leases.map(({ id }) => ({ id })) },
      ),
    );
  }),
});

const keepAliveCommand = command({
  name: "keep-alive",
  use: "keep-alive [options] <leaseID> [flags]",
  text: "Keeps leases alive (renew)",
  flags: {
    once: ["bool", false, "Renews the lease once and exits"],
  },
  run: action(async (session, args) => {
    if (args.length !== 1) throw badArguments("lease keep-alive command needs lease ID as argument");
    const id = leaseId(args[0]!);
    const client = await session.client();
    if (session.flags.once) return keepAliveOnce(session, client, id);
    await withBackgroundLog(() => keepAliveUntilEnded(session, client, id));
    if (session.format === "simple") process.stdout.write(`lease ${hexId(id)} expired or revoked.\n`);
  }),
});

async function keepAliveUntilEnded(session: Session, client: Client, id: bigint): Promise<void> {
  const dialMs = session.flags["dial-timeout"] / MILLISECOND;
  let renewal = await renewBefore(nowMs() + (dialMs > 0 ? dialMs + 1000 : FIRST_RENEWAL_MS), client, id);
  let printing: Promise<void> | undefined;
  while (renewal.ttl > 0) {
    const ttlMs = renewal.ttl * 1000;
    const deadlineMs = nowMs() + ttlMs;
    // Renewals go on, unreported, while nobody reads the output.
    printing ??= writeInBackground(textBytes([render(renewalOutput(session, renewal), session.format)])).then(
      () => {
        printing = undefined;
      },
    );
    await sleep(ttlMs / 3);
    renewal = await renewBefore(deadlineMs, client, id);
  }
  await printing;
}

/**
 * Tries at least once. At the deadline, the state of the lease is unknown: another client may renew
 * it, and a new leader restarts its TTL.
 */
async function renewBefore(deadlineMs: number, client: Client, id: bigint): Promise<LeaseKeepAliveResponse> {
  for (let failures = 0; ; failures++) {
    const timeoutMs = Math.max(deadlineMs - nowMs(), RENEWAL_TIMEOUT_MS_MIN);
    try {
      return await client.unary(LeaseService.methods.leaseKeepAlive, { id }, { timeoutMs });
    } catch (error) {
      await sleep(Math.min(backoffMs(failures), deadlineMs - nowMs()));
      if (nowMs() >= deadlineMs)
        throw badConnection(`lease ${hexId(id)} could not be renewed in time (${errorMessage(error)})`);
    }
  }
}

/** Waits as long as it takes until a member can renew the lease. */
async function keepAliveOnce(session: Session, client: Client, id: bigint): Promise<void> {
  const renewal = await client
    .persist(LeaseService.methods.leaseKeepAlive, { id })
    .catch((error: unknown) => {
      throw badConnection(errorText(error));
    });
  if (renewal.ttl <= 0) throw badConnection("etcdserver: requested lease not found");
  session.print(renewalOutput(session, renewal));
}

function renewalOutput({ hex }: Session, { header, id, ttl }: LeaseKeepAliveResponse): Printable {
  return leaseOutput(
    header,
    hex,
    [`lease ${hexId(id)} keepalived with TTL(${ttl})\n`],
    `${idField("ID", id, hex)}${field("TTL", ttl)}`,
    { ID: id, TTL: ttl },
  );
}

export const leaseCommand: Command = command({
  name: "lease",
  text: "Lease related commands",
  group: "Key-value commands",
  commands: [grantCommand, keepAliveCommand, listCommand, revokeCommand, timeToLiveCommand],
});
