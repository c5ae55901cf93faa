/**
 * Kubernetes deletes many objects in steps: it sets `metadata.deletionTimestamp`, deletes what the
 * object contains, and then deletes its key. If the last version of that key returns, Kubernetes
 * repeats these steps, also for the contents that have just been brought back.
 */

import { keyString, utf8String } from "@etcd-ts/base";
import { type WireValue, wireFields } from "@etcd-ts/proto";
import type { UndoChange } from "./plan.ts";

export interface KubernetesRisks {
  /** Changes that write an object with a `deletionTimestamp`. */
  readonly terminating: UndoChange[];
  /** Changes that write an object which cannot be read, and so may have one. */
  readonly unknown: UndoChange[];
}

const PREFIX = "/registry/";
const PROTOBUF = "k8s\0";
/** Encryption at rest, and the tag of self-described CBOR. */
const UNREADABLE = ["k8s:enc:", "\xd9\xd9\xf7"];
/** The field numbers of `raw` in the envelope, of `metadata`, and of `deletionTimestamp`. */
const PROTOBUF_PATH = [2, 1, 9];

/** Examines the pending changes under `/registry/`. */
export function kubernetesRisks(changes: readonly UndoChange[]): KubernetesRisks {
  const risks: KubernetesRisks = { terminating: [], unknown: [] };
  for (const change of changes) {
    const { key, old, state } = change;
    const risk = old && state === "pending" && startsWith(key, PREFIX) && riskOf(old.value);
    if (risk) risks[risk].push(change);
  }
  return risks;
}

/** Other programs use this prefix too, so a value in none of Kubernetes' formats has no risk. */
function riskOf(value: Uint8Array): keyof KubernetesRisks | undefined {
  if (UNREADABLE.some((prefix) => startsWith(value, prefix))) return "unknown";
  try {
    const isTerminating = startsWith(value, PROTOBUF) ? hasProtobufTimestamp(value) : hasJsonTimestamp(value);
    return isTerminating ? "terminating" : undefined;
  } catch {
    return "unknown";
  }
}

function hasProtobufTimestamp(value: Uint8Array): boolean {
  let field: WireValue | undefined = value.subarray(PROTOBUF.length);
  for (const number of PROTOBUF_PATH) {
    field = new Map<number, WireValue>(wireFields(field)).get(number);
    if (field === undefined) return false;
  }
  return true;
}

function hasJsonTimestamp(value: Uint8Array): boolean {
  const text = utf8String(value);
  if (!text.includes('"deletionTimestamp"')) return false;
  const { metadata } = JSON.parse(text) as { metadata?: { deletionTimestamp?: unknown } };
  return typeof metadata?.deletionTimestamp === "string";
}

function startsWith(bytes: Uint8Array, prefix: string): boolean {
  return keyString(bytes.subarray(0, prefix.length)) === prefix;
}
