/**
 * A case of the cost search: a request, how often it is sent, by whom and over what. A case is
 * plain JSON, and small however large its request is, because fields have a count and strings a
 * length.
 */

import { protobuf } from "@etcd-ts/harness";
import { allServices, type Method } from "@etcd-ts/proto";

/** `forged` has a token that no member has issued. */
export const CALLERS = ["anonymous", "forged", "restricted", "root"] as const;
/**
 * The process that gets the request, and the transport. `member` is the leader. `relay` is that of
 * `etcdctl console`, and `member-relay` that of the follower's console.
 */
export const ROUTES = {
  grpc: ["member", "grpc"],
  gzip: ["member", "gzip"],
  json: ["member", "json"],
  websocket: ["member", "websocket"],
  follower: ["follower", "grpc"],
  "follower-gzip": ["follower", "gzip"],
  "follower-json": ["follower", "json"],
  "follower-websocket": ["follower", "websocket"],
  proxy: ["proxy", "grpc"],
  "proxy-gzip": ["proxy", "gzip"],
  relay: ["relay", "json"],
  "member-relay": ["follower", "json"],
} as const;
export type Caller = (typeof CALLERS)[number];
export type Route = keyof typeof ROUTES;

export interface Case {
  readonly path: string;
  readonly caller: Caller;
  route: Route;
  /** Calls on one connection; for a method with a stream of requests, messages of one call. */
  burst: number;
  /** Counts and lengths are reduced until the request has about this size at most. */
  bytesMax: number;
  fields: Field[];
}

export interface Field {
  readonly name: string;
  readonly number: number;
  /** How often the field occurs, also if it is not declared as repeated. */
  count: number;
  readonly isList: boolean;
  value: Value;
}

export type Value =
  | { readonly kind: "number" | "bool"; readonly number: number }
  | { readonly kind: "bytes" | "string"; readonly text: string; padding: number }
  | { readonly kind: "message"; readonly typeName: string; readonly fields: Field[] };

/** Each occurrence in a text becomes the next number. For base64, its offset is a multiple of 3. */
export const SERIAL = "######";
/** Limits the time of one case. */
const BURST_BYTES_MAX = 8_000_000;

export const METHODS: ReadonlyMap<string, Method> = new Map(
  allServices.flatMap((service) => Object.values(service.methods)).map((method) => [method.path, method]),
);

export function routesOf(path: string): readonly Route[] {
  const hasJson = METHODS.get(path)!.gatewayPaths.length > 0;
  return (Object.keys(ROUTES) as Route[]).filter((it) => hasJson || /grpc|gzip/.test(ROUTES[it][1]));
}

export function serial(number: number): string {
  return String(number % 10 ** SERIAL.length).padStart(SERIAL.length, "0");
}

/** The requests of the burst, as Latin-1 text. */
export function encodeBurst({ fields, bytesMax, burst }: Case, format: "protobuf" | "json"): string[] {
  // JSON gets more room, because the limit applies to the message that it is converted to.
  const request = format === "json" ? encodeJson(fields, 4 * bytesMax) : encodeProtobuf(fields, bytesMax);
  let next = 0;
  const withSerials = () =>
    request.replaceAll(SERIAL, () => serial(next++)).replaceAll(btoa(SERIAL), () => btoa(serial(next++)));
  return Array.from({ length: Math.min(burst, Math.ceil(BURST_BYTES_MAX / request.length)) }, withSerials);
}

export function encodeProtobuf(fields: readonly Field[], bytesMax: number): string {
  const varint = (number: number) => protobuf.varint(BigInt.asUintN(64, BigInt(number))).toString("latin1");
  let message = "";
  for (const { number, count, value } of fields) {
    const room = bytesMax - message.length;
    let one: string;
    if ("number" in value) one = varint(number * 8) + varint(value.number);
    else {
      const body = "text" in value ? padded(value, room) : encodeProtobuf(value.fields, room);
      one = varint(number * 8 + 2) + varint(body.length) + body;
    }
    message += one.repeat(fitting(count, one, room));
  }
  return message;
}

function encodeJson(fields: readonly Field[], bytesMax: number): string {
  let members = "";
  for (const { name, count, isList, value } of fields) {
    const room = bytesMax - members.length;
    let one: string;
    if ("number" in value) one = String(value.kind === "bool" ? value.number !== 0 : value.number);
    else if ("fields" in value) one = encodeJson(value.fields, room);
    else
      one = JSON.stringify(value.kind === "bytes" ? btoa(padded(value, room / 4)) : padded(value, room / 4));
    const item = isList ? `,${one}` : `,"${name}":${one}`;
    const items = item.repeat(fitting(count, item, room));
    members += isList ? `,"${name}":[${items.slice(1)}]` : items;
  }
  return `{${members.slice(1)}}`;
}

function padded({ text, padding }: { text: string; padding: number }, room: number): string {
  return text + "x".repeat(Math.max(0, Math.min(padding, room)));
}

function fitting(count: number, item: string, room: number): number {
  return Math.max(1, Math.min(count, Math.floor(room / item.length)));
}

/** One line, such as `KV/Put grpc root 10x {key:"a"+100 lease:5x1}`. */
export function describe({ path, route, caller, burst, fields }: Case): string {
  return `${path.split(".").at(-1)} ${route} ${caller} ${burst}x ${describeFields(fields)}`;
}

function describeFields(fields: readonly Field[]): string {
  const parts = fields.map(({ name, count, value }) => {
    const label = `${name}:${count > 1 ? `${count}x` : ""}`;
    if ("number" in value) return label + value.number;
    if ("fields" in value) return label + describeFields(value.fields);
    return label + JSON.stringify(value.text) + (value.padding > 0 ? `+${value.padding}` : "");
  });
  return `{${parts.join(" ")}}`;
}
