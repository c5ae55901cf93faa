/** A snapshot or a backup as the source of an undo. `etcdutl undo-source` reads the files. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { asBuffer } from "@etcd-ts/base";
import { RequestError } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import {
  type Cluster,
  EVERYTHING,
  mustAgree,
  type Range,
  readKeys,
  type Source,
  type SourceLine,
  type SourceRequest,
} from "@etcd-ts/ops/undo";
import { decodeKeyValue, type KeyValue } from "@etcd-ts/proto";
import { etcdutlPath } from "./moved-to-etcdutl.ts";

const SAMPLES_MAX = { keys: 1000, bytes: 16 * 1024 * 1024 };
const base64 = (bytes: Uint8Array) => asBuffer(bytes).toString("base64");
const bytesOf = (text: string) => Buffer.from(text, "base64");

/** Throws if the source is evidently from another history. `signal` ends the program. */
export async function openSource(
  cluster: Cluster,
  range: Range,
  location: Omit<SourceRequest, "key" | "rangeEnd" | "clusterId" | "samples">,
  signal: AbortSignal,
): Promise<Source & { readonly revision: number }> {
  const samples = await sample(cluster, EVERYTHING).catch((error) => {
    if (error instanceof RequestError && error.reason === "permissionDenied") return sample(cluster, range);
    throw error;
  });
  const { header: own } = await cluster.raw.kv.range({ key: range.key, countOnly: true }, cluster.options);
  const clusterId = own!.clusterId.toString(16);
  const request = { ...location, clusterId, key: base64(range.key), rangeEnd: base64(range.rangeEnd) };
  const lines = run({ ...request, samples: samples.map(({ key }) => base64(key)) }, signal);
  const next = async () => (await lines.next()).value;
  const header = await next();
  if (header?.type !== "header") throw new Error("etcdutl sent no header");
  const confirmations = samples.filter((live, i) => {
    const old = header.samples[i];
    return mustAgree(header.revision, old ? decodeKeyValue(bytesOf(old)) : undefined, live);
  });
  // Member IDs alone prove little: a restore changes them, and a rebuilt cluster repeats them.
  if (confirmations.length === 0 && !header.isAncestor) {
    const { members } = await cluster.raw.cluster.memberList({}, cluster.options);
    if (!members.some(({ id }) => header.memberIds.includes(id.toString(16))))
      throw new Error(
        "the source is not from this cluster's history: no member and no sampled key is in both",
      );
  }
  let line = await next();
  return {
    revision: header.revision,
    lastRevision: header.lastRevision,
    async readEvents(onEvent) {
      for (; line?.type === "event"; line = await next())
        onEvent(bytesOf(line.key), line.revision, line.isDelete);
    },
    async *readKeys() {
      for (; line?.type === "key"; line = await next()) yield decodeKeyValue(bytesOf(line.keyValue));
    },
  };
}

async function sample(cluster: Cluster, range: Range): Promise<KeyValue[]> {
  const samples: KeyValue[] = [];
  let bytes = 0;
  for await (const each of readKeys(cluster, range, 0)) {
    bytes += each.key.length + each.value.length;
    samples.push(each);
    if (samples.length === SAMPLES_MAX.keys || bytes > SAMPLES_MAX.bytes) break;
  }
  return samples;
}

/**
 * Runs `etcdutl undo-source`, and throws unless it succeeds: keys missing from truncated output
 * would look as if they had never existed.
 */
async function* run(request: SourceRequest, signal: AbortSignal): AsyncGenerator<SourceLine, undefined> {
  const child = spawn(etcdutlPath(), ["undo-source"], { stdio: ["pipe", "pipe", "inherit"], signal });
  const ended = once(child, "close").catch((error) => [error.message]);
  child.stdin.on("error", () => {}).end(JSON.stringify(request));
  for await (const line of createInterface({ input: child.stdout })) yield JSON.parse(line);
  const [code, killedBy] = await ended;
  if (code !== 0)
    throw new CommandError(EXIT_ERROR, code === EXIT_ERROR ? "" : `etcdutl failed: ${code ?? killedBy}`);
}
