/** Wire messages, their codecs and services, and the table of errors. */

export { Code, type CodeName, codeName } from "@etcd-ts/base";
export * from "./client-request.ts";
export * from "./codec.ts";
export type * from "./descriptor.ts";
export * from "./errors/error-table.ts";
export * from "./errors/etcd-error.ts";
export * from "./gen/index.ts";
export * from "./nested-txns.ts";
export { DEFAULT_PREFIXES, PrefixTable } from "./prefix-table.ts";
export * from "./raft-request.ts";
export * from "./raftpb/index.ts";
export * from "./service.ts";
export { losslessBytes, losslessString } from "./wire/lossless-string.ts";
export * from "./wire/proto-error.ts";
export { eachField, NESTING_DEPTH_MAX, Reader } from "./wire/reader.ts";
export * from "./wire/replicated.ts";
export * from "./wire/wire-fields.ts";
export * from "./wire/words.ts";
export * from "./wire/writer.ts";
