/**
 * A program that acquires a lock with the library again and again, for `lock-contention.test.ts`.
 * A message makes it close its client and connect anew. A signal makes it close and exit.
 */
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@etcd-ts/base";
import { connect, type Lock } from "@etcd-ts/client";
import { type Entry, type Fault, type Kind, TTL_SECONDS } from "./lock-history.ts";

export type PlantedBug = "early release" | "creation revision as token";

export interface ContenderOptions {
  readonly name: string;
  readonly kind: Kind;
  readonly url: string;
  /** The file of the history. The work of an ID ends when the file `HISTORY.ID` exists. */
  readonly history: string;
  readonly seed: number;
  readonly bug: PlantedBug | undefined;
}

const { name, kind, url, history, seed, bug }: ContenderOptions = JSON.parse(process.argv[2]!);
const random = new SeededRandom(seed);
const record = (entry: Entry) => appendFileSync(history, `${JSON.stringify(entry)}\n`);
let attempts = 0;
let isExiting = false;
let close = (_aborts: boolean) => {};

process.on("disconnect", () => process.exit());
process.on("message", (fault: Fault) => close(fault === "abort and close"));
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
  process.on(signal, () => {
    isExiting = true;
    close(true);
  });
while (!isExiting) await contendUntilClosed();
process.exit();

async function contendUntilClosed(): Promise<void> {
  const etcd = await connect({ endpoints: url, timeoutMs: 120_000 });
  const shutdown = new AbortController();
  const options = { ttlSeconds: TTL_SECONDS, signal: shutdown.signal };
  let closing: Promise<void> | undefined;
  close = (aborts) => {
    if (aborts) shutdown.abort();
    closing = etcd.close();
  };
  while (closing === undefined && !isExiting) {
    const id = `${name}.${attempts++}`;
    record({ type: "request", id, process: name, kind });
    const held =
      kind === "withLock"
        ? etcd.withLock("contended", (lock) => work(id, lock), options)
        : etcd.lock("contended", options).then((lock) => work(id, lock).finally(() => lock.release()));
    // Faults and the work itself cause rejections. The history shows whether they did harm.
    await held.catch(() => sleep(10));
  }
  await closing;
}

async function work(id: string, lock: Lock): Promise<void> {
  const token = bug === "creation revision as token" ? await ownerCreateRevision() : lock.fencingToken;
  record({ type: "enter", id, token });
  if (bug === "early release") await lock.release();
  for (let isLast = false; !isLast; await sleep(20)) {
    isLast = existsSync(`${history}.${id}`);
    record({ type: lock.signal.aborted ? "stopping" : "working", id });
  }
  if (random.below(3) === 0) throw new Error("the work failed");
}

async function ownerCreateRevision(): Promise<number> {
  const range = { key: btoa("contended/"), range_end: btoa("contended0") };
  const body = JSON.stringify({ ...range, sort_target: "CREATE", sort_order: "ASCEND" });
  const response = await fetch(`${url}/v3/kv/range`, { method: "POST", body });
  const { kvs } = (await response.json()) as { kvs: { create_revision: string }[] };
  return Number(kvs[0]!.create_revision);
}
