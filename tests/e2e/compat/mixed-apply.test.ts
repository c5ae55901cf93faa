/**
 * A differential fuzzer for apply. Random requests enter a cluster of this server and an upstream
 * member through either one. Both must keep running and hold the same keys, history, leases,
 * alarms, users and roles. Responses are not compared: `differential.test.ts` does that.
 *
 * For a longer run: `ETCD_TS_SEED=7 ETCD_TS_SECONDS=300 npm run e2e -- mixed-apply`.
 * `ETCD_TS_VERSIONS=3.6.14,3.7.5` selects among the installed upstream releases.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { keyString } from "@etcd-ts/base";
import { Cluster, ours, upstream, upstreamOf } from "@etcd-ts/harness";
import { AuthService, KVService, LeaseService, MaintenanceService, type Method } from "@etcd-ts/proto";
import { RequestSource, type UnaryRequest } from "./differential-requests.ts";
import { ComparedServer } from "./differential-server.ts";
import {
  adminRequest,
  dataRequest,
  nonCanonical,
  PASSWORD,
  permissionProbe,
  ROLES,
  requestOf,
  USERS,
  withInvalidName,
} from "./mixed-apply-requests.ts";

const SEED = Number(process.env.ETCD_TS_SEED ?? 1);
const DURATION_MS = Number(process.env.ETCD_TS_SECONDS ?? 0) * 1000;
const PROGRAMS =
  process.env.ETCD_TS_VERSIONS?.split(",").map((version) => upstream("etcd", version)) ??
  (["3.5", "3.6", "3.7"] as const).map(upstreamOf);
const ROUNDS_MIN = 20;
const REQUESTS_PER_ROUND = 40;
const PROBES_PER_ROUND = 20;
/** Limits the rate to 600 requests per second. */
const ROUND_MIN_MS = 100;
const ROUNDS_PER_LEADER = 5;
const ATTEMPTS_MAX = 10;

const OK = "0 ";
const NEEDS_LOGIN = /invalid auth token|user name is empty/;
const auth = AuthService.methods;
const lease = LeaseService.methods;
const maintenance = MaintenanceService.methods;

class Fuzzer {
  /** The requests since the last comparison. */
  readonly trace: string[] = [];
  readonly counts = { sent: 0, succeeded: 0, denied: 0 };
  private readonly source = new RequestSource(SEED);
  private readonly tokens = new Map<string, string>();
  private readonly servers: readonly [ours: ComparedServer, upstream: ComparedServer];

  constructor(servers: readonly [ComparedServer, ComparedServer]) {
    this.servers = servers;
  }

  async setUp(): Promise<void> {
    const [server] = this.servers;
    const roles = ["root", ...ROLES];
    for (const [i, user] of ["root", ...USERS].entries()) {
      await this.send(server, "root", requestOf(auth.roleAdd, { name: roles[i]! }));
      await this.send(server, "root", requestOf(auth.userAdd, { name: user, password: PASSWORD }));
      await this.asRoot(server, auth.userGrantRole, { user, role: roles[i]! });
    }
    await this.asRoot(server, auth.authEnable, {});
    await this.send(this.servers[1], "ann", withInvalidName(auth.roleAdd));
  }

  /** `minor`: the peer's minor version. Requests that it applies unlike 3.7 are left out. */
  async step(minor: number): Promise<void> {
    const { source } = this;
    const isAdmin = source.once(4);
    const plain = isAdmin ? adminRequest(source, minor >= 6) : dataRequest(source, minor >= 7);
    const request = source.once(3) ? nonCanonical(source, plain) : plain;
    const isRoot = isAdmin ? !source.once(10) : source.once(3);
    const user = isRoot ? "root" : source.once(20) ? "nobody" : source.pick(USERS);
    await this.sendTraced(source.pick(this.servers), user, request);
  }

  /** Probes enter through upstream, because our member does not propose a write that it denies. */
  async probe(): Promise<void> {
    await this.sendTraced(this.servers[1], this.source.pick(USERS), permissionProbe(this.source));
  }

  private async sendTraced(server: ComparedServer, user: string, request: UnaryRequest): Promise<void> {
    const { counts } = this;
    const via = server === this.servers[0] ? "ours" : "upstream";
    this.trace.push(`${user} via ${via}: ${request.path} ${Buffer.from(request.bytes).toString("hex")}`);
    const { status } = await this.send(server, user, request);
    this.trace.push(`${this.trace.pop()} -> ${status}`);
    counts.sent++;
    if (status === OK) counts.succeeded++;
    else if (status.includes("permission denied")) counts.denied++;
  }

