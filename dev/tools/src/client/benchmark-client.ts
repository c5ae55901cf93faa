/**
 * One round of `benchmark.ts` for one library, in a process of its own. Prints its figures as JSON.
 */
import { pathToFileURL } from "node:url";

interface Library {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /** Resolves when every later write will be delivered. */
  watch(prefix: string, fromRevision: number, onPut: (key: string, value: string) => void): Promise<void>;
}

const CONCURRENCY = 128;
const LIVE_WATCHES = 50;
const VALUE = "v".repeat(256);
const [specifier = "", endpoint = "", operations = ""] = process.argv.slice(2);
const count = Number(operations);
const figures: Record<string, number> = {};

async function timed<T>(action: () => Promise<T>) {
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  const result = await action();
  const { user, system } = process.cpuUsage(startCpu);
  return { result, wallMs: performance.now() - startMs, cpuMicros: user + system };
}

/** The first run warms up the client and the server. */
async function measure(name: string, total: number, action: () => Promise<unknown>): Promise<void> {
  await action();
  const { wallMs, cpuMicros } = await timed(action);
  figures[`${name}/s`] = (total / wallMs) * 1000;
  figures[`${name}, client CPU µs each`] = cpuMicros / total;
}

async function repeat(total: number, concurrency: number, action: (index: number) => Promise<unknown>) {
  let next = 0;
  const worker = async () => {
    while (next < total) await action(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}

function etcd3({ Etcd3 }: typeof import("etcd3")): Library {
  const client = new Etcd3({ hosts: endpoint });
  return {
    put: (key, value) => client.put(key).value(value).exec(),
    get: (key) => client.get(key).string(),
    watch: (prefix, fromRevision, onPut) =>
      new Promise((resolve) => {
        const watcher = client.watch().prefix(prefix).startRevision(String(fromRevision)).watcher();
        watcher.on("put", ({ key, value }) => onPut(key.toString(), value.toString()));
        watcher.on("connected", () => resolve());
      }),
  };
}

function ours({ createClient }: typeof import("@etcd-ts/client")): Library {
  const client = createClient({ endpoints: endpoint });
  return {
    put: (key, value) => client.put(key, value),
    get: (key) => client.get(key),
    watch(prefix, fromRevision, onPut) {
      const watcher = client.watch({ prefix, fromRevision: fromRevision || undefined });
      void (async () => {
        for await (const { events } of watcher) for (const { key, value } of events) onPut(key, value!);
      })();
      return watcher.ready;
    },
  };
}

const loaded = await timed(() => import(specifier === "etcd3" ? specifier : pathToFileURL(specifier).href));
figures["import, ms"] = loaded.wallMs;
figures["import, CPU ms"] = loaded.cpuMicros / 1000;
const library = specifier === "etcd3" ? etcd3(loaded.result) : ours(loaded.result);

let onEvent = () => {};
function events(total: number): Promise<void> {
  let remaining = total;
  return new Promise((resolve) => {
    onEvent = () => --remaining === 0 && resolve();
  });
}

await measure("puts", count, () => repeat(count, CONCURRENCY, (i) => library.put(`k/${i}`, VALUE)));
await measure("gets", count, () => repeat(count, CONCURRENCY, (i) => library.get(`k/${i}`)));
await measure("sequential gets", count / 10, () => repeat(count / 10, 1, (i) => library.get(`k/${i}`)));
await measure("replayed watch events", 2 * count, () =>
  Promise.all([events(2 * count), library.watch("k/", 1, () => onEvent())]),
);
await repeat(LIVE_WATCHES, 1, () => library.watch("live/", 0, () => onEvent()));
const writes = Math.ceil(count / 10);
await measure("live watch events", writes * LIVE_WATCHES, () =>
  Promise.all([
    events(writes * LIVE_WATCHES),
    repeat(writes, CONCURRENCY, (i) => library.put(`live/${i}`, VALUE)),
  ]),
);
process.stdout.write(JSON.stringify(figures), () => process.exit());
