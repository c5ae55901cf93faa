/**
 * The configuration file, in YAML or JSON. Its keys are the names of flags, in upper or lower case;
 * some are in nested maps. Unknown keys are ignored and logged. A value of the wrong type is
 * rejected with the message of upstream's decoder, which contains names of its types. Names that
 * flags had in earlier releases are still valid keys here, although 3.7 ignores them.
 */

import { err, ok, type ParseResult } from "@etcd-ts/base";
import { clampToSafe, nearestName } from "@etcd-ts/command-line";
import {
  BECAME_GATE,
  BOOL,
  conflictingNamesError,
  FILE_NUMBER_LIMITS,
  FILE_SETTINGS,
  type FileType,
  type FileValue,
  FLAG_NAMES,
  FLAGS,
  type FlagName,
  flagAndGate,
  initialSettings,
  isFlagName,
  type Kind,
  RENAMED,
  type SettingKey,
  type Settings,
  settingKey,
} from "@etcd-ts/embed";
import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
  visit,
  type YAMLParseError,
} from "yaml";

export interface FileConfig {
  readonly settings: Settings;
  readonly isSet: (name: FlagName) => boolean;
  /** Old names that were used, with their values as text. */
  readonly oldNames: ReadonlyMap<string, string>;
  /** Unknown keys, each with the known key that was probably meant. */
  readonly unknownKeys: ReadonlyMap<string, string | undefined>;
}

/** A mistake with `printed` is written to standard error as it is, and not to the log. */
export type FileResult = ParseResult<FileConfig> | { readonly ok: false; readonly printed: string };

interface Entry {
  readonly key: SettingKey;
  readonly flag: FlagName | undefined;
  readonly kind: Kind<unknown>;
}

/** Entries by their path in the file, in lower case. */
const ENTRIES: ReadonlyMap<string, Entry> = new Map([
  ...FLAG_NAMES.flatMap((name): [string, Entry][] => {
    const { file, kind } = FLAGS[name];
    return file === null ? [] : [[file ?? name, { key: settingKey(name), flag: name, kind }]];
  }),
  ...Object.entries(FILE_SETTINGS).map(([name, { file, kind }]): [string, Entry] => [
    file,
    { key: settingKey(name as keyof typeof FILE_SETTINGS), flag: undefined, kind: kind as Kind<unknown> }, // Key and kind are from that table.
  ]),
]);

/**
 * Old names of flags, which are all top-level keys. Those that became feature gates have no flag.
 */
const OLD_ENTRIES: ReadonlyMap<string, Entry> = new Map([
  ...Object.entries(RENAMED).map(([old, name]): [string, Entry] => [
    old,
    { key: settingKey(name), flag: name, kind: FLAGS[name].kind },
  ]),
  ...Object.keys(BECAME_GATE).map((old): [string, Entry] => [
    old,
    { key: "featureGates", flag: undefined, kind: BOOL },
  ]),
]);

/** Upstream's type for each map in the file. */
const MAPS: Readonly<Record<string, { readonly type: string; readonly name: string }>> = {
  "": { type: "embed.configYAML", name: "configYAML" },
  "client-transport-security": { type: "embed.securityConfig", name: "securityConfig" },
  "peer-transport-security": { type: "embed.securityConfig", name: "securityConfig" },
  "socket-options": { type: "transport.SocketOpts", name: "SocketOpts" },
  "discovery-config": { type: "v3discovery.DiscoveryConfig", name: "DiscoveryConfig" },
  "discovery-config.client": { type: "clientv3.ConfigSpec", name: "ConfigSpec" },
  "discovery-config.client.secure": { type: "clientv3.SecureConfig", name: "SecureConfig" },
  "discovery-config.client.auth": { type: "clientv3.AuthConfig", name: "AuthConfig" },
};

/**
 * These keys belong to another struct than the rest in upstream, and its messages show which
 * one.
 */
const IN_CONFIG_JSON =
  /^(listen-(peer|client|client-http)-urls|initial-advertise-peer-urls|advertise-client-urls|cors|host-whitelist|feature-gates|(client|peer)-transport-security)(\.|$)/;

