/** The standard gRPC health service. */
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "feature-gates": "StopGRPCServiceOnDefrag=true" })).start();
  const grpc = new Grpc(t, member);
  for (const service of ["", "etcdserverpb.KV", "nothing"]) {
    await grpc.call(`check of "${service}"`, "/grpc.health.v1.Health/Check", { service });
    const watch = grpc.open(`watch of "${service}"`, "/grpc.health.v1.Health/Watch");
    watch.send({ service });
    watch.halfClose();
    await watch.receive(1);
    watch.cancel();
  }
  await grpc.call("list", "/grpc.health.v1.Health/List", {});
  await grpc.call(
    "an unknown method",
    "/grpc.health.v1.Health/Check",
    {},
    { headers: { ":path": "/grpc.health.v1.Health/Nothing" } },
  );
  const watch = grpc.open(
    "watch during a defragmentation that stops the service",
    "/grpc.health.v1.Health/Watch",
  );
  watch.send({});
  watch.halfClose();
  await watch.receive(1);
  await grpc.quietly("/etcdserverpb.Maintenance/Defragment", {});
  await watch.receive(2);
  watch.cancel();
  grpc.close();
}
