/**
 * Upstream and this server get the same random requests and must return the same responses,
 * including those of watches. For a longer run:
 * `ETCD_TS_SEEDS=100-199 ETCD_TS_STEPS=2000 npm run e2e -- differential`.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { createWatchCancelRequest, createWatchCreateRequest, type WatchRequest } from "@etcd-ts/proto";
import { RequestSource, type UnaryRequest } from "./differential-requests.ts";
import { ComparedServer, type WatchCall } from "./differential-server.ts";

const [FIRST = 1, LAST = FIRST + 2] = (process.env.ETCD_TS_SEEDS ?? "")
  .split("-")
  .filter(Boolean)
  .map(Number);
const STEPS = Number(process.env.ETCD_TS_STEPS ?? 600);
const WATCH_STREAMS = 3;
/** How many requests a user makes before it is another user's turn. */
const STEPS_OF_A_TURN = 5;

class Comparison {
  private readonly source: RequestSource;
  private readonly servers: readonly ComparedServer[];
  private readonly watches: (readonly WatchCall[])[];
  private readonly steps: string[] = [];

  constructor(seed: number, servers: readonly ComparedServer[], watches = true) {
    this.source = new RequestSource(seed);
    this.servers = servers;
    const streams = watches ? WATCH_STREAMS : 0;
    this.watches = Array.from({ length: streams }, () => servers.map((server) => server.watch()));
  }

  /** Makes calls, and no watches. */
  async call(times: number): Promise<void> {
    for (let i = 0; i < times; i++) await this.callBoth(this.source.next());
  }

  async run(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) {
      if (this.source.once(12)) await this.watch();
      else await this.callBoth(this.source.next());
    }
    await this.compareWatches();
  }

  private async callBoth(request: UnaryRequest): Promise<void> {
    const { path } = request;
    this.steps.push(`${path} ${describeRequest(request.request)}`);
    // Whether a compaction overtakes a slow watcher depends on timing, so all watches must have
    // caught up.
    if (path.endsWith("Compact") && this.watches.length > 0) await this.compareWatches();
    const [theirs, mine] = await Promise.all(this.servers.map((server) => server.call(request)));
    this.source.revision = Math.max(this.source.revision, theirs!.revision);
    this.mustEqual(mine!.text, theirs!.text);
  }

  private async watch(): Promise<void> {
    const request = this.watchRequest();
    this.steps.push(`watch ${describeRequest(request)}`);
    const calls = this.source.pick(this.watches);
    // Timing also decides how much a watch gets before it is cancelled, and at which revision it
    // begins.
    if (request.case === "cancelRequest") await this.waitForEvents(calls);
    for (const call of calls) call.send(request);
    await Promise.all(calls.map((call) => call.created()));
  }

  private watchRequest(): WatchRequest {
    const source = this.source;
    if (source.once(4)) {
      const watchId = BigInt(source.random.below(6));
      return { case: "cancelRequest", value: createWatchCancelRequest({ watchId }) };
    }
    const value = createWatchCreateRequest({
      key: source.key(),
      rangeEnd: source.rangeEnd(),
      startRevision: source.anyRevision(),
      filters: source.pick([[], [], [], [0], [1], [0, 1], [7]]),
      prevKv: source.once(2),
      fragment: source.once(3),
      watchId: BigInt(source.pick([0, 0, 0, 5, 7])),
    });
    return { case: "createRequest", value };
  }

  private async compareWatches(): Promise<void> {
    await this.waitForEvents(this.watches.flat());
    for (const [theirs, mine] of this.watches)
      this.mustEqual(Object.fromEntries(mine!.histories), Object.fromEntries(theirs!.histories));
  }

  /** A watch may wait for the next revision, so this makes one. */
  private async waitForEvents(calls: readonly WatchCall[]): Promise<void> {
    await this.callBoth(this.source.marker());
    await Promise.all(calls.map((call) => call.waitForEvents(this.source.revision)));
  }

  private mustEqual(mine: unknown, theirs: unknown): void {
    try {
      assert.deepEqual(mine, theirs);
    } catch (error) {
      const last = this.steps.slice(-5).join("\n");
      throw new Error(
        `after ${this.steps.length} steps, the last of them\n${last}\n${(error as Error).message}`,
      );
    }
  }
}

function describeRequest(request: unknown): string {
  return JSON.stringify(request, (_, value: unknown) => {
    if (typeof value === "bigint") return Number(value);
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    // The JSON form of a Buffer.
    if (typeof value === "object" && value !== null && "data" in value && "type" in value)
      return Buffer.from(value.data as number[]).toString("latin1");
    return value === 0 || value === false || value === "" ? undefined : value;
  });
}

/** Runs upstream and this server. */
async function withBoth(
  then: (servers: readonly ComparedServer[], members: readonly Member[]) => Promise<void>,
): Promise<void> {
  const programs = [upstream("etcd"), ours("etcd")];
  const flags = ["--bcrypt-cost=4"];
  const members = await Promise.all(programs.map((program) => Member.create({ program, flags })));
  let servers: readonly ComparedServer[] = [];
  try {
    await Promise.all(members.map((member) => member.start()));
    servers = members.map((member) => new ComparedServer(member.clientUrl));
    await then(servers, members);
  } finally {
    for (const server of servers) server.close();
    for (const member of members) await member.dispose();
  }
}

const base64 = (text: string) => Buffer.from(text).toString("base64");

/**
 * Enables auth. Returns the tokens of root and of Ann, who has permissions on a few of the keys.
 */
async function addUsers({ clientUrl }: Member): Promise<readonly [root: string, ann: string]> {
  const post = async (path: string, body: object) => {
    const options = { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${clientUrl}/v3/auth/${path}`, options);
    return (await response.json()) as { readonly token: string };
  };
  for (const name of ["root", "ann"]) {
    await post("user/add", { name, password: name });
    await post("role/add", { name });
    await post("user/grant", { user: name, role: name });
  }
  for (const [permType, key, end] of [
    ["READWRITE", "a", "b"],
    ["WRITE", "b", "c"],
    ["READ", "ba", "d"],
  ] as const)
    await post("role/grant", { name: "ann", perm: { permType, key: base64(key), range_end: base64(end) } });
  await post("enable", {});
  const logIn = async (name: string) => (await post("authenticate", { name, password: name })).token;
  return [await logIn("root"), await logIn("ann")];
}

describe("random requests", { skip: withoutUpstream("etcd") }, () => {
  for (let seed = FIRST; seed <= LAST; seed++) {
    test(`random requests get the same responses from both, seed ${seed}`, () =>
      withBoth((servers) => new Comparison(seed, servers).run(STEPS)));
  }

  test(`random requests of a user with few permissions get the same responses from both, seed ${FIRST}`, () =>
    withBoth(async (servers, members) => {
      const tokens = await Promise.all(members.map(addUsers));
      const comparison = new Comparison(FIRST, servers, false);
      for (let turn = 0; turn < STEPS / STEPS_OF_A_TURN; turn++) {
        for (const [i, server] of servers.entries()) server.token = tokens[i]![turn % 2]!;
        await comparison.call(STEPS_OF_A_TURN);
      }
    }));
});
