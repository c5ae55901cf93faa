import { join } from "node:path";
import { generateInBackground } from "../load.ts";
import type { Server } from "../server.ts";
import { etcdctl, type Figures, fill, loadFigures, type Setup, titled } from "./scenario.ts";

const LOGINS = { call: "login", user: "root", password: "root", connections: 20, streams: 1 };
/** More than ten times what upstream can do on one core. */
const LOGINS_PER_SECOND = 400;
/** On a busy machine, upstream's first responses take seconds. */
const LOGIN_SECONDS = 10;

/** Puts and gets without auth, with auth and with the audit log; logins; and puts during logins. */
export async function users(server: Server, { keys: size, seconds, env, isOurs }: Setup) {
  const keys = Math.ceil(size / 10);
  const figures: Figures = {};
  const measure = async (title: string, token: string, calls = ["put", "get"]) => {
    for (const call of calls)
      Object.assign(
        figures,
        titled(`${title}, ${call}s`, await loadFigures(server, { call, keys, seconds, token })),
      );
  };
  await server.start();
  await fill(server, keys);
  await measure("auth off", "");
  for (const command of ["user add root:root", "user grant-role root root", "auth enable"])
    await etcdctl(server, ...command.split(" "));
  await measure("auth on", await logIn(server));
  figures["logins/s"] = (await loadFigures(server, { ...LOGINS, seconds: LOGIN_SECONDS }))["/s"];
  const token = await logIn(server);
  const stop = generateInBackground(server, { ...LOGINS, ratePerSecond: LOGINS_PER_SECOND });
  await measure("during logins", token, ["put"]).finally(stop);
  if (!isOurs) return figures;
  await server.member.stop();
  env.ETCD_AUDIT_LOG_FILE = join(server.dir, "audit.log");
  await server.start();
  await measure("auth and audit log on", await logIn(server));
  return figures;
}

async function logIn(server: Server) {
  const body = JSON.stringify({ name: LOGINS.user, password: LOGINS.password });
  const response = await fetch(`${server.url}/v3/auth/authenticate`, { method: "POST", body });
  return ((await response.json()) as { token: string }).token;
}
