/** What HTTP/1.1 clients see when the server stops. For gRPC see `calls-at-stop.test.ts`. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import { type Member, withStartedMember } from "@etcd-ts/harness";

const WRITERS = 20;
/** Number of acknowledged puts before the stop. */
const ACKNOWLEDGED_MIN = 300;
const LARGE_VALUES = 30;
/**
 * Raises the request timeout above the test's limit. If the stop waits for a call that does not
 * end, the test therefore fails.
 */
const LONG_TIMEOUTS = ["--election-timeout=50000", "--heartbeat-interval=100"];

test("at a stop, a put through the gateway without a response is not stored", async () => {
  await withStartedMember({ flags: LONG_TIMEOUTS }, async (member) => {
    const { acknowledged, unacknowledged } = await writeUntilStopped(member);
    await member.start();
    const found = await Promise.all([...acknowledged, ...unacknowledged].map((key) => isStored(member, key)));
    assert.deepEqual(
      found,
      [...acknowledged, ...unacknowledged].map((_, i) => i < acknowledged.length),
    );
  });
});

test("at a stop, an idle connection ends at once, a large range arrives complete, and a watch gets its last line", async () => {
  await withStartedMember({ flags: LONG_TIMEOUTS }, async (member) => {
    const value = Buffer.alloc(1_000_000).toString("base64");
    for (let i = 0; i < LARGE_VALUES; i++) {
      const key = Buffer.from(`l/${i}`).toString("base64");
      assert.equal(await post(member, "kv/put", { key, value }), 200);
    }
    const idle = new Client(member, get("/version"));
    const watch = new Client(member, request("/v3/watch", '{"create_request":{"key":"AA=="}}'));
    const range = new Client(member, request("/v3/kv/range", '{"key":"AA==","range_end":"AA=="}'));
    const rangeBegun = range.begun().then(() => range.socket.pause());
    await Promise.all([idle.begun(), watch.begun(), rangeBegun]);
    const ended = member.stop();
    await idle.end();
    await assert.rejects(fetch(`${member.clientUrl}/health`));
    assert.equal(range.ended, false);
    range.socket.resume();
    assert.match((await range.end()).slice(-40), /"count":"30"\}\r\n0\r\n\r\n$/);
    const lines = (await watch.end()).split("\r\n");
    assert.deepEqual(lines.slice(-3), ["0", "", ""]);
    assert.match(lines.at(-4)!, /^\{"error":\{"code":14,.*\}\}\n$/);
    await ended;
  });
});

/** Each writer puts one key after another until it gets no response. */
async function writeUntilStopped(
  member: Member,
): Promise<{ acknowledged: string[]; unacknowledged: string[] }> {
  const acknowledged: string[] = [];
  const unacknowledged: string[] = [];
  let stopped: Promise<unknown> | undefined;
  const write = async (_: unknown, writer: number): Promise<void> => {
    for (let i = 0; ; i++) {
      const key = Buffer.from(`k/${writer}/${i}`).toString("base64");
      if ((await post(member, "kv/put", { key, value: "" }).catch(() => 0)) !== 200) {
        unacknowledged.push(key);
        return;
      }
      acknowledged.push(key);
      if (acknowledged.length === ACKNOWLEDGED_MIN) stopped = member.stop();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  await stopped;
  return { acknowledged, unacknowledged };
}

async function isStored(member: Member, key: string): Promise<boolean> {
  const response = await fetch(`${member.clientUrl}/v3/kv/range`, {
    method: "POST",
    body: JSON.stringify({ key }),
  });
  return ((await response.json()) as { count?: string }).count === "1";
}

async function post(member: Member, path: string, body: object): Promise<number> {
  const response = await fetch(`${member.clientUrl}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
  });
  await response.arrayBuffer();
  return response.status;
}

function get(path: string): string {
  return `GET ${path} HTTP/1.1\r\nHost: h\r\n\r\n`;
}

function request(path: string, body: string): string {
  return `POST ${path} HTTP/1.1\r\nHost: h\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

/** Sends a request and records the response. */
class Client {
  readonly socket: Socket;
  ended = false;
  private readonly chunks: Buffer[] = [];

  constructor(member: Member, request: string) {
    this.socket = connect(Number(new URL(member.clientUrl).port), "127.0.0.1");
    this.socket.on("data", (bytes: Buffer) => this.chunks.push(bytes));
    this.socket.on("close", () => {
      this.ended = true;
    });
    this.socket.write(request);
  }

  async begun(): Promise<void> {
    await once(this.socket, "data");
  }

  async end(): Promise<string> {
    if (!this.ended) await once(this.socket, "close");
    return Buffer.concat(this.chunks).toString();
  }
}