/** Address lists in the order in which upstream reads them, with its name for each. */
const URL_KEYS: ReadonlyArray<readonly [FlagName, string]> = [
  ["listen-peer-urls", "listen-peer-urls"],
  ["listen-client-urls", "listen-client-urls"],
  ["listen-client-http-urls", "listen-client-http-urls"],
  ["initial-advertise-peer-urls", "initial-advertise-peer-urls"],
  ["advertise-client-urls", "advertise-peer-urls"],
  ["listen-metrics-urls", "listen-metrics-urls"],
  ["cors", "cors"],
];

export function readConfigFile(text: string): FileResult {
  const root = parseYaml(text);
  if (!root.ok) return err(`error converting YAML to JSON: ${root.reason}`);
  const found: Found = { values: new Map(), unknownKeys: new Map() };
  const problem = root.value === null ? undefined : visitMap("", root.value, found);
  if (problem !== undefined)
    return err(`error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${problem}`);
  return settingsFrom(found);
}

interface Found {
  /** By flag, by setting if there is no flag for it, or by old name. */
  readonly values: Map<string, { readonly entry: Entry; readonly value: FileValue }>;
  readonly unknownKeys: Map<string, string | undefined>;
}

/** Collects the values of a map. Returns the first mistake in the order of the keys. */
function visitMap(path: string, node: unknown, found: Found): string | undefined {
  const map = MAPS[path]!;
  if (typeof node !== "object" || node === null || Array.isArray(node)) {
    return `${typeName(node)} into Go ${path === "" ? `value of type ${map.type}` : `struct field ${fieldName(path)} of type ${map.type}`}`;
  }
  let first: string | undefined;
  for (const [key, value] of Object.entries(node).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const inner = path === "" ? key.toLowerCase() : `${path}.${key.toLowerCase()}`;
    const problem =
      value === null
        ? undefined
        : inner in MAPS
          ? visitMap(inner, value, found)
          : visitValue(inner, value, found);
    first ??= problem;
  }
  return first;
}

function visitValue(path: string, value: unknown, found: Found): string | undefined {
  const current = ENTRIES.get(path);
  const entry = current ?? OLD_ENTRIES.get(path);
  if (entry === undefined) {
    found.unknownKeys.set(path, closestKey(path));
    return undefined;
  }
  const problem = typeMismatch(value, entry.kind.fileType);
  if (problem !== undefined)
    return `${problem.value} into Go struct field ${fieldName(path)} of type ${problem.type}`;
  const plain = typeof value === "bigint" ? clampToSafe(value) : (value as FileValue); // Its type has just been checked.
  found.values.set(current === undefined ? path : (entry.flag ?? entry.key), { entry, value: plain });
  return undefined;
}

/** Finds the known key for a flag's name in the wrong map, or for a name with a typing mistake. */
function closestKey(path: string): string | undefined {
  const name = path.slice(path.lastIndexOf(".") + 1);
  if (isFlagName(name) && FLAGS[name].file) return FLAGS[name].file;
  return nearestName(path, [...ENTRIES.keys(), ...Object.keys(MAPS)]);
}

function typeMismatch(
  value: unknown,
  type: FileType,
): { readonly value: string; readonly type: string } | undefined {
  if (type === "[]string") {
    if (!Array.isArray(value)) return { value: typeName(value), type };
    const invalid = value.find((item) => typeof item !== "string");
    return invalid === undefined ? undefined : { value: typeName(invalid), type: "string" };
  }
  if (type === "bool") return typeof value === "boolean" ? undefined : { value: typeName(value), type };
  const limits = FILE_NUMBER_LIMITS[type];
  if (limits === undefined) return typeof value === "string" ? undefined : { value: typeName(value), type };
  if (typeof value !== "number" && typeof value !== "bigint") return { value: typeName(value), type };
  const whole = typeof value === "bigint" || Number.isInteger(value) ? BigInt(value) : undefined;
  const fits = whole !== undefined && whole >= limits[0] && whole <= limits[1];
  return fits ? undefined : { value: `number ${value}`, type };
}

