/**
 * Generates the modules of `src/gen`: one for each `.proto` file, and the tables of all descriptors
 * and services.
 */

import { lowerCamelCase } from "../descriptor.ts";
import { emitClearOneof, emitMessage } from "./emit-message.ts";
import { moduleName, propertyName, typeName } from "./naming.ts";
import type {
  EnumSchema,
  FieldSchema,
  FileSchema,
  MessageSchema,
  MethodSchema,
  ServiceSchema,
} from "./schema.ts";

/** Its body stays encoded until it is applied. The codec is written by hand (`raft-request.ts`). */
const HAND_WRITTEN = "etcdserverpb.InternalRaftRequest";

const WIRE_NAMES = [
  "sizeOfBigVarint",
  "sizeOfBytes",
  "sizeOfLengthAnd",
  "sizeOfPacked",
  "sizeOfString",
  "sizeOfVarint",
  "writeBigVarint",
  "writeBytes",
  "writeLengthBefore",
  "writePacked",
  "writeString",
  "writeVarint",
];

/** All modules by file name. */
export function emitModules(schema: readonly FileSchema[]): Map<string, string> {
  const modules = new Map<string, string>();
  for (const file of schema) modules.set(`${moduleName(file.file)}.ts`, emitFile(file, schema));
  modules.set("descriptors.ts", emitDescriptors(schema));
  modules.set("codecs.ts", emitCodecs(schema));
  modules.set("services.ts", emitServices(schema));
  modules.set("raft-request-bodies.ts", emitRaftRequestBodies(schema));
  modules.set("index.ts", emitIndex(modules));
  return modules;
}

function header(source: string): string {
  return `/** Generated from ${source} by \`npm run generate -w @etcd-ts/proto\`: change that, not this. */\n`;
}

function emitFile(file: FileSchema, schema: readonly FileSchema[]): string {
  const messages = file.types.filter((type) => type.kind === "message" && type.fullName !== HAND_WRITTEN);
  const body = [
    ...file.types.filter((type) => type.kind === "enum").map(emitEnum),
    ...messages.flatMap((message) => [
      emitMessage(message as MessageSchema),
      emitClearOneof(message as MessageSchema),
    ]),
  ].filter((part) => part !== "");
  const code = body.join("\n");
  return [header(`proto/${file.file}`), imports(file, code, schema), code].join("\n");
}

function imports(file: FileSchema, code: string, schema: readonly FileSchema[]): string {
  const uses = (name: string) => new RegExp(`\\b${name}\\b`).test(code);
  const base = ["allocateBytes", "assert", "EMPTY_BYTES"].filter(uses);
  const reading = ["openReader", "type Reader", "setCase"].filter((name) => uses(name.replace("type ", "")));
  const writing = WIRE_NAMES.filter(uses);
  const lines = [
    `import { ${base.join(", ")} } from "@etcd-ts/base";`,
    'import { type Codec, defineCodec } from "../codec.ts";',
    `import { ${reading.join(", ")} } from "../wire/reader.ts";`,
    writing.length > 0 ? `import { ${writing.join(", ")} } from "../wire/writer.ts";` : "",
    ...schema.filter((other) => other !== file).map((other) => foreignImport(other, uses)),
  ];
  return `${lines.filter((line) => line !== "").join("\n")}\n`;
}

function foreignImport(other: FileSchema, uses: (name: string) => boolean): string {
  const names = other.types.flatMap((type) =>
    type.kind === "enum"
      ? [`type ${type.name}`]
      : [`type ${type.name}`, ...["create", "read", "sizeOf", "write"].map((verb) => `${verb}${type.name}`)],
  );
  // A type can have the same name as one that this file declares, so only the use of a function
  // shows a real import.
  const used = names.filter((name) => !name.startsWith("type ") && uses(name));
  const types = used
    .filter((name) => name.startsWith("create"))
    .map((name) => `type ${name.slice("create".length)}`);
  return used.length === 0
    ? ""
    : `import { ${[...types, ...used].join(", ")} } from "./${moduleName(other.file)}.ts";`;
}

function emitEnum(type: EnumSchema | MessageSchema): string {
  if (type.kind !== "enum") return "";
  const values = type.values.map(({ name, number }) => `  ${name}: ${number},`).join("\n");
  return `/** Open: other numbers survive decoding and encoding. */
export type ${type.name} = number;

export const ${type.name} = {
${values}
} as const;
`;
}

