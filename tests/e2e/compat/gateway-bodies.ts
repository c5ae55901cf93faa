/**
 * Random bodies for the JSON gateway: valid and nearly valid requests for the schema, the same with
 * some changed bytes, and random JSON tokens. The same seed always gives the same bodies.
 */
import { type FieldDescriptor, messageDescriptors, type Service, services } from "@etcd-ts/proto";

export interface GatewayBody {
  readonly path: string;
  readonly body: Buffer;
}

/** Calls whose responses depend only on the requests, and not on ids or times. */
const PATHS = [
  ...["range", "put", "deleterange", "txn", "compaction"].map((name) => `/v3/kv/${name}`),
  ...["revoke", "timetolive", "leases", "keepalive"].map((name) => `/v3/lease/${name}`),
];
const DEPTH_MAX = 4;

const STRINGS = [
  ...['"YQ=="', '"Yg=="', '"Yw"', '"YWJj"', '"AA=="', '""', '"YQ="', '"Y"', '"_-8="', '"/+8="', '"-+8="'],
  ...[
    '"\\u0059Q=="',
    '"Y\\/8="',
    '"YQ\\n"',
    '"YQ==\\n\\n\\n\\n"',
    '"a b"',
    '"é"',
    '"日本"',
    '"\\ud83d\\ude00"',
    '"<&>"',
  ],
];
const NUMBERS = [
  ...[
    "0",
    "1",
    "2",
    "3",
    "7",
    "-1",
    "100",
    "1.0",
    "1.5",
    "1e0",
    "10e-1",
    "2E+0",
    "-0",
    "0.0",
    "1e99",
    "-1e-3",
  ],
  ...[
    "9223372036854775807",
    "9223372036854775808",
    "-9223372036854775808",
    "18446744073709551615",
    "2147483648",
  ],
  ...['"1"', '"2"', '"01"', '" 1"', '"1e0"', '"0x1"', '"-"', '""', "01", "-", "1.", ".5", "+1"],
];
const OTHERS = [
  "true",
  "false",
  "null",
  "{}",
  "[]",
  "[{}]",
  "[null]",
  "[1]",
  '{"a":{"b":[1]}}',
  "nul",
  "True",
  '"true"',
];
const SPACES = ["", "", "", "", " ", "\n", "\r\n\t", "  "];
const TOKENS = ["{", "}", "[", "]", ",", ":", '"', "\\", "\u0000", "\u00ff", "'", "/", "x"];

export class GatewayBodies {
  private state: number;
  private readonly typeOfPath = new Map<string, string>();

  constructor(seed: number) {
    this.state = seed;
    for (const { methods } of services as readonly Service[]) {
      for (const { gatewayPaths, request } of Object.values(methods)) {
        for (const path of gatewayPaths) this.typeOfPath.set(path, request.typeName);
      }
    }
  }

  next(): GatewayBody {
    const path = this.pick(PATHS);
    let text = this.message(this.typeOfPath.get(path)!, 0);
    if (this.below(10) < 1) text = Array.from({ length: this.below(12) }, () => this.token()).join("");
    const body = Buffer.from(text);
    return { path, body: this.below(10) < 3 ? this.damaged(body) : body };
  }

  /** Mulberry32. */
  private below(limit: number): number {
    this.state = (this.state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.state ^ (this.state >>> 15), 1 | this.state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * limit);
  }

  private pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  private message(typeName: string, depth: number): string {
    const { fields } = messageDescriptors.get(typeName)!;
    const members: string[] = [];
    for (const field of fields) {
      // Usually only one member of a oneof is set.
      const odds = field.oneof !== undefined ? 2 * fields.length : field.name === "key" ? 1.2 : 3;
      if (this.below(100) < 100 / odds) members.push(this.member(field, depth));
    }
    if (this.below(15) === 0) members.push(`${this.pick(STRINGS)}:${this.pick([...STRINGS, ...OTHERS])}`);
    if (this.below(40) === 0 && members.length > 0) members.push(members[0]!);
    return `{${this.pick(SPACES)}${members.join(`${this.pick(SPACES)},${this.pick(SPACES)}`)}}`;
  }

  private member(field: FieldDescriptor, depth: number): string {
    const name = this.below(4) === 0 ? field.jsonName : field.name;
    const value = field.repeated && this.below(20) > 0 ? this.list(field, depth) : this.value(field, depth);
    return `"${name}"${this.pick(SPACES)}:${this.pick(SPACES)}${value}`;
  }

  private list(field: FieldDescriptor, depth: number): string {
    return `[${Array.from({ length: this.below(4) }, () => this.value(field, depth)).join(",")}]`;
  }

  private value(field: FieldDescriptor, depth: number): string {
    if (this.below(25) === 0) return this.pick([...STRINGS, ...NUMBERS, ...OTHERS]);
    switch (field.type) {
      case "message":
        return depth > DEPTH_MAX ? "{}" : this.message(field.typeName!, depth + 1);
      case "bool":
        return this.pick(["true", "false"]);
      case "enum":
        return this.pick([
          "0",
          "1",
          "2",
          "3",
          '"NONE"',
          '"DESCEND"',
          '"EQUAL"',
          '"VERSION"',
          '"KEY"',
          '"nothing"',
          "-1",
        ]);
      case "bytes":
      case "string":
        return this.below(5) < 4 ? this.pick(['"YQ=="', '"Yg=="', '"Yw=="', '"YWE="']) : this.pick(STRINGS);
      default:
        return this.below(5) < 4 ? this.pick(["0", "1", "2", "3", '"1"', '"5"']) : this.pick(NUMBERS);
    }
  }

  private token(): string {
    return this.pick([...STRINGS, ...NUMBERS, ...OTHERS, ...TOKENS, '"key":', '"value":']);
  }

  private damaged(body: Buffer): Buffer {
    const at = this.below(body.length + 1);
    const cut = this.below(3);
    const change = Buffer.from(this.below(3) === 0 ? "" : this.pick([...TOKENS, "\n", "1", "é"]), "utf8");
    if (this.below(8) === 0) return body.subarray(0, at);
    if (this.below(8) === 0)
      return Buffer.concat([body.subarray(0, at), Buffer.from([this.below(256)]), body.subarray(at)]);
    return Buffer.concat([body.subarray(0, at), change, body.subarray(at + cut)]);
  }
}
