/**
 * `snapshot save FILE`: writes the database of one member with its checksum. The file has a
 * temporary name until it is complete.
 */

import { appendFileSync, closeSync, fsyncSync, openSync, renameSync, rmSync, statSync } from "node:fs";
import { formatDuration, HERE, humanBytes } from "@etcd-ts/base";
import { type Client, errorText, isUnsent } from "@etcd-ts/client";
import { type Command, CommandError, command, Progress } from "@etcd-ts/command-line";
import { Code, describeStatus, EtcdError, MaintenanceService } from "@etcd-ts/proto";
import { EXIT_INTERRUPTED } from "../exit-codes.ts";
import { logLine } from "../session/client-log.ts";
import { type Session, timedAction } from "../session/session.ts";
import { badArguments } from "./arguments.ts";
import { movedCommand } from "./moved-to-etcdutl.ts";

/** A valid file has whole sectors, followed by a SHA-256. */
const SECTOR_BYTES = 512;
const CHECKSUM_BYTES = 32;

const LOGGER = "client";

const failure = (text: string) => new CommandError(EXIT_INTERRUPTED, text);

const saveCommand = command({
  name: "save",
  alsoCalled: ["backup", "create"],
  use: "save <filename> [flags]",
  text: "Stores an etcd node backend snapshot to a given file",
  more: `The file is a copy of the member's database, with a checksum. Specify exactly one endpoint:

  etcdctl --endpoints 10.0.0.1:2379 snapshot save backup.db

With TLS, and with password authentication (requires the root role):

  etcdctl --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key \\
    snapshot save backup.db
  etcdctl --endpoints 10.0.0.1:2379 --user root --password secret snapshot save backup.db

To restore it, run "etcdutl snapshot restore backup.db".`,
  run: timedAction(async (session, args) => {
    if (args.length !== 1) throw badArguments("snapshot save expects one argument <filename>");
    const path = args[0]!;
    const endpoints = await session.endpoints();
    if (endpoints.length !== 1)
      throw failure(`snapshot must be requested to one selected node, not multiple [${endpoints.join(" ")}]`);
    const version = await save(session, endpoints[0]!, path);
    process.stdout.write(`Snapshot saved at ${path}\n`);
    if (version !== "") process.stdout.write(`Server version ${version}\n`);
  }),
});

/** Returns the storage version if the member has reported it. */
async function save(session: Session, endpoint: string, path: string): Promise<string> {
  const client = await session
    .connect([endpoint], await session.credentials(), { loggerName: LOGGER })
    .catch((error: Error) => {
      throw failure(error.message);
    });
  const part = `${path}.part`;
  const file = create(part);
  logLine(HERE, "info", "", "created temporary db file", { path: part });
  try {
    const begunMs = performance.now();
    const { bytes, version } = await receive(session, client, endpoint, file, part);
    const took = formatDuration(Math.round((performance.now() - begunMs) * 1e6));
    const size = humanBytes(bytes);
    logLine(HERE, "info", "", "fetched snapshot", { endpoint, size, took, "etcd-version": version });
    if (bytes % SECTOR_BYTES !== CHECKSUM_BYTES) throw failure(`sha256 checksum not found [bytes: ${bytes}]`);
    fsyncSync(file);
    moveInto(part, path);
    logLine(HERE, "info", "", "saved", { path });
    return version;
  } finally {
    closeSync(file);
    rmSync(part, { force: true });
  }
}

function create(part: string): number {
  try {
    return openSync(part, "w", 0o600);
  } catch (error) {
    throw failure(`could not open ${part} (open ${part}: ${reasonOf(error)})`);
  }
}

function moveInto(part: string, path: string): void {
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw new Error("file exists");
    renameSync(part, path);
  } catch (error) {
    throw failure(`could not rename ${part} to ${path} (rename ${part} ${path}: ${reasonOf(error)})`);
  }
}

/** Of Node's "EACCES: permission denied, open 'file'", the part that upstream prints. */
function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/^E[A-Z]+: (.*?), .*$/s, "$1");
}

async function receive(session: Session, client: Client, endpoint: string, file: number, part: string) {
  const timeoutMs = session.invocation.given.has("command-timeout")
    ? session.timeoutMs
    : Number.POSITIVE_INFINITY;
  const progress = new Progress("snapshot", humanBytes);
  let bytes = 0;
  let version = "";
  try {
    const stream = client.stream(MaintenanceService.methods.snapshot, { timeoutMs });
    stream.send({});
    stream.end();
    for await (const { blob, remainingBytes, version: reported } of stream) {
      if (bytes === 0) {
        logOpened();
        logLine(HERE, "info", "", "fetching snapshot", { endpoint });
      }
      appendFileSync(file, blob);
      bytes += blob.length;
      version = reported || version;
      progress.show(bytes, bytes + remainingBytes);
    }
    progress.end();
    logLine(HERE, "info", LOGGER, "completed snapshot read; closing", {});
    return { bytes, version };
  } catch (error) {
    progress.end();
    const text =
      error instanceof EtcdError ? logFailure(error, bytes === 0) : `write ${part}: ${reasonOf(error)}`;
    throw failure(bytes === 0 ? text : `could not write snapshot: ${text}`);
  } finally {
    client.close();
  }
}

function logOpened(): void {
  logLine(HERE, "info", LOGGER, "opened snapshot stream; downloading", {});
}

/** Logs the failure as upstream does, and returns the error text for the user. */
function logFailure(error: EtcdError, isFirst: boolean): string {
  const status = describeStatus(error.status);
  if (isUnsent(error)) {
    const stacktrace = new Error().stack ?? "";
    logLine(HERE, "error", LOGGER, "streamer failed to create ClientStream", { error: status, stacktrace });
    return errorText(error);
  }
  if (isFirst) logOpened();
  logLine(HERE, "warn", LOGGER, "failed to receive from snapshot stream; closing", { error: status });
  // Errors of this stream are printed with their codes, like upstream.
  return !isFirst && error.code === Code.DeadlineExceeded ? errorText(error) : status;
}

export const snapshotCommand: Command = command({
  name: "snapshot",
  text: "Manages etcd node snapshots",
  group: "Cluster maintenance commands",
  commands: [saveCommand, movedCommand("snapshot", "restore"), movedCommand("snapshot", "status")],
});
