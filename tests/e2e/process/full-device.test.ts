/**
 * A disk that becomes full: the server ends with one clear line. When there is space again, it
 * starts and has every acknowledged write. The disk is a small one in memory, which only root can
 * mount.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { Member, ours, until } from "@etcd-ts/harness";
import { Entry, EntryType } from "@etcd-ts/proto";
import { RealDisk, Wal, WalThread } from "@etcd-ts/storage";
import { KvClient } from "../../fixtures/kv-client.ts";

const SMALL = "24m";
const LARGE = "1g";
const WRITERS = 8;
const VALUE = "v".repeat(20_000);

const skip = !canMount() && "no device can be mounted here";

describe("a full device", { skip }, () => {
  test("a full data device stops the member and loses no acknowledged write", () =>
    filled((member) => member.dataDir));

  // The next segment of the log is created in advance.
  test("a WAL device without space for the spare segment stops the member and loses no acknowledged write", () =>
    filled((member) => join(member.dataDir, "..", "log")));

  test("a quiet WAL gives up what it keeps for a member when another file fills the device", async (t) => {
    const device = mkdtempSync(join(tmpdir(), "etcd-e2e-mount-"));
    mustMount("-t", "tmpfs", "-o", "size=40m", "tmpfs", device);
    const directory = join(device, "wal");
    const owner = { nodeId: 1n, clusterId: 1n };
    const wal = Wal.create(new RealDisk(), directory, owner, { segmentSizeBytes: 1e6 });
    let synced = 0;
    const thread = new WalThread(wal, { onSynced: (upTo) => (synced = upTo), onFailure: assert.fail });
    t.after(async () => {
      await new Promise<void>((resolve) => thread.close(resolve));
      spawnSync("umount", [device]);
      rmSync(device, { recursive: true });
    });
    const retention = { members: [{ index: 1, lagBytesMax: Infinity }], reservedBytes: 0 };
    for (let index = 1; index <= 20; index++) {
      thread.batch.addEntry(new Entry(EntryType.Normal, 1, index, Buffer.alloc(1e6)));
      const batch = thread.append();
      thread.release(index, retention);
      await until(() => synced === batch, { intervalMs: 1 });
    }
    const segments = () => readdirSync(directory).filter((name) => name.endsWith(".wal")).length;
    assert.ok(segments() >= 20);
    writeFileSync(join(device, "other"), Buffer.alloc(17e6));
    await until(() => segments() === 5);
  });
});

async function filled(where: (member: Member) => string): Promise<void> {
  const member = await Member.create({ program: ours("etcd") });
  const device = where(member);
  mkdirSync(device, { mode: 0o700 });
  if (device !== member.dataDir) member.flags.push(`--wal-dir=${join(device, "wal")}`);
  mustMount("-t", "tmpfs", "-o", `size=${SMALL},mode=700`, "tmpfs", device);
  try {
    await member.start();
    const acknowledged = await writeUntilItEnds(member);
    const { code } = await member.ended();
    assert.equal(code, 1);
    const fatal = member.log.split("\n").filter((line) => line.includes('"level":"fatal"'));
    assert.equal(fatal.length, 1, member.log);
    assert.match(fatal[0]!, new RegExp(`write ${device}/.*: no space left on device`));
    mustMount("-o", `remount,size=${LARGE}`, device);
    await member.start();
    await mustHave(member, acknowledged);
    await member.stop();
  } finally {
    await member.end();
    spawnSync("umount", [device]);
    await member.dispose();
  }
}

/** Overwrites a few keys. Returns the last acknowledged number of each. */
async function writeUntilItEnds(member: Member): Promise<Map<string, number>> {
  const client = new KvClient(member.clientUrl);
  const acknowledged = new Map<string, number>();
  const write = async (key: string): Promise<void> => {
    for (let i = 1; (await client.put(key, `${i} ${VALUE}`)) !== undefined; i++) acknowledged.set(key, i);
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, i) => write(`key/${i}`)));
  client.close();
  return acknowledged;
}

async function mustHave(member: Member, acknowledged: ReadonlyMap<string, number>): Promise<void> {
  const client = new KvClient(member.clientUrl);
  const found = await client.range("key/");
  client.close();
  for (const [key, last] of acknowledged) {
    const kv = found?.keyValues.find((kv) => Buffer.from(kv.key).toString() === key);
    const number = Number.parseInt(Buffer.from(kv?.value ?? []).toString(), 10);
    // The write without a response may have been stored too.
    assert.ok(number === last || number === last + 1, `${key} has ${number}, ${last} was acknowledged`);
  }
}

function canMount(): boolean {
  if (process.getuid?.() !== 0) return false;
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-mount-"));
  try {
    const mounted = spawnSync("mount", ["-t", "tmpfs", "tmpfs", dir]).status === 0;
    if (mounted) spawnSync("umount", [dir]);
    return mounted;
  } finally {
    rmSync(dir, { recursive: true });
  }
}

function mustMount(...args: string[]): void {
  const { status, stderr } = spawnSync("mount", args, { encoding: "utf8" });
  assert.equal(status, 0, stderr);
}
