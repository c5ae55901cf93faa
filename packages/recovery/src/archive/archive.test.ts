import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { Archive, type Keys } from "./archive.ts";
import { DamageError } from "./errors.ts";
import { initialize, rebuildHead } from "./upkeep.ts";

const secret = "s".repeat(32);
const INFO = {
  first: 1,
  last: 1,
  revision: 1,
  timeMs: 1,
  fingerprint: "f",
  parent: "x",
  clusterId: "c",
  writer: "w",
};

async function archiveOf(t: TestContext, keys: Keys = { secret }, content = [Buffer.from("content")]) {
  const scratch = mkdtempSync(join(tmpdir(), "etcd-backup-"));
  t.after(() => rmSync(scratch, { recursive: true }));
  const root = join(scratch, "backup");
  await initialize(await Archive.open(root, keys));
  const archive = await Archive.open(root, keys);
  const { timeline } = (await archive.catalogs())[0]!;
  const file = await archive.write(timeline, INFO, content);
  await archive.writeHead({ timeline, file });
  const read = (from = archive) => buffer(from.read(file, () => {}));
  return { archive, scratch, root, timeline, file, path: join(root, file.path), read };
}

test("a file of compressible and random chunks is compressed and round-trips", async (t) => {
  const chunks = [Buffer.alloc(500_000), randomBytes(500_000), Buffer.alloc(500_000, "text")];
  const { file, read } = await archiveOf(t, { secret }, chunks);
  assert.ok(file.bytes < 520_000);
  assert.ok((await read()).equals(Buffer.concat(chunks)));
});

test("every changed, missing or added byte of a file is damage, with or without encryption", async (t) => {
  const identity = await generateIdentity();
  for (const keys of [{}, { identities: [identity], recipients: [await identityToRecipient(identity)] }]) {
    const { path, read } = await archiveOf(t, { secret, ...keys });
    const stored = readFileSync(path);
    const variants = [Buffer.concat([stored, Buffer.alloc(100_000)]), Buffer.concat([stored, stored])];
    for (let at = 0; at < stored.length; at += 19)
      variants.push(stored.subarray(0, at), Buffer.from(stored).fill(stored[at]! ^ 1, at, at + 1));
    for (const variant of variants) {
      writeFileSync(path, variant);
      await assert.rejects(read(), DamageError);
    }
  }
});

test("a wrong private key is not damage", async (t) => {
  const recipients = [await identityToRecipient(await generateIdentity())];
  const { root, read } = await archiveOf(t, { secret, recipients });
  const other = await Archive.open(root, { secret, identities: [await generateIdentity()] });
  await assert.rejects(
    read(other),
    (error: Error) => !(error instanceof DamageError) && /intact/.test(error.message),
  );
});

test("a read closes its downloads, whether it succeeds, fails or is abandoned", async (t) => {
  const identity = await generateIdentity();
  const encryption = { secret, identities: [identity], recipients: [await identityToRecipient(identity)] };
  const wrongKey = { ...encryption, identities: [await generateIdentity()] };
  for (const keys of [{ secret }, encryption, wrongKey]) {
    const { archive, file, path } = await archiveOf(t, keys, [randomBytes(1_000_000)]);
    const get = t.mock.method(archive.store, "get");
    const stored = readFileSync(path);
    const damagedAt = (at: number) => Buffer.from(stored).fill(stored[at]! ^ 1, at, at + 1);
    const extended = Buffer.concat([stored, Buffer.alloc(1_000_000)]);
    for (const variant of [stored, damagedAt(0), damagedAt(100), damagedAt(500_000), extended])
      for (const isAbandoned of [false, true]) {
        writeFileSync(path, variant);
        get.mock.resetCalls();
        const read = async () => {
          for await (const _ of archive.read(file, () => {})) if (isAbandoned) break;
        };
        if (variant === stored) await (keys === wrongKey ? assert.rejects(read(), /intact/) : read());
        // A reader that leaves after one chunk may or may not have reached the damage.
        else if (isAbandoned) await read().catch((error) => assert.ok(error instanceof DamageError));
        else await assert.rejects(read(), DamageError);
        assert.ok(get.mock.callCount() > 0);
        for (const { result } of get.mock.calls) {
          const stream = (await result) as Readable;
          if (!stream.closed) await new Promise((resolve) => stream.once("close", resolve));
        }
      }
  }
});

