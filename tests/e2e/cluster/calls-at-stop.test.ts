/**
 * What clients see when the server stops: a running call is served, a later one is not
 * executed, and a watch delays nothing. So a put without a response is never stored. The same over
 * TLS and over plain text.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { connect } from "node:net";
import { test } from "node:test";
import { type Member, withStartedMember } from "@etcd-ts/harness";
import {
  createCampaignRequest,
  createLeaseGrantRequest,
  createLockRequest,
  createPutRequest,
  createTxnRequest,
  encodeCampaignRequest,
  encodeLeaseGrantRequest,
  encodeLockRequest,
  encodeTxnRequest,
} from "@etcd-ts/proto";
import { KvClient } from "../../fixtures/kv-client.ts";

const WRITERS = 20;
/** Number of acknowledged puts before the stop. */
const ACKNOWLEDGED_MIN = 500;
/**
 * Raises the request timeout above the test's limit. If the stop waits for a call that does not
 * end, the test therefore fails.
 */
const LONG_TIMEOUTS = ["--election-timeout=50000", "--heartbeat-interval=100"];

for (const clientScheme of ["http", "https"] as const) {
  test(`${clientScheme}: at a stop, a put without a response is not stored`, async () => {
    await withMember(clientScheme, async (member) => {
      const { acknowledged, unacknowledged } = await writeUntilStopped(member);
      await member.start();
      const client = new KvClient(member.clientUrl);
      const stored = new Set(
        (await client.range("k/"))?.keyValues.map(({ key }) => Buffer.from(key).toString()),
      );
      client.close();
      assert.deepEqual(
        unacknowledged.filter((key) => stored.has(key)),
        [],
      );
      assert.ok(acknowledged.every((key) => stored.has(key)));
    });
  });

  test(`${clientScheme}: at a stop, a large range in progress completes, and a watch causes no delay`, async () => {
    await withMember(clientScheme, async (member) => {
      const client = new KvClient(member.clientUrl);
      for (let i = 0; i < 40; i++)
        assert.ok(await client.call("/etcdserverpb.KV/Txn", megabyteUnder(`l/${i}`)));
      const watcher = new KvClient(member.clientUrl);
      const watch = watcher.open("/etcdserverpb.Watch/Watch");
      const range = client.range("l/");
      // When a later call on the same connection is served, the watch is open on the server.
      await watcher.get("x");
      const ended = member.stop();
      assert.equal((await range)?.keyValues.length, 40);
      await ended;
      await watch;
      for (const each of [client, watcher]) each.close();
    });
  });
}

async function withMember(
  clientScheme: "http" | "https",
  then: (member: Member) => Promise<void>,
): Promise<void> {
  const flags = clientScheme === "https" ? ["--auto-tls", ...LONG_TIMEOUTS] : LONG_TIMEOUTS;
  await withStartedMember({ clientScheme, flags }, then);
}

