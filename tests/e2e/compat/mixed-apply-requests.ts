/**
 * The workload of the mixed-cluster fuzzer: random KV, lease, auth and alarm requests, and valid
 * protobuf encodings of them that no standard encoder produces.
 */
import { protobuf } from "@etcd-ts/harness";
import {
  AuthService,
  BYTES,
  eachField,
  KVService,
  LeaseService,
  MaintenanceService,
  type Method,
  messageDescriptors,
  Reader,
  SortTarget,
  type TxnRequest,
} from "@etcd-ts/proto";
import { latin1, type RequestSource, type UnaryRequest } from "./differential-requests.ts";

/** The workload never changes the user `root`, which reads the state. */
export const USERS = ["ann", "bob", "eve"];
export const ROLES = ["red", "green", "blue"];
export const PASSWORD = "secret";

const auth = AuthService.methods;
const METHODS = [AuthService, KVService, LeaseService, MaintenanceService].flatMap((service) =>
  Object.values<Method>(service.methods),
);
const VARINT = 0;
const UNKNOWN_FIELD = 900;

export function requestOf<Request>(method: Method<Request>, fields: Partial<Request>): UnaryRequest {
  const request = { ...method.request.create(), ...fields };
  return { path: method.path, request, bytes: method.request.encode(request) };
}

/**
 * Additions outweigh removals, so that most users exist and roles grow to dozens of permissions.
 */
export function adminRequest(source: RequestSource, raisesAlarms: boolean): UnaryRequest {
  const user = source.once(30) ? "" : source.pick(USERS);
  const role = source.once(30) ? source.pick(["", "root"]) : source.pick(ROLES);
  const range = { key: source.key(), rangeEnd: source.rangeEnd() };
  const permType = source.pick([0, 1, 2, 2, 2, 3]);
  const options = source.once(4) ? { noPassword: source.once(3) } : undefined;
  const { alarm } = MaintenanceService.methods;
  const noSpace = { memberId: 1n, alarm: 1 };
  const weighted: [number, UnaryRequest][] = [
    [60, requestOf(auth.roleGrantPermission, { name: role, perm: { permType, ...range } })],
    [10, requestOf(auth.roleRevokePermission, { role, ...range })],
    [8, requestOf(auth.roleAdd, { name: role })],
    [2, requestOf(auth.roleDelete, { role: source.pick(ROLES) })],
    [8, requestOf(auth.userAdd, { name: user, password: PASSWORD, options })],
    [2, requestOf(auth.userDelete, { name: user })],
    [2, requestOf(auth.userChangePassword, { name: user, password: source.once(4) ? "" : PASSWORD })],
    [8, requestOf(auth.userGrantRole, { user, role })],
    [6, requestOf(auth.userRevokeRole, { name: user, role })],
    [2, withInvalidName(source.pick<Method>([auth.roleGet, auth.roleDelete, auth.userDelete]))],
    [10, requestOf(auth.authEnable, {})],
    [1, requestOf(auth.authDisable, {})],
    [raisesAlarms ? 1 : 0, requestOf(alarm, { action: 1, ...noSpace })],
    [12, requestOf(alarm, { action: 2, ...noSpace })],
  ];
  return source.pick(weighted.flatMap(([weight, request]) => Array<UnaryRequest>(weight).fill(request)));
}

/** A request whose first field is a string that is not UTF-8. */
export function withInvalidName({ path }: Method): UnaryRequest {
  return { path, request: {}, bytes: Uint8Array.of(0x0a, 1, 0xff) };
}

/**
 * A KV, lease or hash request, with only the sort targets that all releases define. Without
 * `readsHistory`, the top-level ranges of a txn name no revision (see
 * docs/reference/differences.md).
 */
export function dataRequest(source: RequestSource, readsHistory: boolean): UnaryRequest {
  if (source.once(4)) return permissionProbe(source);
  const isPortable = (value: unknown): boolean =>
    typeof value !== "object" ||
    value === null ||
    value instanceof Uint8Array ||
    Object.entries(value).every(([name, inner]) =>
      name === "sortTarget" ? inner <= SortTarget.VALUE : isPortable(inner),
    );
  const next = source.next();
  const { success = [], failure = [] } = next.request as Partial<TxnRequest>;
  const hasRevision = [...success, ...failure].some(
    (op) => op.case === "requestRange" && op.value.revision !== 0,
  );
  return isPortable(next.request) && (readsHistory || !hasRevision)
    ? next
    : dataRequest(source, readsHistory);
}

/**
 * A put that takes effect only if the user may read a random range. It makes that decision visible.
 */
export function permissionProbe(source: RequestSource): UnaryRequest {
  const { txn, put, range } = KVService.methods;
  const read = { ...range.request.create(), key: source.key(), rangeEnd: source.key() };
  const write = { ...put.request.create(), key: read.key, value: latin1("probe") };
  return requestOf(txn, {
    success: [{ case: "requestPut", value: write }],
    failure: [{ case: "requestRange", value: read }],
  });
}

/**
 * Encodes the same request with, at any depth, explicit defaults, overwritten values, overlong
 * varints, unknown fields, and known fields of the wrong wire type.
 */
export function nonCanonical(source: RequestSource, request: UnaryRequest): UnaryRequest {
  const { typeName } = METHODS.find(({ path }) => path === request.path)!.request;
  return { ...request, bytes: reencode(source, typeName, request.bytes) };
}

function reencode(source: RequestSource, typeName: string, bytes: Uint8Array): Buffer {
  const { fields } = messageDescriptors.get(typeName)!;
  const parts: Uint8Array[] = [];
  const pushVarint = (value: number): void => {
    const shortest = protobuf.varint(BigInt(value));
    parts.push(source.once(10) ? Uint8Array.of(...shortest.map((byte) => byte | 0x80), 0) : shortest);
  };
  // A zero byte is both the number 0 and the length of an empty value.
  const pushDefault = (field: number, wireType: number): void => {
    pushVarint(field * 8 + wireType);
    pushVarint(0);
  };
  for (const { number, type, repeated, oneof } of fields) {
    const isDelimited = type === "bytes" || type === "string" || type === "message";
    if (type !== "message" && !repeated && oneof === undefined && source.once(2))
      pushDefault(number, isDelimited ? BYTES : VARINT);
    if (source.once(60)) pushDefault(number, isDelimited ? VARINT : BYTES);
  }
  const reader = new Reader();
  reader.open(bytes, 0, bytes.length);
  eachField(reader, (number, wireType) => {
    const field = fields.find((each) => each.number === number)!;
    const original = bytes.subarray(reader.pos, reader.end);
    const value = field.type === "message" ? reencode(source, field.typeName!, original) : original;
    pushVarint(number * 8 + wireType);
    if (wireType === BYTES) pushVarint(value.length);
    parts.push(value);
    return true;
  });
  if (source.once(5)) pushDefault(UNKNOWN_FIELD, source.pick([VARINT, BYTES]));
  return Buffer.concat(parts);
}
