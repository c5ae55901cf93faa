/**
 * `make-mirror DESTINATION`: copies keys to another cluster, and then applies each new revision
 * there as one txn.
 */

import { setInterval as every } from "node:timers";
import { backoffMs, type Client, errorText, isRead, isTransient, RequestError, sleep } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  EXIT_ERROR,
  Progress,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { readPages } from "@etcd-ts/ops";
import {
  createDeleteRangeRequest,
  createPutRequest,
  decodeEvent,
  decodeKeyValue,
  ERRORS,
  EventType,
  type KeyValue,
  KVService,
  type Method,
  type RequestOp,
} from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { BufferedWatch } from "../session/buffered-watch.ts";
import { action, Session } from "../session/session.ts";
import { badArguments, keyRange } from "./arguments.ts";

const PAGE_SIZE = { bytes: 4_000_000, keysMax: 1000 };
const REPORT_MS = 30_000;

export const MIRROR_FLAGS = {
  prefix: ["string", "", "Key-value prefix to mirror"],
  rev: ["int", 0, "Specify the kv revision to start to mirror"],
  "max-txn-ops": [
    "uint",
    128,
    "Maximum number of operations permitted in a transaction during syncing updates",
  ],
  "dest-prefix": [
    "string",
    "",
    "destination prefix to mirror a prefix to a different prefix in the destination cluster",
  ],
  "no-dest-prefix": ["bool", false, "mirror key-values to the root of the destination cluster"],
  "dest-cert": [
    "string",
    "",
    "Identify secure client using this TLS certificate file for the destination cluster",
  ],
  "dest-key": ["string", "", "Identify secure client using this TLS key file"],
  "dest-cacert": ["string", "", "Verify certificates of TLS enabled secure servers using this CA bundle"],
  "dest-insecure-transport": ["bool", true, "Disable transport security for client connections"],
  "dest-user": [
    "string",
    "",
    "Destination username[:password] for authentication (prompt if password is not supplied)",
  ],
  "dest-password": [
    "string",
    "",
    "Destination password for authentication (if this option is used, --dest-user must not include a password)",
  ],
} as const;

type MirrorSession = Session<ValuesOf<typeof MIRROR_FLAGS>>;

export const makeMirrorCommand: Command = command({
  name: "make-mirror",
  use: "make-mirror [options] <destination> [flags]",
  text: "Makes a mirror at the destination etcd cluster",
  group: "Utility commands",
  flags: MIRROR_FLAGS,
  run: action(async (session, args) => {
    if (args.length !== 1) throw badArguments("make-mirror takes one destination argument");
    if (session.flags["dest-prefix"] !== "" && session.flags["no-dest-prefix"])
      throw badArguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    const destination = destinationOf(session);
    const target = await destination.connect(args, await destination.credentials("Destination Password: "));
    const source = await session.client().catch((error) => {
      target.close();
      throw error;
    });
    const mirror = new Mirror(session, source, target);
    const report = every(() => process.stdout.write(`${mirror.copied}\n`), REPORT_MS);
    try {
      await mirror.run();
    } catch (error) {
      throw new CommandError(EXIT_ERROR, errorText(error));
    } finally {
      clearInterval(report);
      target.close();
    }
  }),
});

/** The `--dest-…` flags replace the global ones. The source's token and discovery do not apply. */
export function destinationOf({ invocation, flags }: MirrorSession): Session {
  return new Session<unknown>({
    ...invocation,
    flags: {
      ...flags,
      cert: flags["dest-cert"],
      key: flags["dest-key"],
      cacert: flags["dest-cacert"],
      "insecure-transport": flags["dest-insecure-transport"],
      user: flags["dest-user"],
      password: flags["dest-password"],
      "auth-jwt-token": "",
      "discovery-srv": "",
    },
    given: {
      has: (name) =>
        (name === "cert" || name === "key" || name === "cacert") && invocation.given.has(`dest-${name}`),
    },
  });
}

class Mirror {
  copied = 0;
  private readonly progress = new Progress("mirror");
  private readonly prefix: string;
  private readonly targetPrefix: string;
  private readonly startRevision: number;
  private readonly opsMax: number;
  private readonly source: Client;
  private readonly target: Client;

  constructor(session: MirrorSession, source: Client, target: Client) {
    this.prefix = session.flags.prefix;
    this.targetPrefix = session.flags["no-dest-prefix"] ? "" : session.flags["dest-prefix"] || this.prefix;
    this.startRevision = session.flags.rev;
    this.opsMax = session.flags["max-txn-ops"] || Number.POSITIVE_INFINITY;
    this.source = source;
    this.target = target;
  }

