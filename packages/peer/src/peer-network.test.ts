import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { until } from "@etcd-ts/harness";
import { Message, MessageType } from "@etcd-ts/proto";
import { ServerMetrics } from "@etcd-ts/server";
import { PeerNetwork, type PeerNetworkParts } from "./peer-network.ts";
import { PEER_CONNECTIONS } from "./transport/peer-client.ts";

test("raft's messages do not wait behind forwarded requests that the leader holds", async (t) => {
  const paths: (string | undefined)[] = [];
  const server = createServer(({ url }) => paths.push(url));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const network = new PeerNetwork({
    connecting: { tlsOptions: () => ({}), dialTimeoutMs: 60_000, localAddress: undefined },
    peerUrls: [],
    readTimeoutMs: 600_000,
    log: SILENT_LOGGER,
    member: {
      id: 1n,
      requestTimeoutMs: 600_000,
      metrics: new ServerMetrics(),
      membership: { list: () => [], isRemoved: () => false },
    },
    clusterId: 1n,
    found: [{ id: 2n, peerUrls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] }],
    emit() {},
  } as unknown as PeerNetworkParts); // Sending needs no other parts.
  t.after(() => {
    network.stop();
    server.close().closeAllConnections();
  });
  for (let job = 0; job < PEER_CONNECTIONS; job++)
    network.callPeer({ job, to: 2n, request: { kind: "renew-lease", lease: 1n } });
  await until(() => paths.filter((path) => path === "/leases").length === PEER_CONNECTIONS);
  network.send([new Message(MessageType.HeartbeatResp, 2n, 1n)]);
  await until(() => paths.includes("/raft"));
});