  async compare(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const [actual, expected] = await Promise.all(this.servers.map((server) => this.stateOf(server)));
      this.source.revision = expected!.revision;
      if (isDeepStrictEqual(actual, expected)) break;
      // A request that timed out can be applied between the reads. Divergence persists.
      if (attempt === ATTEMPTS_MAX) assert.deepEqual(actual, expected);
    }
    this.trace.length = 0;
  }

  /** Our leader applies a request as it was received, and a follower as it was logged. */
  async swapLeader(): Promise<void> {
    const statuses = await Promise.all(
      this.servers.map((server) => this.asRoot(server, maintenance.status, {})),
    );
    const follower = statuses[0]!.leader === statuses[0]!.header!.memberId ? 1 : 0;
    const targetId = statuses[follower]!.header!.memberId;
    await this.send(this.servers[1 - follower]!, "root", requestOf(maintenance.moveLeader, { targetId }));
  }

  private async stateOf(server: ComparedServer) {
    const read = <Request, Response>(method: Method<Request, Response>, fields: Partial<Request> = {}) =>
      this.asRoot(server, method, fields);
    // This read is linearizable, so the local reads after it are current too.
    const { header, kvs } = await read(KVService.methods.range, {
      key: Uint8Array.of(0),
      rangeEnd: Uint8Array.of(0),
    });
    const { hash, compactRevision } = await read(maintenance.hashKv);
    const { enabled, authRevision } = await read(auth.authStatus);
    const users = (await read(auth.userList)).users;
    const roles = (await read(auth.roleList)).roles;
    const rolesOf = async (name: string) => [name, ...(await read(auth.userGet, { name })).roles];
    const permissionsOf = async (role: string) => [
      role,
      ...(await read(auth.roleGet, { role })).perm.map(
        ({ permType, key, rangeEnd }) => `${permType} [${keyString(key)}, ${keyString(rangeEnd)})`,
      ),
    ];
    return {
      revision: header!.revision,
      kvs: kvs.map((kv) => keyString(kv)),
      history: { hash, compactRevision },
      leases: (await read(lease.leaseLeases)).leases.map(({ id }) => id).sort(),
      alarms: (await read(maintenance.alarm)).alarms,
      auth: { enabled, authRevision },
      users: await Promise.all(users.map(rolesOf)),
      // Since 3.6 the response for the role root has a permission that is not stored.
      roles: await Promise.all(roles.filter((role) => role !== "root").map(permissionsOf)),
    };
  }

  /** Sends an idempotent request until it succeeds, as an election can interrupt it. */
  private async asRoot<Request, Response>(
    server: ComparedServer,
    method: Method<Request, Response>,
    fields: Partial<Request>,
  ): Promise<Response> {
    for (let attempt = 1; ; attempt++) {
      const { status, message } = await this.send(server, "root", requestOf(method, fields));
      if (status === OK) return method.response.decode(message);
      assert.ok(attempt < ATTEMPTS_MAX, `${method.path}: ${status}`);
      await delay(100 * attempt);
    }
  }

  /** Logs in when necessary. A user who cannot log in sends no token. */
  private async send(server: ComparedServer, user: string, request: UnaryRequest) {
    const attempt = ({ path, bytes }: UnaryRequest) => {
      server.token = this.tokens.get(user) ?? "";
      return server.send(path, bytes);
    };
    const response = await attempt(request);
    if (!NEEDS_LOGIN.test(response.status)) return response;
    this.tokens.delete(user);
    const login = await attempt(requestOf(auth.authenticate, { name: user, password: PASSWORD }));
    if (login.status !== OK) return response;
    this.tokens.set(user, auth.authenticate.response.decode(login.message).token);
    return await attempt(request);
  }
}

for (const program of PROGRAMS) {
  const version = basename(dirname(program));
  const minor = Number(version.split(".")[1]);
  const skip = !existsSync(program) && `upstream's etcd ${version} is not installed (npm run upstream)`;
  test(`random requests leave the same state as on a ${version} peer`, { skip }, async (t) => {
    const cluster = await Cluster.createIn(t, 2, { program: ours("etcd"), flags: ["--bcrypt-cost=4"] });
    const [member, peer] = cluster.members;
    await Promise.all([member!.start(), peer!.start(program)]);
    const servers = [new ComparedServer(member!.clientUrl), new ComparedServer(peer!.clientUrl)] as const;
    const fuzzer = new Fuzzer(servers);
    try {
      await fuzzer.setUp();
      const end = performance.now() + DURATION_MS;
      for (let round = 1; round <= ROUNDS_MIN || performance.now() < end; round++) {
        const rateLimit = delay(ROUND_MIN_MS);
        for (let i = 0; i < REQUESTS_PER_ROUND; i++) await fuzzer.step(minor);
        for (let i = 0; i < PROBES_PER_ROUND; i++) await fuzzer.probe();
        await fuzzer.compare();
        if (round % ROUNDS_PER_LEADER === 0) await fuzzer.swapLeader();
        await rateLimit;
      }
    } catch (error) {
      for (const line of fuzzer.trace) t.diagnostic(line);
      await Promise.all(cluster.members.map((each) => each.end()));
      for (const { name, log } of cluster.members) t.diagnostic(`log of ${name}: ${log.slice(-3000)}`);
      throw error;
    } finally {
      t.diagnostic(`seed ${SEED}: ${JSON.stringify(fuzzer.counts)}`);
      for (const server of servers) server.close();
    }
    const { sent, succeeded, denied } = fuzzer.counts;
    assert.ok(succeeded > sent / 5 && denied > 0, "the workload has permitted and denied requests");
  });
}
