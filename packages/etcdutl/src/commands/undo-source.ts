/**
 * `undo-source`: reads a range of keys at a revision from a snapshot or a backup, for
 * `etcdctl undo`. It starts no member, so no lease expires. `SourceRequest` describes its input.
 */

import { createHash } from "node:crypto";
import { createReadStream, mkdtempSync, rmSync, statSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { buffer, json } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { asBuffer, humanBytes, keyString, SECOND, utf8String } from "@etcd-ts/base";
import { command, Progress } from "@etcd-ts/command-line";
import { inRange, type OnEvent, type SourceLine, type SourceRequest } from "@etcd-ts/ops/undo";
import { AlarmType, decodeAlarmMember, decodeKeyValue } from "@etcd-ts/proto";
import { decodeRecordKey, encodeRecordKey, TreeCursor } from "@etcd-ts/storage";
import { DatabaseFile } from "../file/database-file.ts";
import { compactRevision, lastRevision, liveRevisions } from "../file/key-revisions.ts";

const DIGEST_BYTES = 32;
const SECTOR_BYTES = 512;
const base64 = (bytes: Uint8Array) => asBuffer(bytes).toString("base64");
const bytesOf = (text: string) => Buffer.from(text, "base64");

export const undoSourceCommand = command({
  name: "undo-source",
  text: 'Reads keys from a snapshot or a backup for "etcdctl undo"',
  isHidden: true,
  isOwn: true,
  run: async () => pipeline(respond((await json(process.stdin)) as SourceRequest), process.stdout),
});

const warned = new Set<string>();

function warn(message: string): void {
  if (!warned.has(message)) process.stderr.write(`Warning: ${message}\n`);
  warned.add(message);
}

async function* respond(request: SourceRequest) {
  const line = (content: SourceLine) => `${JSON.stringify(content)}\n`;
  const range = { key: bytesOf(request.key), rangeEnd: bytesOf(request.rangeEnd) };
  const events: string[] = [];
  const onEvent: OnEvent = (key, revision, isDelete) => {
    if ((isDelete || revision === request.revision + 1) && inRange(range, key))
      events.push(line({ type: "event", key: base64(key), revision, isDelete }));
  };
  const { database, ...revisions } = await (request.backup ? openBackup : openSnapshot)(request, onEvent);
  const live = liveRevisions(database, revisions.revision);
  const [bucket, cursor] = [database.bucket("key")!, new TreeCursor(database.pages)];
  function keyValueOf(name: string): string | null {
    const found = live.get(name);
    if (found === undefined) return null;
    cursor.get(bucket, encodeRecordKey(found.main, found.sub, false));
    return base64(cursor.valueCopy());
  }
  const memberIds: string[] = [];
  for (const name of ["members", "members_removed"])
    database.forEach(name, (member) => memberIds.push(utf8String(member.keyCopy())));
  const samples = request.samples.map((key) => keyValueOf(keyString(bytesOf(key))));
  yield line({ type: "header", ...revisions, memberIds, samples });
  yield* events;
  for (const name of [...live.keys()].filter((key) => inRange(range, Buffer.from(key, "latin1"))).sort())
    yield line({ type: "key", keyValue: keyValueOf(name)! });
  database.close();
}

async function openSnapshot(request: SourceRequest, onEvent: OnEvent) {
  await mustMatchDigest(request.snapshot);
  const database = DatabaseFile.open(request.snapshot, SECOND);
  database.forEach("alarm", (cursor) => {
    if (decodeAlarmMember(cursor.keyCopy()).alarm === AlarmType.CORRUPT)
      warn("the snapshot has a CORRUPT alarm, so its values may be wrong");
  });
  const first = Math.max(1, compactRevision(database));
  const last = Math.max(first, lastRevision(database));
  const revision = request.revision || last;
  if (revision < first || revision > last)
    throw new Error(
      `revision ${revision} is needed, but the snapshot has only ${first} to ${last}; without a revision, its latest keys are used`,
    );
  if (revision < last)
    database.forEach("key", (cursor) => {
      const { main, tombstone } = decodeRecordKey(cursor.keyCopy())!;
      if (main > revision) onEvent(decodeKeyValue(cursor.valueCopy()).key, main, tombstone);
    });
  return { database, revision, lastRevision: last, isAncestor: false };
}

/** The database of a stopped member has no digest. */
async function mustMatchDigest(path: string): Promise<void> {
  const start = statSync(path).size - DIGEST_BYTES;
  if (start <= 0 || start % SECTOR_BYTES !== 0) return;
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { end: start - 1 })) hash.update(chunk);
  if (!hash.digest().equals(await buffer(createReadStream(path, { start }))))
    throw new Error(`${path} is damaged: incorrect SHA-256`);
}

async function openBackup(
  { backup: url, secretFile, identityFile, timeline, revision, clusterId }: SourceRequest,
  onEvent: OnEvent,
) {
  const backup = await import("@etcd-ts/recovery");
  const archive = await backup.Archive.open(url, await backup.readKeys(secretFile, identityFile));
  // The directory has decrypted data. Unlike the default action of a signal, an exit removes it.
  const directory = mkdtempSync(join(tmpdir(), "etcd-undo-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const)
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  const progress = new Progress("Replaying", humanBytes);
  const hooks = { onProgress: progress.show.bind(progress), onDamage: warn, onWarning: warn };
  const path = join(directory, "db");
  try {
    const target = { by: "revision", value: revision } as const;
    const restored = await backup.restore(archive, path, { ...hooks, timeline, target, bump: 0 });
    const inherited = backup.inheritedIndex(clusterId, restored.timeline, await archive.catalogs());
    const isAncestor = restored.index <= inherited;
    const indexMax = timeline === restored.timeline ? Number.POSITIVE_INFINITY : inherited;
    if (restored.index > indexMax)
      throw new Error(
        `the source is not from this cluster's history: the backup does not show that cluster ${clusterId} descends from its revision ${revision}; to use it anyway, pass --timeline=${restored.timeline}`,
      );
    // An undo writes to every member, so no later comparison of hashes would find a corrupt value.
    const suspicion = backup.suspicionOf(restored);
    if (suspicion !== undefined)
      throw new Error(
        `the backup may be corrupt: ${suspicion}; run "etcdutl backup restore" with --bump-revision=0, the revision of this command and a sound --from-snapshot, and use its file as the source; the file lacks later deletions, so read the plan before you confirm it`,
      );
    let last = revision;
    await backup
      .findChanges(archive, {
        ...hooks,
        timeline: restored.timeline,
        prefix: new Uint8Array(),
        sinceMs: restored.timeMs,
        onChange() {},
        onKey(key, at, isDelete, index) {
          // Changes after a gap are skipped, and so are those that a restore has abandoned.
          if (at <= revision || at > last + 1 || index > indexMax) return;
          last = Math.max(last, at);
          onEvent(key, at, isDelete);
        },
      })
      .catch((error) => warn(`cannot read the changes after revision ${last}: ${error.message}`));
    return { database: DatabaseFile.open(path, SECOND), revision, lastRevision: last, isAncestor };
  } finally {
    progress.end();
  }
}