/**
 * For example "configYAML.Config.name" or
 * "securityConfig.configJSON.peer-transport-security.cert-file".
 */
function fieldName(path: string): string {
  const parent = path.includes(".") ? path.slice(0, path.lastIndexOf(".")) : "";
  return `${MAPS[parent]!.name}.${IN_CONFIG_JSON.test(path) ? "configJSON" : "Config"}.${path}`;
}

function settingsFrom({ values: found, unknownKeys }: Found): FileResult {
  const settings = initialSettings();
  const old = [...found.keys()].filter((name) => OLD_ENTRIES.has(name));
  const isSet = (name: FlagName): boolean =>
    found.has(name) || old.some((candidate) => RENAMED[candidate] === name);
  for (const [name, shown] of URL_KEYS) {
    const outcome = assign(settings, found, name);
    if (!outcome.ok) return { ok: false, printed: `unexpected error setting up ${shown}: ${outcome.reason}` };
  }
  for (const name of found.keys()) {
    const outcome = name in BECAME_GATE ? ok(undefined) : assign(settings, found, name);
    if (!outcome.ok) return outcome;
  }
  const problem = settleOldNames(settings, found, old);
  if (problem !== undefined) return err(problem);
  settings.selfSignedCertValidity ||= 1;
  settings.initialClusterState ||= "new";
  const oldNames = new Map(old.map((name) => [name, String(found.get(name)?.value)]));
  return ok({ settings, isSet, oldNames, unknownKeys });
}

/** An old name together with its new name is a mistake. Gates get the values of their old flags. */
function settleOldNames(
  settings: Settings,
  found: Found["values"],
  old: readonly string[],
): string | undefined {
  for (const name of old) {
    const [renamed, gate] = [RENAMED[name], BECAME_GATE[name]];
    if (renamed !== undefined && found.has(renamed)) return conflictingNamesError(name, renamed);
    if (gate === undefined) continue;
    const value = found.get(name)?.value === true;
    const { featureGates } = settings;
    if (featureGates.isSet(gate)) return flagAndGate(name, String(value), gate, featureGates.isOn(gate));
    settings.featureGates = featureGates.with(gate, value);
  }
  return undefined;
}

function assign(settings: Settings, found: Found["values"], name: string): ParseResult<undefined> {
  const given = found.get(name);
  if (
    given === undefined ||
    (given.value === "" && given.entry.kind.fromFile !== undefined && name !== "cors")
  )
    return ok(undefined);
  const { kind, key } = given.entry;
  const value = kind.fromFile === undefined ? ok(given.value) : kind.fromFile(given.value);
  if (!value.ok) return value;
  Object.assign(settings, { [key]: value.value });
  return ok(undefined);
}

function typeName(value: unknown): string {
  if (Array.isArray(value)) return "array";
  if (typeof value === "boolean") return "bool";
  return typeof value === "bigint" ? "number" : typeof value;
}

const DOCUMENT_END = /^(?:---|\.\.\.)\s/m;

/**
 * Parses YAML to plain values. Integers become bigints, and dates stay text, as in JSON. If there
 * are several documents, only the first one counts.
 */
function parseYaml(text: string): ParseResult<unknown> {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
  if (/[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text)) return err("yaml: control characters are not allowed");
  const lines = new LineCounter();
  const [document] = parseAllDocuments(text, {
    version: "1.1",
    uniqueKeys: false,
    intAsBigInt: true,
    logLevel: "silent",
    lineCounter: lines,
    customTags: (tags) =>
      tags.filter((tag) => typeof tag === "string" || tag.tag !== "tag:yaml.org,2002:timestamp"),
  });
  if (document === undefined) return ok(null);
  // The library also reports here what is wrong behind the end of the document.
  const end = document.range[1];
  const own = document.errors.filter(({ pos }) => !DOCUMENT_END.test(text.slice(end, pos[0])));
  const yamlError = syntaxError(own) ?? errorIn(document);
  if (yamlError === undefined) return plainValue(document);
  const { line } = lines.linePos(yamlError.position);
  // In this message upstream counts lines from 0, and leaves out the number of the first line.
  return err(`yaml: ${line > 1 ? `line ${line}: ` : ""}${yamlReason(yamlError)}`);
}

