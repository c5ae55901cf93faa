/** Every gRPC method that a member serves. `addMethods` puts the table on a router. */

import type { Passwords } from "../auth/passwords.ts";
import { concurrencyMethods } from "../concurrency/services.ts";
import type { AdmissionContext, MethodRow } from "../rpc/admission.ts";
import { authMethods } from "../rpc/auth-service.ts";
import { CLUSTER_METHODS } from "../rpc/cluster-service.ts";
import { HealthStatus, healthMethods } from "../rpc/health-service.ts";
import { KV_METHODS } from "../rpc/kv-service.ts";
import { LEASE_METHODS } from "../rpc/lease-service.ts";
import { maintenanceMethods } from "../rpc/maintenance-service.ts";
import { watchMethods } from "../rpc/watch-service.ts";

interface ServiceContext extends AdmissionContext {
  readonly passwords: Passwords;
  /** The feature gate StopGRPCServiceOnDefrag. */
  readonly stopGrpcServiceOnDefrag?: boolean;
}

export function methodTable(context: ServiceContext): MethodRow[] {
  const health = new HealthStatus();
  return [
    ...KV_METHODS,
    ...CLUSTER_METHODS,
    ...authMethods(context.passwords),
    ...healthMethods(health),
    ...maintenanceMethods(context.stopGrpcServiceOnDefrag ? health : undefined),
    ...LEASE_METHODS,
    ...watchMethods(context.audit),
    ...concurrencyMethods(context),
  ];
}
