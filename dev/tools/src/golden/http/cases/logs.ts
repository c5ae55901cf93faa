/**
 * The log of a run: start, requests, slow requests, leader change, stop. Lines are listed in order
 * of first appearance; those of goroutines that race each other follow in order of the alphabet.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { CaseMember } from "../../sandbox.ts";
import type { Body } from "../http.ts";
import { base64, exchange } from "../http.ts";
import { describeLine, orderLines, parseLog } from "../logs.ts";

export default async function run(t: CaseRun) {
  const member = await t.sandbox.member({ "bcrypt-cost": 4 });
  await member.start();
  await sleep(700);
  const post = (port: number, path: string, body?: Body) =>
    exchange({ port, method: "POST", path: `/v3/${path}`, body: JSON.stringify(body) });
  const phase = phases(t, member, "single");
  await phase("start of a new member");
  await post(member.clientPort, "kv/put", { key: base64("a"), value: base64("1") });
  await post(member.clientPort, "kv/range", { key: base64("a") });
  await phase("a put and a range");
  await post(member.clientPort, "kv/compaction", { revision: 2, physical: true });
  await sleep(200);
  await phase("a compaction");
  await post(member.clientPort, "maintenance/defragment", {});
  await phase("a defragmentation");
  await exchange({ port: member.clientPort, method: "POST", path: "/v3/maintenance/snapshot", body: "{}" });
  await sleep(200);
  await phase("a snapshot");
  await post(member.clientPort, "maintenance/alarm", { action: "ACTIVATE", memberID: "5", alarm: "NOSPACE" });
  await exchange({ port: member.clientPort, path: "/health" });
  await post(member.clientPort, "maintenance/alarm", {
    action: "DEACTIVATE",
    memberID: "5",
    alarm: "NOSPACE",
  });
  await phase("an alarm");
  await post(member.clientPort, "auth/user/add", { name: "root", password: "p" });
  await post(member.clientPort, "auth/role/add", { name: "root" });
  await post(member.clientPort, "auth/user/grant", { user: "root", role: "root" });
  await post(member.clientPort, "auth/enable", {});
  await post(member.clientPort, "auth/authenticate", { name: "root", password: "wrong" });
  await post(member.clientPort, "kv/range", { key: base64("a") });
  const { token } = JSON.parse(
    (await post(member.clientPort, "auth/authenticate", { name: "root", password: "p" })).body.toString(),
  );
  await exchange({
    port: member.clientPort,
    method: "POST",
    path: "/v3/auth/disable",
    body: "{}",
    headers: { Authorization: token ?? "" },
  });
  await phase("auth");
  await exchange({ port: member.peerPort, path: "/raft" });
  await phase("a stranger on the peer port");
  const exit = await member.stop();
  await phase(`stop by SIGTERM (ended by ${exit.signal ?? `code ${exit.code}`})`);
  await member.start();
  await sleep(700);
  const again = phases(t, member, "restart");
  await again("start of an old member");
  await member.stop("SIGINT");
  await again("stop by SIGINT");

  // Slow requests, and everything at debug level.
  const slow = await (
    await t.sandbox.member({ "warning-unary-request-duration": "1us", "warning-apply-duration": "1us" }, "m2")
  ).start();
  await sleep(700);
  const slowly = phases(t, slow, "slow", RARE);
  await slowly("start with thresholds of 1 us");
  await post(slow.clientPort, "kv/put", { key: base64("a"), value: base64("1") });
  await slowly("a slow put");
  await post(slow.clientPort, "kv/range", { key: base64("a") });
  await slowly("a slow range");
  await post(slow.clientPort, "kv/txn", { success: [{ request_put: { key: base64("a") } }] });
  await slowly("a slow txn");
  await post(slow.clientPort, "lease/grant", { TTL: 10, ID: 1 });
  await slowly("a slow lease grant");

  // A cluster and the loss of its leader.
  const members = await t.sandbox.members(3, {}, "c");
  for (const m of members) m.launch();
  for (const m of members) await m.ready();
  const status = async (m: CaseMember) =>
    JSON.parse(String((await post(m.clientPort, "maintenance/status", {})).body));
  const leaderId = (await status(members[0]!)).leader;
  const ids = await Promise.all(members.map(async (m) => (await status(m)).header.member_id));
  const leader = members[ids.indexOf(leaderId)]!;
  const [one, other] = members.filter((m) => m !== leader);
  await sleep(1000);
  const whole = (m: CaseMember) => m.process.stderr.lastIndexOf("\n") + 1;
  const [oneFrom, otherFrom] = [whole(one!), whole(other!)];
  await leader.stop();
  for (let i = 0; i < 100 && [leaderId, undefined].includes((await status(one!)).leader); i++)
    await sleep(50);
  await sleep(500);
  const out = t.file("leader-change");
  out.title("messages of the two that are left while the leader stops, of both together, by name");
  const lines = parseLog(one!.process.stderr.slice(oneFrom))
    .concat(parseLog(other!.process.stderr.slice(otherFrom)))
    .map((entry) => describeLine(entry, t.mask));
  for (const line of [...new Set(lines)].filter(isSteady).sort()) out.line(line);
  const leaving = t.file("leader-stop");
  leaving.title("messages of a leader that stops");
  const all = parseLog(leader.process.stderr).map((entry) => describeLine(entry, t.mask));
  const from = all.findIndex((line) => line.includes("received signal"));
  for (const line of [...new Set(all.slice(from))].filter(isSteady).sort()) leaving.line(line);
}

// Messages that depend on timing: they come in some runs only.
const isSteady = (line: string) =>
  !BUSY.test(line) &&
  !/lost TCP streaming|peer became (in)?active|established TCP|prober|failed to (read|dial|process|find remote)|stream (reader|writer)|MsgAppResp|rejected|ignored|dropped|votes|Vote|closed TCP|closed an existing|waiting/.test(
    line,
  );

// What a loaded machine adds.
const RARE = /^trace$|slow fdatasync|leader failed to send|cannot campaign|stalled/;
const BUSY = new RegExp(`request stats|took too long|${RARE.source}`);

/** Records, phase by phase, the lines that a member has logged since the last phase. */
function phases(t: CaseRun, member: CaseMember, part: string, noise = BUSY) {
  const out = t.file(part);
  const seen: { process?: CaseMember["process"]; at: number } = { at: 0 };
  return async (title: string) => {
    await sleep(200); // the last lines come after the response
    if (seen.process !== member.process) {
      seen.process = member.process;
      seen.at = 0;
    }
    const text = member.process.stderr.slice(0, member.process.stderr.lastIndexOf("\n") + 1);
    const lines = parseLog(text.slice(seen.at))
      .filter((entry) => !noise.test(entry.msg))
      .map((entry) => describeLine(entry, t.mask));
    seen.at = text.length;
    out.title(title);
    for (const line of orderLines(lines)) out.line(line);
  };
}