  /** Runs until it fails or the process is stopped. */
  async run(): Promise<void> {
    const copiesBase = this.startRevision <= 1;
    const copiedAt = copiesBase
      ? await this.copyBase().finally(() => this.progress.end())
      : this.startRevision - 1;
    const range = keyRange([this.prefix], { prefix: true, fromKey: false });
    // Like upstream's, the stream outlasts a loss of quorum, and so a compaction just after it.
    const watching = new BufferedWatch(
      this.source,
      { ...range, startRevision: copiedAt + 1 },
      { staysWithoutLeader: true },
    );
    await watching.forEach(async ({ events, canceled, compactRevision, cancelReason }) => {
      if (canceled) throw new Error(compactRevision > 0 ? ERRORS.compacted.message : cancelReason);
      await this.apply(events);
    });
  }

  /** Copies all keys at one revision. Returns the revision. */
  private async copyBase(): Promise<number> {
    const range = keyRange([this.prefix], { prefix: true, fromKey: false });
    let revision = 0;
    let total = 0;
    const pages = readPages(range.key, PAGE_SIZE, (page) =>
      call(this.source, KVService.methods.range, { ...range, ...page, revision }),
    );
    for await (const { header, pairs, count } of pages) {
      revision ||= header?.revision ?? 0;
      total ||= count;
      for (const keyValue of pairs) {
        await this.commit([this.operation(EventType.PUT, keyValue)]);
        this.progress.show(this.copied, total);
      }
    }
    return revision;
  }

  /** Writes the changes of a revision in one txn, or in several if they exceed its limit. */
  private async apply(events: readonly Uint8Array[]): Promise<void> {
    // A revision can change a key twice, but a txn cannot. The last change decides.
    const operations = new Map<string, RequestOp>();
    let revision = 0;
    for (const bytes of events) {
      const { type, kv } = decodeEvent(bytes);
      const keyValue = decodeKeyValue(kv!);
      if (keyValue.modRevision !== revision || operations.size >= this.opsMax) {
        await this.commit([...operations.values()]);
        operations.clear();
      }
      revision = keyValue.modRevision;
      operations.set(Buffer.from(keyValue.key).toString("latin1"), this.operation(type, keyValue));
    }
    await this.commit([...operations.values()]);
  }

  private operation(type: EventType, { key, value }: KeyValue): RequestOp {
    const target = this.targetKey(key);
    if (type === EventType.DELETE)
      return { case: "requestDeleteRange", value: createDeleteRangeRequest({ key: target }) };
    return { case: "requestPut", value: createPutRequest({ key: target, value }) };
  }

  private async commit(operations: RequestOp[]): Promise<void> {
    const [first] = operations;
    if (first === undefined) return;
    try {
      // The largest value that a put can hold does not fit into a txn.
      if (operations.length === 1 && first.case === "requestPut")
        await call(this.target, KVService.methods.put, first.value);
      else await call(this.target, KVService.methods.txn, { success: operations });
    } catch (error) {
      // One small request can delete keys of any total size.
      const isTooLarge = error instanceof RequestError && error.reason === "tooLarge";
      if (operations.length === 1 || !isTooLarge) throw error;
      const half = operations.length >> 1;
      await this.commit(operations.slice(0, half));
      return this.commit(operations.slice(half));
    }
    this.copied += operations.length;
  }

  private targetKey(key: Uint8Array): Uint8Array {
    const rest = key.subarray(wordBytes(this.prefix).length);
    return Buffer.concat([wordBytes(this.targetPrefix), rest]);
  }
}

/**
 * Waits out an outage. A write with an unknown outcome is not repeated: its first attempt could
 * still be applied after a later revision, and leave an old value in the mirror.
 */
async function call<Request, Response>(
  client: Client,
  method: Method<Request, Response>,
  request: Partial<Request>,
): Promise<Response> {
  // A member without a leader then rejects a write, which proves that it was not applied.
  const metadata = isRead(method) ? undefined : { hasleader: "true" };
  for (let failures = 0; ; failures++) {
    try {
      return await client.unary(method, request, { metadata });
    } catch (error) {
      if (!(error instanceof RequestError && isTransient(error) && error.outcome === "not-applied"))
        throw error;
    }
    await sleep(backoffMs(failures));
  }
}
