/**
 * Compares the JSON gateway with upstream's. Both get the same random requests in the same
 * order, and must return the same responses. ETCD_TS_SEED and ETCD_TS_BODIES select other requests
 * and their number.
 */

import assert from "node:assert/strict";
import { Agent, request } from "node:http";
import { test } from "node:test";
import { Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { GatewayBodies, type GatewayBody } from "./gateway-bodies.ts";
import { normalizeJson } from "./protojson.ts";

const SEED = Number(process.env.ETCD_TS_SEED ?? 1);
const BODIES = Number(process.env.ETCD_TS_BODIES ?? 1500);
const SHOWN_MAX = 10;

/**
 * For an incomplete surrogate pair, upstream quotes the text after it; see
 * docs/reference/json-gateway.md.
 */
const QUOTED_OTHERWISE = /invalid escape code|"proto: unexpected EOF"/;

test(`random requests have upstream's responses (seed ${SEED})`, {
  skip: withoutUpstream("etcd"),
}, async () => {
  const members = [
    await Member.create({ program: upstream("etcd") }),
    await Member.create({ program: ours("etcd") }),
  ] as const;
  const agent = new Agent({ keepAlive: true });
  try {
    await Promise.all(members.map((member) => member.start()));
    const bodies = new GatewayBodies(SEED);
    const different: string[] = [];
    for (let i = 0; i < BODIES && different.length < SHOWN_MAX; i++) {
      const sent = bodies.next();
      const [theirs, own] = await Promise.all([
        responseOf(members[0].clientUrl, sent, agent).then(normalizeJson).then(withoutIds),
        responseOf(members[1].clientUrl, sent, agent).then(withoutIds),
      ]);
      if (theirs === own || (QUOTED_OTHERWISE.test(theirs) && own.startsWith("400"))) continue;
      different.push(`${i}: ${sent.path} ${JSON.stringify(sent.body.toString())}\n  ${theirs}\n  ${own}`);
    }
    assert.equal(different.join("\n"), "");
  } finally {
    agent.destroy();
    await Promise.all(members.map((member) => member.dispose()));
  }
});

function withoutIds(response: string): string {
  return response.replace(/"(cluster_id|member_id|raft_term)":"\d+",?/g, "");
}

/** Returns status and body. */
function responseOf(url: string, { path, body }: GatewayBody, agent: Agent): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = { "Content-Length": body.length };
    const sent = request(url + path, { method: "POST", agent, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("error", reject);
      response.on("end", () => {
        const text = Buffer.concat(chunks).toString();
        resolve(`${response.statusCode} ${text}`);
      });
    });
    sent.on("error", reject);
    sent.end(body);
  });
}
