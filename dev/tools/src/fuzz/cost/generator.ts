/**
 * Creates and mutates cases from the message descriptors. It knows no particular request: only the
 * store's dictionary, and that repetition, nesting and size make requests expensive.
 */

import type { Random } from "@etcd-ts/base";
import { enumDescriptors, type FieldDescriptor, messageDescriptors } from "@etcd-ts/proto";
import { type Case, type Field, METHODS, routesOf, type Value } from "./case.ts";
import { DICTIONARY } from "./store.ts";

type Message = Extract<Value, { kind: "message" }>;

/** Just below the default of `--max-request-bytes`, and below the transport's limit. */
const SIZES = [1_570_000, 2_090_000];
const BURST_MAX = 2000;
/** Calls take time, so only mutations try more of them. */
const FIRST_BURST_MAX = 100;
const COUNT_MAX = 1_000_000;
/** The default of `--max-txn-ops`. Most valid lists are shorter. */
const LIST_MAX = 128;
const GENERATED_DEPTH_MAX = 6;
/** Keeps a case readable, and its encoding fast. */
const FIELDS_MAX = 80;
const UNKNOWN_FIELD = { name: "unknown", jsonName: "unknown", property: "unknown", number: 15 };

export class Generator {
  private readonly random: Random;

  constructor(random: Random) {
    this.random = random;
  }

  /** A plausible request with up to two mutations. */
  create({ path, caller, isCanonical }: Pick<Case, "path" | "caller" | "isCanonical">): Case {
    const { fields } = this.message(METHODS.get(path)!.request.typeName, 0);
    const [route, bytesMax] = [this.pick(routesOf(path)), this.pick(SIZES)];
    const burst = this.magnitude(METHODS.get(path)!.kind === "bidi" ? BURST_MAX : FIRST_BURST_MAX);
    const plain = { path, caller, isCanonical, route, burst, bytesMax, fields };
    return this.mutate(plain, this.random.below(3));
  }

  /** Returns a changed copy. */
  mutate(parent: Case, mutations = 1 + this.random.below(3)): Case {
    const child = structuredClone(parent);
    const { typeName } = METHODS.get(child.path)!.request;
    const root: Message = { kind: "message", typeName, fields: child.fields };
    for (let done = 0; done < mutations; ) {
      const before = JSON.stringify(child);
      this.mutateOnce(child, messagesIn(root));
      if (JSON.stringify(child) !== before) done++;
    }
    return messagesIn(root).flatMap(({ fields }) => fields).length > FIELDS_MAX ? parent : child;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)]!;
  }

  private mutateOnce(it: Case, messages: readonly Message[]): void {
    const message = this.pick(messages);
    const { fields, typeName } = message;
    const declared = messageDescriptors.get(typeName)!.fields;
    const unknown = { ...UNKNOWN_FIELD, type: this.pick(["int64", "bytes"] as const) };
    const mutations: (() => unknown)[] = [
      () => (it.route = this.pick(routesOf(it.path))),
      () => (it.burst = this.pick([1, this.magnitude(BURST_MAX)])),
      () => (it.burst = Math.min(10 * it.burst, BURST_MAX)),
      () => fields.push(this.field(this.pick([...declared, unknown]), 2)),
      () => this.nest(message),
      () => this.nest(messages[0]!),
    ];
    const field = this.pick<Field | undefined>(fields);
    if (field !== undefined) {
      const { value, count } = field;
      const descriptor = declared.find(({ number }) => number === field.number) ?? unknown;
      mutations.push(
        () => fields.splice(fields.indexOf(field), 1),
        () => (field.value = this.value(descriptor, 2)),
      );
      if (field.isList || !it.isCanonical)
        mutations.push(
          () => (field.count = this.pick([this.magnitude(COUNT_MAX), COUNT_MAX])),
          () => (field.count = this.pick([Math.ceil(count / 2), Math.min(3 * count, COUNT_MAX)])),
        );
      if ("text" in value)
        mutations.push(() => (field.value = { ...value, padding: this.magnitude(it.bytesMax) }));
    }
    this.pick(mutations)();
  }

  /** If the type can contain itself, puts copies of the message where a new one has that type. */
  private nest(message: Message): void {
    for (let attempt = 0; attempt < 10; attempt++) {
      const outer = this.message(message.typeName, 0);
      const inner = messagesIn(outer).findLast(({ typeName }) => typeName === message.typeName)!;
      if (inner === outer) continue;
      inner.fields.splice(0, Infinity, ...message.fields);
      message.fields.splice(0, Infinity, ...outer.fields);
      return;
    }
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
    const count = isList ? this.magnitude(LIST_MAX) : 1;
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

function messagesIn(message: Message): Message[] {
  return [message, ...message.fields.flatMap(({ value }) => ("fields" in value ? messagesIn(value) : []))];
}