/** The library rejects nested aliases, because they could expand to more than the memory. */
function plainValue(document: Document): ParseResult<unknown> {
  try {
    return ok(document.toJS());
  } catch (error) {
    if (error instanceof ReferenceError) return err("yaml: document contains excessive aliasing");
    throw error;
  }
}

/** The ending of the codes for mistakes in a key. */
const OF_KEY = "_IMPLICIT_KEY";

interface YamlError {
  readonly code: string;
  readonly message: string;
  readonly position: number;
}

/** A text with mistakes of several kinds gets a general message. */
function syntaxError(errors: readonly YAMLParseError[]): YamlError | undefined {
  const [first] = errors;
  if (first === undefined) return undefined;
  const codes = new Set(errors.map(({ code }) => (code.endsWith(OF_KEY) ? OF_KEY : code)));
  const [code = ""] = codes;
  const { message, pos } = first;
  if (codes.size > 1) return { code: "", message: "did not find expected key", position: pos[0] };
  // A line that is indented by mistake continues the previous one, so the mistake is at its end.
  const ends = errors.filter((error) => error.pos[0] === pos[0]).map((error) => error.pos[1] - 1);
  return { code, message, position: code === OF_KEY ? Math.max(...ends) : pos[0] };
}

/**
 * Finds mistakes in a well-formed document: an alias without an anchor, or a key that is not text.
 * Unfilled templates contain such keys.
 */
function errorIn(document: Document, within: Document | Node = document): YamlError | undefined {
  let found: YamlError | undefined;
  const at = (node: Node, message: string): symbol => {
    found = { code: "", message, position: node.range?.[0] ?? 0 };
    return visit.BREAK;
  };
  visit(within, {
    Alias: (_, alias, path) => {
      const target = alias.resolve(document);
      if (target === undefined) return at(alias, `unknown anchor '${alias.source}' referenced`);
      return path.includes(target) ? at(alias, `anchor '${alias.source}' value contains itself`) : undefined;
    },
    Pair: (_, { key, value }) => {
      if (isCollection(key)) {
        found = errorIn(document, key);
        return found === undefined ? at(key, `invalid map key: ${key}`) : visit.BREAK;
      }
      if (!isMergeKey(key) || isMergeable(value, document)) return undefined;
      return at(key, "map merge requires map or sequence of maps as the value");
    },
  });
  return found;
}

/** An unquoted `<<`: the pairs of its value belong to the surrounding map. */
function isMergeKey(key: unknown): key is Scalar<symbol> {
  return isScalar(key) && typeof key.value === "symbol";
}

/** An alias without an anchor is reported as a different mistake. */
function isMergeable(value: unknown, document: Document): boolean {
  const merged = isAlias(value) ? value.resolve(document) : value;
  if (isSeq(merged))
    return merged.items.every((item) => isMap(isAlias(item) ? item.resolve(document) : item));
  return isMap(merged) || merged === undefined;
}

/** Translates the library's code to the closest message of upstream. */
function yamlReason({ code, message }: YamlError): string {
  if (code === "") return message;
  if (code === "BAD_INDENT" && /^Flow map/.test(message)) return "did not find expected ',' or '}'";
  if (code === "BAD_INDENT" && /^Flow seq/.test(message)) return "did not find expected ',' or ']'";
  if (code === "MISSING_CHAR" && /^Implicit/.test(message)) return "could not find expected ':'";
  return YAML_REASONS[code] ?? "did not find expected key";
}

const YAML_REASONS: Readonly<Record<string, string>> = {
  BAD_SCALAR_START: "found character that cannot start any token",
  [OF_KEY]: "mapping values are not allowed in this context",
  MISSING_CHAR: "found unexpected end of stream",
  TAB_AS_INDENT: "found character that cannot start any token",
};
