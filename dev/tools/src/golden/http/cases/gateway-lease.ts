/** Leases, locks and elections through the gateway. */
import type { CaseRun } from "../../case-run.ts";
import { base64, maskDeadline, Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);

  await web.post("grant", "/v3/lease/grant", { TTL: 100 });
  await web.post("grant with an id", "/v3/lease/grant", { TTL: "100", ID: "7" });
  await web.post("grant with a used id", "/v3/lease/grant", { TTL: 100, ID: 7 });
  await web.post("grant too long", "/v3/lease/grant", { TTL: "9000000001" });
  await web.post("grant nothing", "/v3/lease/grant", {});
  await web.post("field names in small letters", "/v3/lease/grant", { ttl: 100, id: 8 });
  await web.post("put a key", "/v3/kv/put", { key: base64("k"), lease: 7 });
  for (const prefix of ["/v3/lease", "/v3/kv/lease"]) {
    await web.post(`${prefix}/timetolive`, `${prefix}/timetolive`, { ID: 7, keys: true });
    await web.post(`${prefix}/timetolive of an unknown lease`, `${prefix}/timetolive`, { ID: 99 });
    await web.post(`${prefix}/revoke of an unknown lease`, `${prefix}/revoke`, { ID: 99 });
  }
  for (const path of ["/v3/kv/lease/grant", "/v3/kv/lease/keepalive"])
    await web.post(`${path} does not exist`, path, { ID: 7 });
  await web.stream("keep-alive", "/v3/lease/keepalive", { ID: 7 }, { end: true, timeoutMs: 3000 });
  await web.stream("keep-alive, three in one body", "/v3/lease/keepalive", '{"ID":7}{"ID":"99"}\n{"ID":7}', {
    end: true,
    timeoutMs: 3000,
  });
  await web.stream("keep-alive, empty body", "/v3/lease/keepalive", "", { end: true, timeoutMs: 1500 });
  await web.stream("keep-alive, malformed", "/v3/lease/keepalive", "nonsense", {
    end: true,
    timeoutMs: 1500,
  });
  await web.post("revoke", "/v3/lease/revoke", { ID: 7 });
  await web.post("revoke through the other path", "/v3/kv/lease/revoke", { ID: 7 });
  const other = await (await t.sandbox.member({}, "m2")).start();
  const fresh = Web.of(t, other);
  await fresh.post("no leases", "/v3/lease/leases", {});
  await fresh.post("grant the first", "/v3/lease/grant", { TTL: 300, ID: 1 });
  await fresh.post("grant the second", "/v3/lease/grant", { TTL: 100, ID: 2 });
  await fresh.post("two leases", "/v3/lease/leases", {});
  await fresh.post("two leases through the other path", "/v3/kv/lease/leases", {});

  // Lock.
  await fresh.post("lock", "/v3/lock/lock", { name: base64("l"), lease: 1 });
  await fresh.post("lock with a lease of the server", "/v3/lock/lock", { name: base64("m") });
  await fresh.post("lock with an unknown lease", "/v3/lock/lock", { name: base64("l"), lease: 99 });
  await fresh.post(
    "lock that waits",
    "/v3/lock/lock",
    { name: base64("l"), lease: 2 },
    { headers: { "Grpc-Timeout": "300m" }, show: { body: maskDeadline } },
  );
  await fresh.post("unlock", "/v3/lock/unlock", { key: base64("l/1") });
  await fresh.post("unlock nothing", "/v3/lock/unlock", {});

  // Election.
  const campaign = await fresh.post("campaign", "/v3/election/campaign", {
    name: base64("e"),
    lease: 1,
    value: base64("one"),
  });
  await fresh.post("leader", "/v3/election/leader", { name: base64("e") });
  await fresh.post("leader of nothing", "/v3/election/leader", { name: base64("none") });
  await fresh.post("proclaim", "/v3/election/proclaim", {
    leader: campaign?.leader ?? {},
    value: base64("two"),
  });
  await fresh.post("proclaim without a leader", "/v3/election/proclaim", { value: base64("two") });
  await fresh.stream("observe", "/v3/election/observe", { name: base64("e") }, { lines: 1 });
  await fresh.stream(
    "observe until the leader changes its value",
    "/v3/election/observe",
    { name: base64("e") },
    {
      lines: 2,
      act: async (stream) => {
        await stream.until(() => stream.lines.length >= 1, 3000);
        await fetch(`${other.clientUrl}/v3/election/proclaim`, {
          method: "POST",
          body: JSON.stringify({ leader: campaign?.leader, value: base64("three") }),
        });
      },
    },
  );
  await fresh.stream(
    "observe with a deadline",
    "/v3/election/observe",
    { name: base64("none") },
    { end: true, headers: { "Grpc-Timeout": "300m" }, timeoutMs: 3000, show: { line: maskDeadline } },
  );
  await fresh.post("resign", "/v3/election/resign", { leader: campaign?.leader ?? {} });
  await fresh.post("resign without a leader", "/v3/election/resign", {});
}
