/**
 * Descriptors of messages, prepared for both directions of the gateway: fields can be found by name
 * and by number.
 */

import { assert } from "@etcd-ts/base";
import {
  type EnumDescriptor,
  enumDescriptors,
  type FieldDescriptor,
  type MessageDescriptor,
  messageDescriptors,
} from "@etcd-ts/proto";

export interface FieldPlan {
  readonly field: FieldDescriptor;
  /** Position in the order of declaration. */
  readonly index: number;
  /** The text before its value in JSON. */
  readonly label: string;
  /** The type of a field with messages. */
  readonly message: MessagePlan | undefined;
  /** The type of a field with enum values. */
  readonly enumType: EnumDescriptor | undefined;
}

export interface MessagePlan {
  readonly descriptor: MessageDescriptor;
  /** In the order of declaration. */
  readonly fields: readonly FieldPlan[];
  /** By declared name and by lowerCamelCase name. */
  readonly byName: ReadonlyMap<string, FieldPlan>;
  readonly byNumber: ReadonlyMap<number, FieldPlan>;
}

const plans = new Map<string, MessagePlan>();

export function messagePlan(typeName: string): MessagePlan {
  const known = plans.get(typeName);
  if (known !== undefined) return known;
  const descriptor = messageDescriptors.get(typeName);
  assert(descriptor !== undefined, "every message type has a descriptor");
  const fields: FieldPlan[] = [];
  const byName = new Map<string, FieldPlan>();
  const byNumber = new Map<number, FieldPlan>();
  const plan: MessagePlan = { descriptor, fields, byName, byNumber };
  plans.set(typeName, plan);
  for (const [index, field] of descriptor.fields.entries()) {
    const planned: FieldPlan = {
      field,
      index,
      label: `"${field.name}":`,
      message: field.type === "message" ? messagePlan(field.typeName!) : undefined,
      enumType: field.type === "enum" ? enumDescriptors.get(field.typeName!) : undefined,
    };
    fields.push(planned);
    byName.set(field.jsonName, planned).set(field.name, planned);
    byNumber.set(field.number, planned);
  }
  return plan;
}
