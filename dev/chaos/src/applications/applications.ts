/**
 * The applications of a chaos run, written as the client's README advises. They run until the
 * process ends. An error that the README does not tell them to expect is a violation.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import {
  connect,
  type Etcd,
  type Leadership,
  LeaseLostError,
  type Lock,
  RequestError,
  WatchGapError,
} from "@etcd-ts/client";
import {
  type ApplicationHistory,
  type CriticalSection,
  FEED_PREFIX,
  FENCED_PREFIX,
  type FeedWatch,
} from "./history.ts";
import type { Observer } from "./observer.ts";
import type { OptionsFactory } from "./paths.ts";

/** What the client promises, and a second for a late timer. */
export const MIRROR_AGE_MS_MAX = 16_000;
/** Outlasts the pause of a deposed leader, and leaves time to take over within the bound. */
const TTL = { ttlSeconds: 12 };
const WRITE = { timeoutMs: 2000 };
const TERM_MS = 60_000;
const WORK_INTERVAL_MS = 2000;

interface Client {
  readonly etcd: Etcd;
  readonly path: string;
  readonly name: string;
}

type Held = Lock | Leadership<string>;

export class Applications {
  private readonly heldLocks = new Set<Held>();

  constructor(
    private readonly history: ApplicationHistory,
    private readonly observer: Observer,
    private readonly onViolation: (description: string) => void,
  ) {}

  /**
   * Starts `count` instances of each application. There are three kinds of
   * clients, so that the failed requests of one do not lead the others away from a sick member.
   */
  async start(path: string, count: number, optionsOf: OptionsFactory): Promise<void> {
    const connectAll = async (kind: string) => {
      const clients: Client[] = [];
      for (let i = 0; i < count; i++)
        clients.push({ etcd: await connect(await optionsOf(i)), path, name: `${path}/${kind}${i + 1}` });
      return clients;
    };
    const onLock = this.history.track(path, "lock", path);
    for (const client of await connectAll("worker")) {
      this.spawn(client, this.write(client));
      this.spawn(client, this.takeTurns(client, onLock));
    }
    for (const client of await connectAll("cache")) {
      this.spawn(client, this.watch(client));
      this.spawn(client, this.cache(client));
    }
    const services = await connectAll("service");
    for (const [i, client] of services.entries()) {
      this.spawn(client, this.register(client));
      // Each client wins one election at first, so a fault of any member hits a leader.
      const election = `${path}/election${i + 1}`;
      const onWork = this.history.track(path, "election", election);
      const rival = services[(i + 1) % services.length]!;
      this.spawn(client, this.lead(client, election, onWork));
      this.spawn(
        rival,
        sleep(1500).then(() => this.lead(rival, election, onWork)),
      );
    }
  }

  private spawn({ name }: Client, application: Promise<unknown>): void {
    application.catch((error) => this.onViolation(`an application of ${name} failed: ${inspect(error)}`));
  }

  private async write({ etcd, path, name }: Client): Promise<never> {
    const onWrite = this.history.track(path, "write", name);
    for (;;) {
      const result = await etcd.put(`data/${name}`, "", WRITE).catch(tolerate);
      if (result) onWrite();
      await sleep(result ? WORK_INTERVAL_MS : 200);
    }
  }

  private async takeTurns(client: Client, onWork: () => void): Promise<never> {
    const name = `${client.path}/lock`;
    const body = async (lock: Lock) => {
      this.recordCriticalSection(client, name, lock);
      await sleep(WORK_INTERVAL_MS);
      if (await writeFenced(client, name, lock)) onWork();
    };
    for (;;) {
      await client.etcd.withLock(`locks/${name}`, body, TTL).catch(tolerate);
      await sleep(200);
    }
  }

  private lead(client: Client, name: string, onWork: () => void): Promise<unknown> {
    const body = async (leadership: Held) => {
      this.recordCriticalSection(client, name, leadership);
      for (
        const endMs = performance.now() + TERM_MS;
        performance.now() < endMs;
        await sleep(WORK_INTERVAL_MS)
      ) {
        // Like a process that was paused, it writes once more after a loss.
        const wasLost = leadership.signal.aborted;
        if (await writeFenced(client, name, leadership)) onWork();
        if (wasLost) return;
      }
    };
    return client.etcd.election(`elections/${name}`).run(client.name, body, TTL);
  }

  private recordCriticalSection({ name: holder }: Client, name: string, lock: Held): void {
    // Reading a signal aborts it if its timer is overdue, as its holder would find.
    for (const other of this.heldLocks) if (other.signal.aborted) this.heldLocks.delete(other);
    const { signal, fencingToken } = lock;
    if (signal.aborted) return;
    const section: CriticalSection = {
      name,
      holder,
      fencingToken,
      fromMs: performance.now(),
      toMs: Number.POSITIVE_INFINITY,
    };
    signal.addEventListener("abort", () => {
      section.toMs = performance.now();
      section.isLost = signal.reason instanceof LeaseLostError;
    });
    this.heldLocks.add(lock);
    this.history.sections.push(section);
  }

  private async register({ etcd, path, name }: Client): Promise<never> {
    const { signal } = await etcd.register(this.observer.expectRegistration(path, name), name, TTL);
    await once(signal, "abort");
    throw signal.reason;
  }

  private async watch({ etcd, path, name }: Client): Promise<never> {
    const onEvent = this.history.track(path, "watch", name);
    for (let fromRevision = 1; ; ) {
      const watch: FeedWatch = { client: name, fromRevision, events: [] };
      this.history.watches.push(watch);
      try {
        for await (const { revision, events } of etcd.watch({ prefix: FEED_PREFIX, fromRevision })) {
          for (const { key, value } of events) {
            watch.events.push({ revision, key, value });
            if (value !== undefined) onEvent(Number(value));
          }
        }
        throw new Error("the watch ended");
      } catch (error) {
        if (!(error instanceof WatchGapError && error.reason === "compacted")) throw error;
        watch.compactedTo = error.revision;
        fromRevision = error.revision + 1;
      }
    }
  }

  private async cache({ etcd, path, name }: Client): Promise<never> {
    const onFresh = this.history.track(path, "mirror", name);
    const mirror = await etcd.cache({ prefix: FEED_PREFIX });
    for (;;) {
      mirror.signal.throwIfAborted();
      const { revision, isStale } = mirror;
      const values = Object.fromEntries([...mirror].map(({ key, value }) => [key, value]));
      this.history.mirrorSamples.push({ client: name, atMs: performance.now(), revision, isStale, values });
      if (!isStale) onFresh(Math.max(0, ...Object.values(values).map(Number)));
      await sleep(500);
    }
  }
}

/** Returns true if the write is known to have been applied. */
function writeFenced({ etcd }: Client, name: string, guard: Held): Promise<boolean> {
  const write = etcd.put(FENCED_PREFIX + name, String(guard.fencingToken), { ...WRITE, guard });
  return write.then(() => true, tolerate);
}

function tolerate(error: unknown): false {
  if (error instanceof RequestError || error instanceof LeaseLostError) return false;
  throw error;
}
