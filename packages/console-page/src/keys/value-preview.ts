/** A value in one line. It keeps no reference to the value, which can have megabytes. */

import { keyString } from "@etcd-ts/base";
import { isSecret } from "../value/secret.ts";
import { hexByte, type Key } from "./key.ts";

export interface Preview {
  readonly kind: "text" | "binary" | "kubernetes" | "encrypted";
  readonly text: string;
}

const TEXT_BYTES = 240;
const BINARY_BYTES = 16;

/** Of a Kubernetes object, it shows only the type. The key has its name, and it may be a secret. */
export function previewOf(key: Key, value: Uint8Array): Preview {
  if (isSecret(key, value)) return { kind: "kubernetes", text: "v1 Secret" };
  const head = value.subarray(0, TEXT_BYTES);
  const bytes = keyString(head);
  if (bytes.startsWith("k8s:enc:")) return { kind: "encrypted", text: "" };
  if (bytes.startsWith("k8s\0\n")) {
    const kindAt = 10 + head[7]!;
    const type = `${bytes.slice(8, kindAt - 2)} ${bytes.slice(kindAt, kindAt + head[kindAt - 1]!)}`;
    if (/^[\w./-]+ \w+$/.test(type)) return { kind: "kubernetes", text: type };
  }
  const isCut = value.length > head.length;
  const text = bytes.includes("\0") ? undefined : decode(head, isCut);
  if (text !== undefined)
    return { kind: "text", text: text.replace(/\s+/g, " ").replace(/\p{C}/gu, "·") + (isCut ? "…" : "") };
  const digits = Array.from(head.subarray(0, BINARY_BYTES), hexByte).join(" ");
  return { kind: "binary", text: digits + (value.length > BINARY_BYTES ? " …" : "") };
}

function decode(bytes: Uint8Array, isCut: boolean): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}
