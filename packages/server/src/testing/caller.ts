/** Callers without a socket or a certificate, for tests. */

import { LocalMetadata, localPeer } from "@etcd-ts/grpc";
import { internalRouter, LocalClient } from "../concurrency/local-client.ts";
import type { ServedMember } from "../node/served-member.ts";

export function callerWith(fields: Readonly<Record<string, string>> = {}) {
  const metadata = new LocalMetadata(Object.entries(fields).flat());
  return { metadata, peer: localPeer(), finished: false, caller: "", data: undefined, hold() {} };
}

export function clientOf(member: ServedMember, fields?: Readonly<Record<string, string>>): LocalClient {
  return new LocalClient(internalRouter(member), callerWith(fields));
}
