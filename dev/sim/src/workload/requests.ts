/** Maps the workload's operations to gRPC requests. It is pure, so any transport can send them. */

import { keyBytes, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  AuthService,
  createPermission,
  decodeKeyValue,
  KVService,
  LeaseService,
  type Method,
  PermissionType,
  type ResponseHeader,
} from "@etcd-ts/proto";
import type { Acknowledgement, Operation } from "./history.ts";
import { txnOutcomeOf, txnRequestOf } from "./txn-request.ts";

/** The password of every user. */
export const PASSWORD = "simulated";

export type OperationResult = Omit<Acknowledgement, "atMs">;

export interface OperationRequest {
  readonly method: Method;
  readonly request: unknown;
  /** Extracts what the history records from the method's response message. */
  decode(response: unknown): OperationResult;
}

const kv = KVService.methods;
const lease = LeaseService.methods;
const auth = AuthService.methods;

export function requestOf(operation: Operation): OperationRequest {
  switch (operation.kind) {
    case "get": {
      const { key, atRevision: revision, serializable = false } = operation;
      return rpc(kv.range, { key: keyBytes(key), revision, serializable }, ({ kvs }) => ({
        value: kvs[0] === undefined ? undefined : utf8String(decodeKeyValue(kvs[0]).value),
      }));
    }
    case "put": {
      const { key, value, lease = 0n } = operation;
      return rpc(kv.put, { key: keyBytes(key), value: utf8Bytes(value), lease });
    }
    case "put-group": {
      const success = operation.keys.map((key) => ({ kind: "put", key, value: operation.value }) as const);
      return rpc(kv.txn, txnRequestOf({ kind: "txn", compares: [], success, failure: [] }));
    }
    case "delete-group": {
      const range = { key: keyBytes(operation.prefix), rangeEnd: keyBytes(`${operation.prefix}\xff`) };
      return rpc(kv.deleteRange, range, ({ deleted }) => ({ deleted }));
    }
    case "txn":
      return rpc(kv.txn, txnRequestOf(operation), (response) => ({ txn: txnOutcomeOf(response) }));
    case "compact":
      return rpc(kv.compact, { revision: operation.revision });
    case "grant":
      return rpc(lease.leaseGrant, { id: operation.id, ttl: operation.ttlSeconds });
    case "revoke":
      return rpc(lease.leaseRevoke, { id: operation.id });
    case "add-user":
      return rpc(auth.userAdd, { name: operation.user, password: PASSWORD });
    case "add-role":
      return rpc(auth.roleAdd, { name: operation.role });
    case "grant-role":
      return rpc(auth.userGrantRole, { user: operation.user, role: operation.role });
    case "permit": {
      const perm = createPermission({ permType: PermissionType.READWRITE, key: keyBytes(operation.key) });
      return rpc(auth.roleGrantPermission, { name: operation.role, perm });
    }
    case "forbid":
      return rpc(auth.roleRevokePermission, { role: operation.role, key: keyBytes(operation.key) });
    case "enable-auth":
      return rpc(auth.authEnable, {});
  }
}

function rpc<Request, Response extends { readonly header: ResponseHeader | undefined }>(
  method: Method<Request, Response>,
  fields: Partial<NoInfer<Request>>,
  details?: (response: Response) => Omit<OperationResult, "revision">,
): OperationRequest {
  const decode = (response: Response) => ({ revision: response.header!.revision, ...details?.(response) });
  return { method, request: method.request.create(fields), decode };
}
