/** `benchmark mvcc put`: writes to the key-value store and its database, without raft or gRPC. */

import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { join } from "node:path";
import { command } from "@etcd-ts/command-line";
import { MvccStore } from "@etcd-ts/mvcc";
import { createPutRequest, createTxnRequest, type PutRequest } from "@etcd-ts/proto";
import { CommitThread, PagedBackend } from "@etcd-ts/storage";
import { Report } from "./report.ts";
import { type Flags, subcommand } from "./run.ts";

const FLAGS = {
  "batch-interval": ["uint", 100, "milliseconds between commits"],
  "batch-limit": ["uint", 10_000, "operations that force a commit"],
  total: ["uint", 100, "number of requests"],
  "key-size": ["uint", 64, "key size in bytes"],
  "value-size": ["uint", 64, "value size in bytes"],
  txn: ["bool", false, "put in transactions"],
  "txn-ops": ["uint", 1, "puts per transaction"],
  cpuprofile: ["string", "", "file for a CPU profile in V8's format"],
  memprofile: ["string", "", "file for a sampled heap profile in V8's format"],
} as const;

const CACHE_BYTES = 64 * 1024 * 1024;
const NO_LEASES = { exists: () => false, attach() {}, detach() {} };

export const MVCC_COMMAND = command({
  name: "mvcc",
  text: "Measures the storage engine",
  commands: [subcommand("put", "Measures puts into a temporary database", FLAGS, profile)],
});

async function profile(flags: Flags<typeof FLAGS>): Promise<string> {
  const { cpuprofile, memprofile } = flags;
  const session = new Session();
  session.connect();
  if (cpuprofile) await session.post("Profiler.enable").then(() => session.post("Profiler.start"));
  if (memprofile) await session.post("HeapProfiler.startSampling");
  // In the working directory, so that the user chooses the disk.
  const directory = mkdtempSync("mvcc-bench-");
  const text = await fill(join(directory, "db"), flags).finally(() => rmSync(directory, { recursive: true }));
  if (cpuprofile) writeFileSync(cpuprofile, JSON.stringify((await session.post("Profiler.stop")).profile));
  if (memprofile)
    writeFileSync(memprofile, JSON.stringify((await session.post("HeapProfiler.stopSampling")).profile));
  session.disconnect();
  return text;
}

/** A request that completes a batch waits for its commit. Latencies are per key. */
async function fill(path: string, flags: Flags<typeof FLAGS>): Promise<string> {
  let commit: { resolve(): void; reject(error: Error): void } | undefined;
  const thread: CommitThread = await CommitThread.open(
    { path, sync: true },
    {
      onCommitted(result) {
        backend.onCommitted(result);
        commit?.resolve();
      },
      onMoved: (result) => backend.onMoved(result),
      onFailure: (error) => commit?.reject(error),
    },
  );
  const backend = new PagedBackend(thread.opened, { cacheBytesMax: CACHE_BYTES });
  const store = new MvccStore(backend, { clusterId: 0n, memberId: 0n, leases: NO_LEASES });
  try {
    const randomPut = () =>
      createPutRequest({ key: randomBytes(flags["key-size"]), value: randomBytes(flags["value-size"]) });
    const length = flags.txn ? flags["txn-ops"] : 1;
    const requests = Array.from({ length: flags.total }, () => Array.from({ length }, randomPut));
    const report = new Report("put", flags);
    let committedMs = performance.now();
    for (const [index, puts] of requests.entries()) {
      const startMs = performance.now();
      backend.beginEntry();
      write(store, puts, flags.txn);
      backend.endEntry(index + 1, 1);
      if (
        backend.pendingOperations >= flags["batch-limit"] ||
        startMs - committedMs >= flags["batch-interval"]
      ) {
        await new Promise<void>((resolve, reject) => {
          commit = { resolve, reject };
          thread.commit(backend.takeBatch(true)!);
        });
        store.reclaim();
        committedMs = performance.now();
      }
      report.add(startMs, startMs + (performance.now() - startMs) / length);
    }
    return report.finish();
  } finally {
    await thread.close();
  }
}

function write(store: MvccStore, puts: readonly PutRequest[], asTxn: boolean): void {
  if (!asTxn) return void store.putOne(puts[0]!.key, puts[0]!.value, 0n);
  const task = store.txn(createTxnRequest({ success: puts.map((value) => ({ case: "requestPut", value })) }));
  while (task.run(Number.MAX_SAFE_INTEGER) !== "done") store.reclaim();
}
