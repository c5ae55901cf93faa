/** How values are stored: as text, as bytes, or as JSON with optional validation. */

import { errorMessage, strictUtf8String, utf8Bytes } from "@etcd-ts/base";
import { BYTES, check, FUNCTION, STRING, typeName } from "../runtime/arguments.ts";
import { brand } from "../runtime/brand.ts";

/** Converts between values and stored bytes. Both functions throw for an invalid value. */
export interface ValueCodec<V> {
  encode(value: V): Uint8Array;
  /** `bytes` is a view of a network buffer. Copy it to keep it. */
  decode(bytes: Uint8Array): V;
}

/**
 * A validator with the [Standard Schema](https://standardschema.dev) interface, as in Zod, Valibot
 * and ArkType. It must be synchronous, and must accept the JSON of its own output.
 */
export interface Schema<V> {
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult<V> | Promise<SchemaResult<V>>;
  };
}

/** The result of a {@link Schema}. */
export type SchemaResult<V> =
  | { readonly value: V; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

/** A stored value could not be decoded or failed validation. `cause` has the details. */
export class InvalidValueError extends Error {
  static {
    brand(InvalidValueError, "InvalidValueError");
  }

  override readonly name = "InvalidValueError";
  /** The key, relative to its namespace. */
  readonly key: string;
  /** The revision that wrote the value. */
  readonly revision: number;

  constructor(key: string, revision: number, cause: unknown, namespace = "") {
    const detail = errorMessage(cause);
    super(`invalid value of ${JSON.stringify(namespace + key)} at revision ${revision}: ${detail}`, {
      cause,
    });
    this.key = key;
    this.revision = revision;
  }
}

export const TEXT_CODEC: ValueCodec<string> = {
  encode: (value) => utf8Bytes(check("the value (see json() and bytes())", value, STRING)),
  decode(bytes) {
    const text = strictUtf8String(bytes);
    if (text === undefined) throw new TypeError("it is not UTF-8; read it with bytes()");
    return text;
  },
};

export const BYTES_CODEC: ValueCodec<Uint8Array> = {
  // A transaction is encoded at commit, and the caller may reuse its buffer before then.
  encode: (value) => new Uint8Array(check("the value", value, BYTES)),
  decode: (bytes) => new Uint8Array(bytes),
};

export function jsonCodec<V>(schema: Schema<V> | undefined): ValueCodec<V> {
  if (schema !== undefined) check('schema["~standard"].validate', schema?.["~standard"]?.validate, FUNCTION);
  const parse = (text: string): V => (schema ? validate(schema, JSON.parse(text)) : JSON.parse(text));
  return {
    encode(value) {
      const text: string | undefined = JSON.stringify(value);
      if (text === undefined) throw new TypeError(`a value of type ${typeof value} has no JSON form`);
      if (text.includes("{}")) JSON.stringify(value, rejectOpaque);
      // Validates what readers will see: NaN, for example, has become null.
      if (schema !== undefined) parse(text);
      return utf8Bytes(text);
    },
    decode: (bytes) => parse(TEXT_CODEC.decode(bytes)),
  };
}

/** Rejects objects that JSON would store as `{}`, without their contents. */
function rejectOpaque(_key: string, value: unknown): unknown {
  const type = typeName(value);
  if (["Promise", "Map", "Set", "RegExp", "ArrayBuffer"].includes(type))
    throw new TypeError(`a value of type ${type} has no JSON form`);
  return value;
}

function validate<V>(schema: Schema<V>, value: unknown): V {
  const result = schema["~standard"].validate(value);
  if ("then" in result) {
    result.catch(() => {});
    throw new TypeError("the schema must validate synchronously");
  }
  if (result.issues === undefined) return result.value;
  const lines = result.issues.map(({ message, path = [] }) => {
    const names = path.map((part) => String(typeof part === "object" ? part.key : part));
    return names.length === 0 ? message : `${names.join(".")}: ${message}`;
  });
  throw new TypeError(`the value does not match the schema: ${lines.join("; ")}`, { cause: result.issues });
}