// ---- tables -------------------------------------------------------------------------------------

/**
 * The full names of the types that a call can contain. They have tables of their own, so that a
 * bundler can leave the others out of a client.
 */
function apiTypeNames(schema: readonly FileSchema[]): Set<string> {
  const types = schema.flatMap((file) => file.types);
  const methods = schema.flatMap((file) => file.services).flatMap((service) => service.methods);
  const names = new Set(methods.flatMap((method) => [method.request, method.response]));
  for (const name of names) {
    const type = types.find(({ fullName }) => fullName === name);
    if (type?.kind !== "message") continue;
    for (const field of type.fields) if (field.typeFullName) names.add(field.typeFullName);
  }
  return names;
}

function emitDescriptors(schema: readonly FileSchema[]): string {
  const types = schema.flatMap((file) => file.types);
  const api = apiTypeNames(schema);
  const messages = (isApi: boolean) =>
    types
      .filter((type) => type.kind === "message" && api.has(type.fullName) === isApi)
      .map((type) => `  ${messageDescriptor(type as MessageSchema)},`);
  const enums = types
    .filter((type) => type.kind === "enum")
    .map((type) => `  ${enumDescriptor(type as EnumSchema)},`);
  return `${header("proto/*.proto")}
import { byTypeName, type EnumDescriptor, field, type MessageDescriptor } from "../descriptor.ts";

const apiMessages: readonly MessageDescriptor[] = [
${messages(true).join("\n")}
];

const otherMessages: readonly MessageDescriptor[] = [
${messages(false).join("\n")}
];

const enums: readonly EnumDescriptor[] = [
${enums.join("\n")}
];

/** The messages that a call can contain, by full name. */
export const apiMessageDescriptors = byTypeName(apiMessages);

/** By full name. */
export const messageDescriptors = /* @__PURE__ */ byTypeName(apiMessages, otherMessages);

/** By full name. */
export const enumDescriptors = byTypeName(enums);
`;
}

function emitCodecs(schema: readonly FileSchema[]): string {
  const messages = schema.flatMap((file) => file.types).filter((type) => type.kind === "message");
  const names = messages.map((type) => type.fullName).filter((name) => name !== HAND_WRITTEN);
  const api = apiTypeNames(schema);
  const codecs = (isApi: boolean) =>
    names.filter((name) => api.has(name) === isApi).map((name) => `${typeName(name)}Codec`);
  return `${header("proto/*.proto")}
import type { Codec } from "../codec.ts";
import { byTypeName } from "../descriptor.ts";
${codecImports(names, schema, false)}

const apiCodecs = [${codecs(true).join(", ")}] as readonly Codec<unknown>[];

const otherCodecs = [${codecs(false).join(", ")}] as readonly Codec<unknown>[];

/** The codecs of the messages that a call can contain, by full name. */
export const apiMessageCodecs = byTypeName(apiCodecs);

/** By full name: how generic code reads a field that holds a message in its encoded form. */
export const messageCodecs = /* @__PURE__ */ byTypeName(apiCodecs, otherCodecs);
`;
}

function messageDescriptor(message: MessageSchema): string {
  const fields = message.fields.map((field) => `\n      ${fieldDescriptor(field)},`).join("");
  const oneof =
    message.oneof && `oneof: { form: "${message.oneof.form}", property: "${message.oneof.property}" }`;
  const parts = [
    `typeName: "${message.fullName}"`,
    `fields: [${fields}${fields === "" ? "" : "\n    "}]`,
    oneof,
    since(message.since),
  ];
  return `{ ${parts.filter(Boolean).join(", ")} }`;
}

function fieldDescriptor(field: FieldSchema): string {
  const parts = [
    field.jsonName !== lowerCamelCase(field.name) && `jsonName: "${field.jsonName}"`,
    field.property !== lowerCamelCase(field.name) && `property: "${field.property}"`,
    field.typeFullName && `typeName: "${field.typeFullName}"`,
    field.repeated && "repeated: true",
    field.oneof && `oneof: "${field.oneof}"`,
    field.big && "big: true",
    field.encoded && "encoded: true",
    field.nullable && "nullable: true",
    since(field.since),
  ].filter(Boolean);
  const rest = parts.length === 0 ? "" : `, { ${parts.join(", ")} }`;
  return `/* @__PURE__ */ field("${field.name}", ${field.number}, "${field.type}"${rest})`;
}

