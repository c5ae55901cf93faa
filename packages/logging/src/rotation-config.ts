/** Parses `--log-rotation-config-json` like upstream, with its messages for errors. */
import { err, ok, type ParseResult } from "@etcd-ts/base";

export interface RotationConfig {
  /** Size in megabytes at which a file is rotated. 0: 100. */
  readonly maxsize: number;
  /** How many days old files are kept. 0: for ever. */
  readonly maxage: number;
  /** How many old files are kept. 0: all. */
  readonly maxbackups: number;
  /** Whether the names of old files contain the local time. */
  readonly localtime: boolean;
  /** Whether old files are compressed. */
  readonly compress: boolean;
}

const INITIAL: RotationConfig = { maxsize: 0, maxage: 0, maxbackups: 0, localtime: false, compress: false };

export function parseRotationConfig(text: string): ParseResult<RotationConfig> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return err(`improperly formatted log rotation config: ${syntaxReason(text)}`);
  }
  if (json === null) return ok(INITIAL);
  if (typeof json !== "object" || Array.isArray(json)) {
    return err(`${INVALID} ${typeName(json)} into Go value of type embed.logRotationConfig`);
  }
  const config: Record<string, unknown> = { ...INITIAL };
  for (const [key, value] of Object.entries(json)) {
    const name = Object.keys(INITIAL).find((known) => known === key.toLowerCase());
    if (name === undefined || value === null) continue;
    const wanted = typeof config[name];
    if (typeof value !== wanted || (wanted === "number" && !Number.isInteger(value)))
      return err(fieldReason(name, value, wanted));
    config[name] = value;
  }
  return ok(config as unknown as RotationConfig); // It has the fields of INITIAL, each with its type.
}

const INVALID = "invalid log rotation config: json: cannot unmarshal";

function fieldReason(name: string, value: unknown, wanted: string): string {
  const shown = typeof value === "number" && wanted === "number" ? `number ${value}` : typeName(value);
  const field = `logRotationConfig.Logger.${name}`;
  return `${INVALID} ${shown} into Go struct field ${field} of type ${wanted === "number" ? "int" : "bool"}`;
}

function typeName(value: unknown): string {
  if (Array.isArray(value)) return "array";
  return typeof value === "boolean" ? "bool" : typeof value;
}

function syntaxReason(text: string): string {
  if (isPrefixOfJson(text)) return "unexpected end of JSON input";
  const unexpected = text.trim()[0];
  return `invalid character ${JSON.stringify(unexpected).replaceAll('"', "'")} looking for beginning of value`;
}

/** Whether the text is incomplete but otherwise valid. */
function isPrefixOfJson(text: string): boolean {
  return text.trim() === "" || /^\s*[{["]/.test(text);
}
