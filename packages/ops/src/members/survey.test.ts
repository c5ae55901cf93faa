import assert from "node:assert/strict";
import { test } from "node:test";
import { survey } from "./survey.ts";

test("a survey finds a stalled follower even if nothing can be committed without it", async () => {
  const pages: Record<string, string> = {
    1: 'etcd_server_id{server_id="1"} 1\netcd_server_is_leader 1\netcd_server_follower_lag_entries{To="2"} 4',
    2: 'etcd_server_id{server_id="2"} 1',
    3: 'etcd_server_id{server_id="9"} 1',
  };
  const observer = {
    raw: { maintenance: { status: () => Promise.reject(new Error("no login")) } } as never,
    get: async (endpoint: string) => ({ text: `${pages[endpoint]}\netcd_server_has_leader 1` }),
  };
  const contacts = Object.keys(pages).map((id) => ({ id, endpoint: id }));
  const results = await survey(observer, contacts);
  assert.deepEqual(
    contacts.map(({ id }) => results.get(id)?.condition),
    ["leader", "stalled", "unreachable"],
  );
});
