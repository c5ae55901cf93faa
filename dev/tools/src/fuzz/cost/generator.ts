/**
 * Creates and mutates cases from the message descriptors. It knows no particular request: only the
 * store's dictionary, and that repetition, nesting and size make requests expensive.
 */

import type { Random } from "@etcd-ts/base";
import { enumDescriptors, type FieldDescriptor, messageDescriptors } from "@etcd-ts/proto";
import { type Caller, type Case, encodeProtobuf, type Field, METHODS, routesOf, type Value } from "./case.ts";
import { DICTIONARY } from "./store.ts";

type Message = Extract<Value, { kind: "message" }>;

/**
 * The ways in which a case grows: more requests, a message within copies of itself, a longer list,
 * a longer string, or more occurrences of a field that is not a list.
 */
export type Growth = "burst" | "nesting" | "list" | "length" | "duplicates";

/** Just below the default of `--max-request-bytes`, and below the transport's limit. */
const SIZES = [1_570_000, 2_090_000];
const BURST_MAX = 2000;
/** New cases are cheap to send, but large enough for their cost to stand out from the noise. */
const FIRST_BURST = 16;
const FIRST_BYTES = 100_000;
const COUNT_MAX = 1_000_000;
/** The default of `--max-txn-ops`. Most valid lists are shorter. */
const LIST_MAX = 128;
const GENERATED_LIST_MAX = 4;
const GENERATED_DEPTH_MAX = 4;
const NESTING_LEVELS_MAX = 30;
/** Keeps a case readable, and its encoding fast. */
const FIELDS_MAX = 150;
const UNKNOWN_FIELD = { name: "unknown", jsonName: "unknown", property: "unknown", number: 15 };

export class Generator {
  constructor(private readonly random: Random) {}

  /** One plausible request, over gRPC. */
  plain(path: string, caller: Caller): Case {
    const { fields } = this.message(METHODS.get(path)!.request.typeName, 0);
    return { path, caller, route: "grpc", burst: 1, bytesMax: this.pick(SIZES), fields };
  }

  /** A case that has begun to grow. `growth` must be one of `growthsOf(path)`. */
  create(path: string, caller: Caller, growth: Growth): Case {
    const it = this.plain(path, caller);
    // Every route ends in the leader's handlers, and the direct one is the fastest to try.
    it.route = this.pick([this.pick(["grpc", "gzip"] as const), this.pick(routesOf(path))]);
    if (growth === "burst") return this.amplify(it, growth, FIRST_BURST);
    if (growth === "duplicates") it.fields.push(this.unknownField());
    const recursive = firstRecursive(it);
    if (growth === "nesting" && recursive) this.deepen(recursive, this.magnitude(NESTING_LEVELS_MAX));
    const sizeOf = ({ fields, bytesMax }: Case) => encodeProtobuf(fields, bytesMax).length;
    let grown = it;
    while (sizeOf(grown) < FIRST_BYTES / 2) {
      const next = this.amplify(grown, growth, Math.min(FIRST_BYTES / (sizeOf(grown) + 1), LIST_MAX));
      if (sizeOf(next) === sizeOf(grown)) return this.create(path, caller, growth);
      grown = next;
    }
    return grown;
  }

  /** Returns a copy that is `factor` times as large in one respect, as far as it can be. */
  amplify(parent: Case, growth: Growth, factor: number): Case {
    const child = structuredClone(parent);
    const times = (count: number, max: number) => Math.min(Math.ceil(count * factor), max);
    const fields = messagesIn(rootOf(child)).flatMap((message) => message.fields);
    if (growth === "burst") child.burst = times(child.burst, BURST_MAX);
    else if (growth === "nesting") {
      const message = firstRecursive(child);
      message?.fields.push(this.enclose(message.typeName, message.fields.splice(0), times(1, LIST_MAX)));
    } else if (growth === "length") {
      const texts = fields.flatMap(({ value }) => ("text" in value ? [value] : []));
      const value = this.pickLargest(texts, ({ padding }) => padding);
      if (value) value.padding = times(value.padding + 1, child.bytesMax);
    } else {
      const candidates = fields.filter(({ isList }) => isList === (growth === "list"));
      const field = this.pickLargest(candidates, ({ count }) => count);
      if (field) field.count = times(field.count, COUNT_MAX);
    }
    return child;
  }