test("a reader can abandon a download that has stalled", async (t) => {
  const { archive, file, path } = await archiveOf(t, { secret }, [randomBytes(200_000)]);
  const events = new EventEmitter();
  const stalled = once(events, "stall");
  async function* stalling() {
    yield readFileSync(path).subarray(0, 10_000);
    events.emit("stall");
    await new Promise(() => {});
  }
  t.mock.method(archive.store, "get", async () => stalling());
  await assert.rejects(async () => {
    for await (const _ of archive.read(file, () => {})) {
      await stalled;
      throw new Error("no space");
    }
  }, /no space/);
});

test("a file under another name, or from a writer without the secret, is ignored", async (t) => {
  const { archive, root, timeline, path, file } = await archiveOf(t);
  await (await Archive.open(root)).write(timeline, { ...INFO, last: 2 }, []);
  renameSync(path, path.replace("0001-1-", "0003-1-"));
  const [catalog] = await archive.catalogs();
  assert.deepEqual([catalog!.segments, catalog!.ignored.length, catalog!.head], [[], 2, file]);
});

test("a location is read only with its secret and its mark, unless an operator overrides that", async (t) => {
  const { archive, root, read } = await archiveOf(t);
  for (const keys of [{}, { secret: "t".repeat(32) }]) {
    await assert.rejects((await Archive.open(root, keys)).catalogs(), /not authentic/);
    await assert.rejects(initialize(await Archive.open(root, keys)), /not authentic/);
  }
  rmSync(join(root, "head"));
  await assert.rejects(archive.catalogs(), /not mounted, or not initialized/);
  await assert.rejects(archive.writeHead(), /ENOENT/);
  await assert.rejects(initialize(await Archive.open(root)), /not authentic/);
  const unverified = await Archive.open(root, { isUnverified: true });
  assert.equal((await unverified.catalogs())[0]!.segments.length, 1);
  assert.equal(String(await read(unverified)), "content");
  await assert.rejects(initialize(archive), /add --rebuild-head/);
  await rebuildHead(archive);
  assert.equal(await initialize(archive), false);
});

test("encryption requires a secret that is long enough", async () => {
  const recipients = [await identityToRecipient(await generateIdentity())];
  await assert.rejects(Archive.open(".", { recipients }), /needs a secret/);
  await assert.rejects(Archive.open(".", { secret: "" }), /at least 32/);
});

test("root leaves new files to the owner of the directory", { skip: process.getuid?.() !== 0 }, async (t) => {
  const { archive, root } = await archiveOf(t);
  chownSync(root, 1234, 5678);
  await archive.writeRecord("000002-00000000/origin", {});
  for (const name of ["000002-00000000", "000002-00000000/origin"])
    assert.equal(statSync(join(root, name)).uid, 1234);
});

test("no link in a backup directory is followed", async (t) => {
  const { archive, scratch, root, timeline, file } = await archiveOf(t);
  const outside = join(scratch, "outside");
  mkdirSync(outside);
  for (const name of ["key", "origin"]) {
    writeFileSync(join(outside, name), "");
    utimesSync(join(outside, name), 1, 1);
  }
  for (const name of [timeline, ".partial"]) {
    renameSync(join(root, name), join(scratch, name));
    symlinkSync(outside, join(root, name));
    await assert.rejects(archive.write(timeline, INFO, []), /is a link/);
    if (name === timeline) await assert.rejects(archive.store.remove([`${timeline}/origin`]), /is a link/);
    rmSync(join(root, name));
    renameSync(join(scratch, name), join(root, name));
  }
  assert.deepEqual(readdirSync(outside), ["key", "origin"]);
  assert.ok(existsSync(join(root, file.path)));
});

test("secrets in the flags are rejected without being quoted", async () => {
  const isDiscreet = ({ message }: Error) => !message.includes("SECRET");
  for (const url of ["s3://a:SECRET@b", "s3://b?key=SECRET", "s3://b?endpoint=https://a:SECRET@host"])
    await assert.rejects(Archive.open(url), isDiscreet);
  await assert.rejects(Archive.open(".", { recipients: ["AGE-SECRET-KEY-1"] }), isDiscreet);
});
