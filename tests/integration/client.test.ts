/** The client library over each transport, on an embedded member. */
import { test } from "node:test";
import { runClientCases } from "../fixtures/client-cases.ts";
import { library, startEmbedded } from "../fixtures/embedded.ts";

for (const [transport, options] of Object.entries({ gRPC: {}, gateway: { channel: library.gateway() } }))
  test(`the client over ${transport}, on an embedded member`, async (t) => {
    const { clientUrl } = await startEmbedded(t);
    await runClientCases(
      t,
      (more) => library.connect({ endpoints: clientUrl, ...options, ...more }),
      library,
    );
  });

test("the client in process, on an embedded member", async (t) => {
  const { server } = await startEmbedded(t);
  const open = async (options: object) => {
    const etcd = server.client({ inProcess: true, ...options });
    await etcd.leases.get("1"); // logs in, as `connect` does
    return etcd;
  };
  await runClientCases(t, open, library);
});
