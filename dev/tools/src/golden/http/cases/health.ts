/** /health, /livez and /readyz: forms, alarms, a learner, a member without a quorum. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import { exchange, Web } from "../http.ts";

// The order of the check lines is not defined.
const sorted = {
  show: {
    body: (text: string) =>
      text.replace(/(\[[+-]\].*\n)+/g, (lines) => `${lines.trimEnd().split("\n").sort().join("\n")}\n`),
  },
};

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);
  const alarm = (action: string, alarm_: string, memberID = "1") =>
    exchange({
      port: member.clientPort,
      method: "POST",
      path: "/v3/maintenance/alarm",
      body: JSON.stringify({ action, memberID, alarm: alarm_ }),
    });

  await healthForms(web, "healthy");
  await checks(web, "healthy");
  for (const method of ["HEAD", "POST", "PUT", "DELETE", "OPTIONS"]) {
    for (const path of [
      "/health",
      "/livez",
      "/readyz",
      "/readyz/data_corruption",
      "/version",
      "/debug/vars",
      "/metrics",
    ]) {
      const hidden = path === "/debug/vars" || path === "/metrics";
      await web.send(`${method} ${path}`, method, path, {
        show: hidden
          ? { body: (text: string) => (text.startsWith("Method") || text === "" ? text : "<body>") }
          : {},
      });
    }
  }
  await alarm("ACTIVATE", "NOSPACE");
  await healthForms(web, "with NOSPACE");
  await web.get("readyz with NOSPACE", "/readyz?verbose", sorted);
  await alarm("ACTIVATE", "CORRUPT");
  await web.get("both alarms", "/health");
  await web.get("both alarms, both excluded", "/health?exclude=NOSPACE&exclude=CORRUPT");
  await alarm("DEACTIVATE", "NOSPACE");
  await healthForms(web, "with CORRUPT");
  await checks(web, "with CORRUPT");
  await alarm("DEACTIVATE", "CORRUPT");
  await web.get("healthy again", "/health");

  // A learner.
  const learner = await t.sandbox.member({ "initial-cluster-state": "existing" }, "m2");
  learner.settings["initial-cluster"] = `m1=${member.peerUrl},m2=${learner.peerUrl}`;
  await exchange({
    port: member.clientPort,
    method: "POST",
    path: "/v3/cluster/member/add",
    body: JSON.stringify({ peerURLs: [learner.peerUrl], isLearner: true }),
  });
  await learner.start();
  await sleep(500);
  const other = Web.of(t, learner, { file: "learner" });
  await healthForms(other, "a learner");
  await checks(other, "a learner");
  await other.post("a gateway call on a learner", "/v3/kv/range", { key: "YQ==" });
  await other.post("a serializable one", "/v3/kv/range", { key: "YQ==", serializable: true });

  // No quorum.
  const members = await t.sandbox.members(3, {}, "n");
  for (const m of members) m.launch();
  for (const m of members) await m.ready();
  await Promise.all([members[1]!.stop("SIGKILL"), members[2]!.stop("SIGKILL")]);
  await sleep(4000);
  const alone = Web.of(t, members[0]!, { file: "no-quorum" });
  for (const path of [
    "/health",
    "/health?serializable=true",
    "/livez?verbose",
    "/readyz/serializable_read",
    "/readyz/non_learner",
    "/version",
  ])
    await alone.get(path, path, { ...sorted, timeoutMs: 12_000 });
  await alone.get("/readyz", "/readyz", { ...sorted, timeoutMs: 12_000 });
  await alone.post("a gateway call", "/v3/kv/range", { key: "YQ==", serializable: true });
  await alone.post(
    "a put with a deadline",
    "/v3/kv/put",
    { key: "YQ==" },
    { headers: { "Grpc-Metadata-Hasleader": "true" } },
  );
}

async function healthForms(web: Web, what: string) {
  for (const path of [
    "/health",
    "/health?exclude=NOSPACE",
    "/health?exclude=CORRUPT",
    "/health?exclude=nothing",
    "/health?exclude=",
    "/health?serializable=true",
    "/health?serializable=TRUE",
    "/health?serializable=1",
    "/health?serializable=false",
    "/health?serializable",
    "/health?verbose",
    "/health?nothing=x",
    "/health/",
    "/health?exclude=NOSPACE&serializable=true",
  ]) {
    await web.get(`${what}: ${path}`, path);
  }
}

async function checks(web: Web, what: string) {
  for (const path of [
    "/livez",
    "/livez?verbose",
    "/livez?verbose=false",
    "/livez/serializable_read",
    "/livez/serializable_read?verbose",
    "/livez/nothing",
    "/livez/",
    "/livez?exclude=serializable_read",
    "/livez?exclude=serializable_read&verbose",
    "/livez?exclude=nothing",
    "/livez?allowlist=serializable_read",
    "/readyz",
    "/readyz?verbose",
    "/readyz/data_corruption",
    "/readyz/serializable_read",
    "/readyz/linearizable_read",
    "/readyz/non_learner",
    "/readyz/non_learner?verbose",
    "/readyz/nothing",
    "/readyz/",
    "/readyz?exclude=data_corruption",
    "/readyz?exclude=data_corruption&verbose",
    "/readyz?exclude=linearizable_read&exclude=non_learner&verbose",
    "/readyz?exclude=data_corruption,non_learner&verbose",
    "/readyz?exclude=",
  ]) {
    await web.get(`${what}: ${path}`, path, sorted);
  }
}