function enumDescriptor(type: EnumSchema): string {
  const values = type.values.map((value) => {
    const parts = [`name: "${value.name}", number: ${value.number}`, since(value.since)];
    return `\n      { ${parts.filter(Boolean).join(", ")} },`;
  });
  return `{ ${[`typeName: "${type.fullName}"`, `values: [${values.join("")}\n    ]`, since(type.since)].filter(Boolean).join(", ")} }`;
}

function since(version: string | undefined): string | undefined {
  return version && `since: "${version}"`;
}

function emitServices(schema: readonly FileSchema[]): string {
  const services = schema.flatMap((file) => file.services);
  const codecs = new Set(services.flatMap((s) => s.methods.flatMap((m) => [m.request, m.response])));
  const names = (isExtension: boolean) =>
    services
      .filter(({ fullName }) => fullName.startsWith("etcdtspb.") === isExtension)
      .map(({ name }) => `${name}Service`)
      .join(", ");
  const tables = services.map((service) => emitService(service)).join("\n");
  return `${header("proto/*.proto")}
import type { Method, Service } from "../service.ts";
${codecImports([...codecs], schema, true)}

${tables}
/** The services that upstream has. */
export const services = [${names(false)}] as const satisfies readonly Service[];

/** With this server's extensions. */
export const allServices: readonly Service[] = [...services, ${names(true)}];
`;
}

function emitService(service: ServiceSchema): string {
  const methods = service.methods.map(
    (method) => `    ${propertyName(method.name)}: ${emitMethod(method, service)},`,
  );
  return `export const ${service.name}Service = {
  name: "${service.fullName}",
  methods: {
${methods.join("\n")}
  },
} as const satisfies Service;
`;
}

function emitMethod(method: MethodSchema, service: ServiceSchema): string {
  const request = typeName(method.request);
  const response = typeName(method.response);
  return `{
      name: "${method.name}",
      path: "/${service.fullName}/${method.name}",
      kind: "${method.kind}",
      request: ${request}Codec,
      response: ${response}Codec,
      gatewayPaths: [${method.gatewayPaths.map((path) => JSON.stringify(path)).join(", ")}],
    } satisfies Method<${request}, ${response}>`;
}

function emitRaftRequestBodies(schema: readonly FileSchema[]): string {
  const request = schema
    .flatMap((file) => file.types)
    .find((type) => type.fullName === HAND_WRITTEN) as MessageSchema;
  const bodies = request.fields.filter((field) => field.type === "message" && field.name !== "header");
  const codecs = bodies.map((field) => field.typeFullName as string);
  return `${header("proto/raft_internal.proto")}
import type { Codec } from "../codec.ts";
${codecImports(codecs, schema, true)}

/** The fields of InternalRaftRequest with a body. Permanent: their numbers are in every log. */
export const RaftRequestField = {
${bodies.map((field) => `  ${field.property}: ${field.number},`).join("\n")}
} as const;

/** The type of the body in each field. */
export interface RaftBodies {
${bodies.map((field) => `  ${field.number}: ${typeName(field.typeFullName as string)};`).join("\n")}
}

export type RaftField = keyof RaftBodies;

/** A replicated request: a union that is discriminated by its field. */
export type RaftCommand<Field extends RaftField = RaftField> = {
  [F in Field]: { readonly field: F; readonly request: RaftBodies[F] };
}[Field];

/** How the body in a field is read. */
export const raftRequestBodyCodecs: ReadonlyMap<number, Codec<unknown>> = new Map<number, Codec<unknown>>([
${bodies.map((field) => `  [${field.number}, ${typeName(field.typeFullName as string)}Codec as Codec<unknown>],`).join("\n")}
]);
`;
}

function codecImports(
  fullNames: readonly string[],
  schema: readonly FileSchema[],
  withTypes: boolean,
): string {
  return schema
    .map((file) => {
      const types = file.types.filter((type) => fullNames.includes(type.fullName));
      const names = types.flatMap((type) =>
        withTypes ? [`type ${type.name}`, `${type.name}Codec`] : [`${type.name}Codec`],
      );
      return names.length === 0 ? "" : `import { ${names.join(", ")} } from "./${moduleName(file.file)}.ts";`;
    })
    .filter((line) => line !== "")
    .join("\n");
}

function emitIndex(modules: ReadonlyMap<string, string>): string {
  const lines = [...modules.keys()].sort().map((file) => `export * from "./${file}";`);
  return `${header("proto/*.proto")}\n${lines.join("\n")}\n`;
}
