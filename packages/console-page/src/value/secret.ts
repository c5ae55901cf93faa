/** Recognizes Kubernetes Secrets, whose values the page shows only on request. */

import { keyString } from "@etcd-ts/base";
import type { Key } from "../keys/key.ts";

const PREFIX = "/registry/secrets/";
/** The type comes first in Kubernetes' protobuf envelope and in its JSON. */
const TYPE = /^k8s\0\n.\n.v1..Secret|^\s*\{\s*("apiVersion":\s*"v1",\s*)?"kind":\s*"Secret"/s;
const HEAD_BYTES = 100;

/** The type finds a Secret under another `--etcd-prefix`, and the key one in another encoding. */
export function isSecret(key: Key, value: Uint8Array): boolean {
  const head = keyString(value.subarray(0, HEAD_BYTES));
  return !head.startsWith("k8s:enc:") && (key.startsWith(PREFIX) || TYPE.test(head));
}