/** Each writer puts one key after another until it gets no response. */
async function writeUntilStopped(
  member: Member,
): Promise<{ acknowledged: string[]; unacknowledged: string[] }> {
  const acknowledged: string[] = [];
  const unacknowledged: string[] = [];
  let stopped: Promise<unknown> | undefined;
  const write = async (_: unknown, writer: number): Promise<void> => {
    const client = new KvClient(member.clientUrl);
    for (let i = 0; ; i++) {
      const key = `k/${writer}/${i}`;
      if ((await client.put(key, "v")) === undefined) {
        unacknowledged.push(key);
        break;
      }
      acknowledged.push(key);
      if (acknowledged.length === ACKNOWLEDGED_MIN) stopped = member.stop();
    }
    client.close();
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  await stopped;
  return { acknowledged, unacknowledged };
}

function megabyteUnder(key: string): Uint8Array {
  const value = createPutRequest({ key: Buffer.from(key), value: Buffer.alloc(1_000_000) });
  return encodeTxnRequest(createTxnRequest({ success: [{ case: "requestPut", value }] }));
}

test("waiters for a lock or an election are dequeued when the member stops", async () => {
  await withMember("http", async (member) => {
    const client = new KvClient(member.clientUrl);
    for (const id of [1n, 2n]) assert.ok(await client.call("/etcdserverpb.Lease/LeaseGrant", grantOf(id)));
    const lockWith = (lease: bigint) =>
      client.call(
        "/v3lockpb.Lock/Lock",
        encodeLockRequest(createLockRequest({ name: Buffer.from("line"), lease })),
      );
    const campaignWith = (lease: bigint) =>
      client.call(
        "/v3electionpb.Election/Campaign",
        encodeCampaignRequest(createCampaignRequest({ name: Buffer.from("post"), lease })),
      );
    assert.ok(await lockWith(1n));
    assert.ok(await campaignWith(1n));
    const waiters = [lockWith(2n), campaignWith(2n)];
    while ((await keysOf(client)).length < 4) await new Promise(setImmediate);
    await member.stop();
    assert.deepEqual(await Promise.all(waiters), [undefined, undefined]);
    client.close();
    await member.start();
    const later = new KvClient(member.clientUrl);
    assert.deepEqual(await keysOf(later), ["line/1", "post/1"]);
    later.close();
  });
});

function grantOf(id: bigint): Uint8Array {
  return encodeLeaseGrantRequest(createLeaseGrantRequest({ id, ttl: 600 }));
}

async function keysOf(client: KvClient): Promise<string[]> {
  const keyValues = [
    ...(await client.range("line/"))!.keyValues,
    ...(await client.range("post/"))!.keyValues,
  ];
  return keyValues.map(({ key }) => Buffer.from(key).toString());
}

/**
 * Makes JSON calls on one connection, one at a time. Undefined means that there was no response.
 */
class JsonClient {
  private readonly agent: Agent;

  constructor(private readonly url: string) {
    const options = { keepAlive: true, maxSockets: 1, rejectUnauthorized: false };
    this.agent = url.startsWith("https") ? new HttpsAgent(options) : new Agent(options);
  }

  /** Resolves when the headers of the response have arrived. */
  begin(path: string, body: object): Promise<IncomingMessage | undefined> {
    const { agent } = this;
    const send = this.url.startsWith("https") ? httpsRequest : request;
    return new Promise((resolve) => {
      send(`${this.url}${path}?encoding=utf8`, { method: "POST", agent })
        .on("response", resolve)
        .on("error", () => resolve(undefined))
        .end(JSON.stringify(body));
    });
  }

  /** Returns the whole response. Undefined also if it is cut off. */
  async call(path: string, body: object): Promise<string | undefined> {
    const response = await this.begin(path, body);
    if (response?.statusCode !== 200) return undefined;
    return textOf(response);
  }

  close(): void {
    this.agent.destroy();
  }
}

async function textOf(response: IncomingMessage): Promise<string | undefined> {
  try {
    let text = "";
    for await (const part of response) text += part;
    return text;
  } catch {
    return undefined;
  }
}

for (const clientScheme of ["http", "https"] as const) {
  test(`${clientScheme}: at a stop, a JSON put without a response is not stored, and a large range completes`, async () => {
    await withMember(clientScheme, async (member) => {
      const client = new KvClient(member.clientUrl);
      for (let i = 0; i < 20; i++)
        assert.ok(await client.call("/etcdserverpb.KV/Txn", megabyteUnder(`l/${i}`)));
      client.close();
      const reader = new JsonClient(member.clientUrl);
      const range = await reader.begin("/v3/kv/range", { key: "l/", range_end: "l0" });
      const unacknowledged: string[] = [];
      let acknowledged = 0;
      let stopped: Promise<unknown> | undefined;
      const write = async (_: unknown, writer: number): Promise<void> => {
        const json = new JsonClient(member.clientUrl);
        for (let i = 0; ; i++) {
          const key = `k/${writer}/${i}`;
          if ((await json.call("/v3/kv/put", { key, value: "v" })) === undefined) {
            unacknowledged.push(key);
            break;
          }
          if (++acknowledged === 100) stopped = member.stop();
        }
        json.close();
      };
      const writers = Promise.all(Array.from({ length: 10 }, write));
      assert.ok(((await textOf(range!)) ?? "").length > 20_000_000);
      await writers;
      await stopped;
      reader.close();
      await member.start();
      const later = new KvClient(member.clientUrl);
      const stored = new Set(
        (await later.range("k/"))?.keyValues.map(({ key }) => Buffer.from(key).toString()),
      );
      later.close();
      assert.deepEqual(
        unacknowledged.filter((key) => stored.has(key)),
        [],
      );
    });
  });
}

test("at a stop, a watch over JSON gets its last line, and a lock waiter gets an error", async () => {
  await withMember("http", async (member) => {
    const [watcher, holder, waiter] = [1, 2, 3].map(() => new JsonClient(member.clientUrl));
    const watch = await watcher!.begin("/v3/watch", { create_request: { key: "k" } });
    await holder!.call("/v3/lock/lock", { name: "line" });
    const waits = waiter!.begin("/v3/lock/lock", { name: "line" });
    const client = new KvClient(member.clientUrl);
    while (((await client.range("line/"))?.keyValues.length ?? 0) < 2) await new Promise(setImmediate);
    assert.ok(await client.put("k", "v"));
    client.close();
    await member.stop();
    const lines = (await textOf(watch!))
      ?.trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
    assert.equal(lines?.length, 3);
    assert.equal(lines?.[1].result.events[0].kv.key, "k");
    assert.deepEqual(lines?.[2], {
      error: { code: 14, message: "error reading from server: EOF" },
    });
    assert.equal((await waits)?.statusCode, 503);
    for (const each of [watcher, holder, waiter]) each!.close();
  });
});

test("at a stop, idle connections over HTTP/1.1 end at once, however long other calls take", async () => {
  await withMember("http", async (member) => {
    const { hostname, port } = new URL(member.clientUrl);
    const idle = connect(Number(port), hostname);
    idle.write("GET /health HTTP/1.1\r\nHost: h\r\n\r\n");
    await once(idle, "data");
    const client = new KvClient(member.clientUrl);
    // A put whose request is never completed.
    const unfinished = client.open("/etcdserverpb.KV/Put");
    await client.get("x");
    const stopped = member.stop();
    await once(idle, "close");
    assert.ok(!member.log.includes("closed etcd server"));
    client.close();
    await unfinished;
    await stopped;
  });
});
