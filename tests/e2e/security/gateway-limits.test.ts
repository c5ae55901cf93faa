/**
 * The worst requests that a client without a login can send through the JSON gateway. Each must get
 * a response, and other clients must not be affected.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { after, before, describe, test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { WebSocket } from "ws";

const GIB = 2 ** 30;
/** For requests that once got no response at all. */
const TIMEOUT = { timeout: 60_000 };

describe("the gateway's limits", () => {
  let member: Member;

  before(async () => {
    member = await Member.create({ program: ours("etcd"), flags: [`--quota-backend-bytes=${GIB}`] });
    await member.start();
  });
  after(() => member.dispose());

  /** Returns the status and the beginning of the response. */
  async function post(path: string, body: string): Promise<string> {
    const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body });
    return `${response.status} ${(await response.text()).slice(0, 200)}`;
  }

  const put = (key: string, value: Buffer) =>
    post(
      "kv/put",
      JSON.stringify({ key: Buffer.from(key).toString("base64"), value: value.toString("base64") }),
    );

  test("transactions nested thousands of levels deep are rejected", async () => {
    for (const depth of [1100, 3300]) {
      const txn = `${'{"success":[{"request_txn":'.repeat(depth)}{}${"}]}".repeat(depth)}`;
      assert.match(await post("kv/txn", txn), /^400 .*too many operations in txn request/);
    }
    assert.match(await post("kv/txn", '{"success":['.repeat(9000)), /^400 .*exceeded max depth/);
  });

  test("older: an oversized value in a gateway request is rejected with its size", async () => {
    assert.match(await put("a", Buffer.alloc(5_500_000)), /^429 .*larger than max \(5500008 vs. 2097152\)/);
    assert.match(await put("a", Buffer.alloc(20_000_000)), /^429 .*larger than max \(20000008 vs. 2097152\)/);
    assert.match(await put("a", Buffer.alloc(1_500_000)), /^200 /);
  });

  test("a number of millions of digits is rejected, and not echoed", async () => {
    const body = `{"key":"YQ==","limit":${"9".repeat(7_900_000)}}`;
    const response = await fetch(`${member.clientUrl}/v3/kv/range`, { method: "POST", body });
    const text = await response.text();
    assert.match(text, /invalid value for int64 field limit: 9+\.\.\./);
    assert.ok(response.status === 400 && text.length < 2000);
  });

  test("a WebSocket whose JSON never ends is closed", TIMEOUT, async () => {
    const socket = new WebSocket(`${member.clientUrl.replace("http", "ws")}/v3/watch`);
    await once(socket, "open");
    const closed = once(socket, "close");
    socket.on("error", () => {});
    socket.send('{"create_request":{"key":"');
    const chunk = "A".repeat(4_000_000);
    let sentBytes = 0;
    while (socket.readyState === WebSocket.OPEN && sentBytes < 400_000_000) {
      await new Promise((resolve) => socket.send(chunk, resolve));
      sentBytes += chunk.length;
    }
    await closed;
    assert.ok(sentBytes < 100_000_000, `${sentBytes} bytes were taken`);
  });

  test("a watch whose body is not JSON is rejected", TIMEOUT, async () => {
    assert.match(await post("watch", "x"), /^400 .*invalid character 'x'/);
  });

  test("a keep-alive is served while the body is still open", TIMEOUT, async () => {
    assert.match(await post("lease/grant", '{"ID":7,"TTL":100}'), /^200 /);
    const headers = { Expect: "100-continue" };
    const sent = request(`${member.clientUrl}/v3/lease/keepalive`, { method: "POST", headers });
    sent.flushHeaders();
    await once(sent, "continue");
    sent.write('{"ID":7}\n');
    const [response] = await once(sent, "response");
    assert.match(String((await once(response, "data"))[0]), /^\{"result":.*"TTL":"100"\}\}\n$/);
    sent.write('{"ID":7}\n');
    assert.match(String((await once(response, "data"))[0]), /^\{"result":/);
    sent.end();
    await once(response, "end");
  });

  test("authenticating through the gateway returns an error while auth is disabled", async () => {
    const response = await post("auth/authenticate", '{"name":"root","password":"p"}');
    assert.equal(response, '400 {"code":9,"message":"etcdserver: authentication is not enabled"}');
  });

  test("a response that exceeds the maximum string length arrives complete", async () => {
    const value = Buffer.alloc(1_000_000, 1);
    for (let i = 0; i < 420; i++) assert.match(await put(`big${i}`, value), /^200 /);
    const response = await fetch(`${member.clientUrl}/v3/kv/range`, {
      method: "POST",
      body: '{"key":"Yg==","range_end":"Yw=="}',
    });
    let bytes = 0;
    for await (const chunk of response.body!) bytes += chunk.length;
    assert.ok(bytes > 560_000_000);
  });
});