  /** Returns a changed copy. Its burst starts short, because each request may now cost far more. */
  mutate(parent: Case): Case {
    const child = { ...structuredClone(parent), burst: Math.min(parent.burst, FIRST_BURST) };
    for (let left = 1 + this.random.below(3); left > 0; left--) this.mutateOnce(child);
    if (fieldsIn(rootOf(child)) > FIELDS_MAX)
      return this.mutate({ ...parent, fields: parent.fields.slice(1) });
    return this.amplify(child, this.pick(growthsOf(child.path)), this.magnitude(4));
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)]!;
  }

  private pickLargest<T>(items: readonly T[], sizeOf: (item: T) => number): T | undefined {
    const largest = Math.max(...items.map(sizeOf));
    return this.pick(items.filter((item) => sizeOf(item) === largest));
  }

  private mutateOnce(it: Case): void {
    const message = this.pick(messagesIn(rootOf(it)));
    const { fields, typeName } = message;
    const declared = messageDescriptors.get(typeName)!.fields;
    const mutations: (() => unknown)[] = [() => (it.route = this.pick(routesOf(it.path)))];
    if (declared.length > 0) mutations.push(() => fields.push(this.field(this.pick(declared), 2)));
    if (isRecursive(typeName)) mutations.push(() => this.deepen(message, this.magnitude(NESTING_LEVELS_MAX)));
    const field = this.pick<Field | undefined>(fields);
    const descriptor = declared.find(({ number }) => number === field?.number);
    if (field && descriptor)
      mutations.push(
        () => fields.splice(fields.indexOf(field), 1),
        () => (field.value = this.value(descriptor, 2)),
        () => (field.count = field.isList ? this.magnitude(LIST_MAX) : Math.ceil(field.count / 2)),
      );
    this.pick(mutations)();
  }

  /** Makes a chain of a recursive message, in which each level has the fields of the original. */
  private deepen(message: Message, levels: number): void {
    const original = structuredClone(message.fields);
    for (let level = 0; level < levels && fieldsIn(message) < FIELDS_MAX / 2; level++) {
      const inner = this.enclose(message.typeName, message.fields.splice(0), 1);
      message.fields.push(...structuredClone(original), inner);
    }
  }

  /** A field of the recursive type that leads to `count` messages of that type with `fields`. */
  private enclose(typeName: string, fields: Field[], count: number): Field {
    const cycle = this.pick(cyclesOf(typeName));
    const repeated = cycle.find((field) => field.repeated);
    let inner = fields;
    for (const field of cycle.toReversed()) {
      const { name, number, repeated: isList = false } = field;
      const value = { kind: "message", typeName: field.typeName!, fields: inner } as const;
      inner = [{ name, number, isList, count: field === repeated ? count : 1, value }];
    }
    return inner[0]!;
  }

  private unknownField(): Field {
    return this.field({ ...UNKNOWN_FIELD, type: this.pick(["int64", "bytes"] as const) }, 0);
  }

  private message(typeName: string, depth: number): Message {
    const declared = messageDescriptors.get(typeName)!.fields;
    const chosen = this.pick(declared.filter(({ oneof }) => oneof !== undefined));
    // Requests are rarely valid without their subject, or with many options.
    const isPresent = (field: FieldDescriptor) => {
      if (field.oneof !== undefined) return field === chosen;
      const isSubject = field.name === "key" || declared.length <= 2;
      return isSubject || this.random.below(field.type === "bytes" || field.repeated ? 2 : 4) === 0;
    };
    const present = depth < GENERATED_DEPTH_MAX ? declared.filter(isPresent) : [];
    return { kind: "message", typeName, fields: present.map((field) => this.field(field, depth)) };
  }

  private field(descriptor: FieldDescriptor, depth: number): Field {
    const { name, number, repeated: isList = false } = descriptor;
    const count = isList ? this.magnitude(GENERATED_LIST_MAX) : 1;
    return { name, number, count, isList, value: this.value(descriptor, depth) };
  }

  private value({ name, type, typeName }: FieldDescriptor, depth: number): Value {
    const known = <T>(entries: readonly (readonly [RegExp, readonly T[]])[]) =>
      this.pick(entries.find(([pattern]) => pattern.test(name))![1]);
    switch (type) {
      case "message":
        return this.message(typeName!, depth + 1);
      case "enum":
        return { kind: "number", number: this.pick(enumDescriptors.get(typeName!)!.values).number };
      case "bool":
        return { kind: "bool", number: 1 };
      case "bytes":
      case "string":
        return { kind: type, text: known(DICTIONARY[type]), padding: 0 };
      default:
        return { kind: "number", number: known(DICTIONARY.number) };
    }
  }

  /** From 1 to `max`. Each order of magnitude is equally likely. */
  private magnitude(max: number): number {
    return Math.round(max ** (this.random.uint32() / 2 ** 32));
  }
}

/** The ways in which the schema lets the method's requests grow. */
export function growthsOf(path: string): Growth[] {
  const fields = fieldsOf(path);
  const growths: Growth[] = ["burst", "duplicates"];
  if (fields.some(({ type }) => type === "bytes" || type === "string")) growths.push("length");
  if (fields.some(({ repeated }) => repeated)) growths.push("list");
  if (fields.some(({ type, typeName }) => type === "message" && isRecursive(typeName!)))
    growths.push("nesting");
  return growths;
}

/** The fields of all types that a request of the method can contain. */
export function fieldsOf(path: string): FieldDescriptor[] {
  const types = new Set([METHODS.get(path)!.request.typeName]);
  for (const type of types)
    for (const field of messageDescriptors.get(type)!.fields)
      if (field.type === "message") types.add(field.typeName!);
  return [...types].flatMap((type) => messageDescriptors.get(type)!.fields);
}

function firstRecursive(it: Case): Message | undefined {
  return messagesIn(rootOf(it)).find(({ typeName }) => isRecursive(typeName));
}

function isRecursive(typeName: string): boolean {
  return cyclesOf(typeName).length > 0;
}

/** The sequences of fields that lead from a type back to it, and begin with `path`. */
function cyclesOf(typeName: string, path: readonly FieldDescriptor[] = []): FieldDescriptor[][] {
  return messageDescriptors.get(path.at(-1)?.typeName ?? typeName)!.fields.flatMap((field) => {
    if (field.type !== "message" || path.includes(field)) return [];
    return field.typeName === typeName ? [[...path, field]] : cyclesOf(typeName, [...path, field]);
  });
}

function rootOf({ path, fields }: Case): Message {
  return { kind: "message", typeName: METHODS.get(path)!.request.typeName, fields };
}

function fieldsIn(message: Message): number {
  return messagesIn(message).flatMap(({ fields }) => fields).length;
}

function messagesIn(message: Message): Message[] {
  return [message, ...message.fields.flatMap(({ value }) => ("fields" in value ? messagesIn(value) : []))];
}
