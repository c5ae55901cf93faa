/**
 * The server as a systemd service: it must report its readiness on the socket that systemd names.
 * The installation guide tests the unit.
 */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, ROOT } from "@etcd-ts/harness";

/**
 * Systemd's end of the socket. It prints the sender of the first datagram, which the kernel
 * reports, and its text.
 */
const RECEIVER = `
import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1].replace("@", "\\0", 1))
print("bound", flush=True)
message, [(_, _, credentials)], _, _ = s.recvmsg(4096, 100)
print("from", struct.unpack("3i", credentials)[0], message.decode())
`;

function lacks(...programs: readonly string[]): string | false {
  for (const program of programs) {
    try {
      execFileSync("sh", ["-c", `command -v ${program}`], { stdio: "ignore" });
    } catch {
      return `there is no ${program}`;
    }
  }
  return false;
}

for (const kind of ["file", "abstract"])
  test(`systemd is notified by the main process that the member serves: ${kind} socket`, {
    skip: lacks("python3"),
  }, async () => {
    const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
    const socket = kind === "file" ? join(dir, "notify") : `@${dir}/notify`;
    const receiver = spawn("python3", ["-c", RECEIVER, socket], { stdio: ["ignore", "pipe", "inherit"] });
    const member = await Member.create({ program: ours("etcd"), env: { NOTIFY_SOCKET: socket } });
    try {
      let notification = "";
      receiver.stdout.setEncoding("utf8").on("data", (text: string) => {
        notification += text;
      });
      while (!notification.includes("\n")) await once(receiver.stdout, "data");
      const received = once(receiver, "close");
      await member.start();
      await received;
      assert.equal(notification, `bound\nfrom ${member.pid} READY=1\n`);
      await member.logged("successfully notified init daemon");
    } finally {
      receiver.kill();
      await member.dispose();
      rmSync(dir, { recursive: true });
    }
  });

function mayUnshare(): string | false {
  try {
    execFileSync("unshare", ["--pid", "--fork", "--mount-proc", "true"], { stdio: "ignore" });
    return false;
  } catch {
    return "this user may not make a namespace of processes";
  }
}

test("as PID 1 of a container, a member exits with 0 on SIGTERM", { skip: mayUnshare() }, async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const program = join(dir, "contained");
  writeFileSync(program, `#!/bin/sh\nexec unshare --pid --fork --mount-proc ${ours("etcd")} "$@"\n`, {
    mode: 0o755,
  });
  const member = await Member.create({ program });
  try {
    await member.start();
    const child = execFileSync("pgrep", ["-P", String(member.pid)], { encoding: "utf8" }).trim();
    process.kill(Number(child), "SIGTERM");
    assert.deepEqual(await member.ended(), { code: 0, signal: null });
  } finally {
    await member.dispose();
    rmSync(dir, { recursive: true });
  }
});

test("the unit has no setting that systemd 219 rejects or misreads", () => {
  const unit = readFileSync(join(ROOT, "packaging/etcd.service"), "utf8");
  const values = (key: string) => unit.match(new RegExp(`(?<=^${key}=).*`, "gm")) ?? [];
  for (const command of values("Exec\\w+")) assert.match(command, /^-?\//);
  // It knows no groups, so an allow list of them would be empty.
  for (const filter of values("SystemCallFilter")) assert.match(filter, /^~/);
  // It ignores the second value, which overrides the first in later versions.
  assert.deepEqual(values("ProtectSystem"), ["full", "strict"]);
});
