/**
 * `/debug/vars`: information about the process as JSON, such as its command line, limits, memory,
 * and raft's state.
 */

import { getHeapStatistics } from "node:v8";
import { redactArguments } from "@etcd-ts/base";
import type { Handler } from "@etcd-ts/http";
import { fileDescriptorLimit, processMemory } from "@etcd-ts/http";
import type { RaftStatus } from "@etcd-ts/server";

const TYPE: readonly [string, string] = ["Content-Type", "application/json; charset=utf-8"];

export function debugVarsEndpoint(raftStatus: () => RaftStatus): Handler {
  return (exchange) => {
    const variables = {
      cmdline: redactArguments(process.argv.slice(1)),
      file_descriptor_limit: fileDescriptorLimit(),
      memstats: memoryStatistics(),
      "raft.status": raftStatusJson(raftStatus()),
    };
    const lines = Object.entries(variables).map(([name, value]) => `"${name}": ${JSON.stringify(value)}`);
    exchange.begin(200, [TYPE]);
    exchange.write(`{\n${lines.join(",\n")}\n}\n`);
    exchange.end();
  };
}

/** Uses upstream's names, as far as Node has similar values. */
function memoryStatistics(): Readonly<Record<string, number>> {
  const heap = getHeapStatistics();
  const { rss, external, arrayBuffers } = processMemory();
  return {
    Alloc: heap.used_heap_size,
    Sys: rss,
    HeapAlloc: heap.used_heap_size,
    HeapSys: heap.total_heap_size,
    HeapInuse: heap.total_physical_size,
    HeapIdle: heap.total_heap_size - heap.used_heap_size,
    OtherSys: external,
    BuffHashSys: arrayBuffers,
  };
}

function raftStatusJson(status: RaftStatus): unknown {
  const { id, softState, hardState, applied, leadTransferee } = status;
  const progress = status.progress.map((it) => [
    it.id.toString(16),
    { match: it.match, next: it.next, state: it.state },
  ]);
  return {
    id: id.toString(16),
    term: hardState.term,
    vote: hardState.vote.toString(16),
    commit: hardState.commit,
    lead: softState.lead.toString(16),
    raftState: softState.state,
    applied,
    progress: Object.fromEntries(progress),
    leadtransferee: leadTransferee.toString(16),
  };
}
