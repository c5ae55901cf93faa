/**
 * Real processes contend for one lock while they are closed, signalled, paused and cut off.
 * `lock-history.ts` has the rules. A run lasts until each kind of holder has had its faults.
 * `CLIENT_CONTENTION_SECONDS=600` goes on with random ones, and `ETCD_TS_SEED` repeats the choices,
 * but not the scheduling.
 */
import assert from "node:assert/strict";
import { type ChildProcess, fork, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@etcd-ts/base";
import {
  FaultyProxy,
  LONG_TIMEOUTS,
  Member,
  ours,
  scratch,
  until,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { SERVERS } from "../../fixtures/client-fixtures.ts";
import type { ContenderOptions, PlantedBug } from "./lock-contender.ts";
import {
  checkHistory,
  type Entry,
  type Fault,
  type Hold,
  holdsOf,
  isLibrary,
  type Kind,
  TTL_SECONDS,
  type Violation,
} from "./lock-history.ts";

const DURATION_MS = Number(process.env.CLIENT_CONTENTION_SECONDS ?? 0) * 1000;
const SEED = Number(process.env.ETCD_TS_SEED ?? randomInt(2 ** 32));
const COVERAGE_TIMEOUT_MS = 300_000;
const TTL_MS = TTL_SECONDS * 1000;

const PROCESS_FAULTS: readonly Fault[] = ["interrupt", "hangup", "kill", "short pause", "long pause", "cut"];
const LIBRARY_FAULTS: readonly Fault[] = ["close", "abort and close", ...PROCESS_FAULTS];
/** What must hit a holder in every run. A fault that ends in an expiry takes a TTL. */
const REQUIRED: Readonly<Record<Kind, readonly Fault[]>> = {
  withLock: LIBRARY_FAULTS,
  lock: ["close", "cut"],
  etcdctl: PROCESS_FAULTS,
  "upstream's etcdctl": ["interrupt", "hangup", "long pause"],
};
const KINDS = Object.keys(REQUIRED) as Kind[];

/** The work under `etcdctl lock`, as in `lock-contender.ts`. $0 is the history, $1 the ID. */
const COMMAND = `
  state=working; trap state=stopping TERM HUP
  printf '{"type":"enter","id":"%s","token":%s}\\n' "$1" "$ETCD_LOCK_REV" >>"$0"
  while [ -e "$0" ]; do
    [ -e "$0.$1" ]; goes_on=$?
    printf '{"type":"%s","id":"%s"}\\n' $state "$1" >>"$0"
    [ $goes_on = 1 ] || exit $(($ETCD_LOCK_REV % 2))
    sleep 0.05
  done`;

interface Contender {
  readonly name: string;
  readonly kind: Kind;
  readonly child: ChildProcess;
  readonly proxy: FaultyProxy;
}

/** One contender of each kind, which is replaced when it exits. The test decides when work ends. */
class Contention {
  readonly history: Entry[] = [];
  /** The faults that hit a holder while it worked. */
  readonly hits: { readonly id: string; readonly kind: Kind; readonly fault: Fault }[] = [];
  private readonly path = join(scratch(), "history");
  /** Each read continues where the previous one ended. */
  private readonly reader = openSync(this.path, "a+");
  private partialLine = "";
  private readonly random = new SeededRandom(SEED);
  private readonly contenders = new Map<Kind, Contender>();
  private readonly url: string;
  private readonly bug: PlantedBug | undefined;
  private isOver = false;

  constructor(url: string, bug?: PlantedBug) {
    this.url = url;
    this.bug = bug;
  }

  /** Calls `round` for one holder after the other, until `isDone` or a violation. */
  async run(isDone: () => boolean, round: (hold: Hold) => Promise<unknown>): Promise<void> {
    const rounds = async () => {
      for (let index = 0; ; index++) {
        await this.until(() => holdsOf(this.history).length > index);
        if (this.isOver || isDone()) return;
        await round(holdsOf(this.history)[index]!);
      }
    };
    const tasks = [this.tick(), ...KINDS.map((kind) => this.keepContending(kind)), rounds()];
    try {
      await Promise.race(tasks);
    } finally {
      this.isOver = true;
      for (const { child } of this.contenders.values()) child.kill("SIGKILL");
      await Promise.allSettled(tasks);
      for (const hold of holdsOf(this.history)) this.endWork(hold);
    }
  }

  /**
   * A fault counts only if it had its expected effect. Otherwise it is repeated: on a busy machine,
   * a stall could excuse the overlap that a bug has caused.
   */
  missingFaults(kind: Kind): Fault[] {
    const overtaken = new Set(checkHistory(this.history).excused.map(({ holder }) => holder));
    const hits = this.hits.filter(
      (it) => it.kind === kind && overtaken.has(it.id) === overlaps(kind, it.fault),
    );
    return REQUIRED[kind].filter((fault) => !hits.some((it) => it.fault === fault));
  }

  /** Injects a required fault, or with `isFree` any one or two, and sometimes hits a waiter. */
  async disturb(hold: Hold, isFree: boolean): Promise<void> {
    const missing = this.missingFaults(hold.kind);
    const holder = this.contenders.get(hold.kind)!;
    if (holder.name !== hold.process || (missing.length === 0 && !isFree)) return this.endWork(hold);
    const faults = [this.pick(missing.length > 0 ? missing : faultsOf(hold.kind))];
    if (missing.length === 0 && this.random.below(3) === 0) faults.unshift(this.pick(faultsOf(hold.kind)));
    const waiter = this.contenders.get(this.pick(KINDS.filter((kind) => kind !== hold.kind)))!;
    const hitWaiter = async () => {
      if (this.random.below(isFree ? 3 : 8) > 0) return;
      await this.inject(waiter, this.pick(faultsOf(waiter.kind)), () => sleep(this.random.below(2 * TTL_MS)));
    };
    const hitHolder = async () => {
      for (const fault of faults) await this.hit(holder, hold, fault);
      // Stopping for longer than the TTL shows that the renewals go on.
      const isSlow = isFree && this.random.below(6) === 0;
      await sleep(isSlow ? 1.5 * TTL_MS : 100 + this.random.below(200));
      if (!isRunning(holder)) await this.until(() => this.isOvertaken(hold));
      this.endWork(hold);
    };
    await Promise.all([hitWaiter(), hitHolder()]);
  }

  endWork({ id }: Hold): void {
    writeFileSync(`${this.path}.${id}`, "");
  }

  private async hit(holder: Contender, hold: Hold, fault: Fault): Promise<void> {
    const isStopping = () => this.history.some((it) => it.type === "stopping" && it.id === hold.id);
    const untilTold = () =>
      this.until(() => hold.kind === "upstream's etcdctl" || isStopping() || !isRunning(holder));
    if (!isRunning(holder)) return;
    if (!isStopping() && !this.isOvertaken(hold)) this.hits.push({ id: hold.id, kind: hold.kind, fault });
    await this.inject(holder, fault, async () => {
      await this.until(() => this.isOvertaken(hold));
      // A holder must learn of its loss even if no packet arrives.
      if (fault === "cut") await untilTold();
    });
    if (fault === "long pause" || fault.endsWith("close")) await untilTold();
  }

  /** A long pause or a cut lasts until `outage` resolves. */
  private async inject(contender: Contender, fault: Fault, outage: () => Promise<unknown>): Promise<void> {
    const { name, child, proxy } = contender;
    if (!isRunning(contender)) return;
    this.record({ type: "fault", process: name, fault });
    switch (fault) {
      case "close":
      case "abort and close":
        return void child.send(fault, () => {}); // it may just be exiting
      case "kill":
        return void child.kill("SIGKILL");
      case "interrupt":
      case "hangup":
        // Three interrupts repeat a signal. The pauses keep the kernel from merging them.
        if (fault === "hangup") child.kill("SIGHUP");
        for (let left = this.random.below(4) + (fault === "hangup" ? 0 : 3); left > 0; left--) {
          await sleep(20);
          child.kill(this.pick(["SIGINT", "SIGTERM", ...(fault === "hangup" ? ["SIGHUP" as const] : [])]));
        }
        return;
      case "short pause":
      case "long pause":
        child.kill("SIGSTOP");
        await (fault === "short pause" ? sleep(this.random.below(TTL_MS / 6)) : outage());
        child.kill("SIGCONT");
        break;
      case "cut":
        proxy.mode = this.pick(["reject", "blackhole"]);
        if (proxy.mode === "reject") proxy.cut();
        else proxy.blackhole();
        await outage();
        proxy.mode = "forward";
        proxy.cut();
    }
    this.record({ type: "heal", process: name });
  }

  private async keepContending(kind: Kind): Promise<void> {
    const proxy = await FaultyProxy.start(this.url);
    try {
      for (let count = 0; !this.isOver; count++) {
        const name = `${kind}-${count}`;
        const child = this.launch(name, kind, proxy.url, SEED + count);
        this.contenders.set(kind, { name, kind, child, proxy });
        const [code] = await once(child, "exit");
        assert.ok(!isLibrary(kind) || !code, `${name} crashed`);
        // The history names the process that is cut off, so its replacement must not be.
        await this.until(() => proxy.mode === "forward");
      }
    } finally {
      proxy.close();
    }
  }

  private launch(name: string, kind: Kind, url: string, seed: number): ChildProcess {
    if (isLibrary(kind)) {
      const options: ContenderOptions = { name, kind, url, history: this.path, seed, bug: this.bug };
      const program = new URL("lock-contender.ts", import.meta.url);
      return fork(program, [JSON.stringify(options)], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
    }
    this.record({ type: "request", id: name, process: name, kind });
    const flags = [...LONG_TIMEOUTS, `--endpoints=${url}`, `--ttl=${TTL_SECONDS}`];
    const args = [...flags, "lock", "contended", "--", "sh", "-c", COMMAND, this.path, name];
    return spawn(kind === "etcdctl" ? ours("etcdctl") : upstream("etcdctl"), args, { stdio: "ignore" });
  }

  /** Whatever delays renewals in the server or the proxies also delays the ticks. */
  private async tick(): Promise<void> {
    const startMs = performance.now();
    for (let count = 1; !this.isOver; count++) {
      await sleep(40);
      await (await fetch(`${this.url}/v3/kv/range`, { method: "POST", body: '{"key":"AA=="}' })).text();
      this.record({ type: "tick", timeMs: Math.round(performance.now() - startMs) });
      const lines = (this.partialLine + readFileSync(this.reader, "utf8")).split("\n");
      this.partialLine = lines.pop()!;
      for (const line of lines) this.history.push(JSON.parse(line));
      if (count % 25 === 0 && checkHistory(this.history).violations.length > 0) return;
    }
  }

  private isOvertaken(hold: Hold): boolean {
    return this.history.some((entry) => entry.type === "enter" && entry.token > hold.token);
  }

  private until(condition: () => boolean): Promise<void> {
    return until(() => this.isOver || condition(), { failure: `never true: ${condition}`, intervalMs: 25 });
  }

  private record(entry: Entry): void {
    appendFileSync(this.path, `${JSON.stringify(entry)}\n`);
  }

  private pick<const T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)]!;
  }
}

function faultsOf(kind: Kind): readonly Fault[] {
  return isLibrary(kind) ? LIBRARY_FAULTS : PROCESS_FAULTS;
}

/** Whether the work is expected to go on beside a successor. */
function overlaps(kind: Kind, fault: Fault): boolean {
  if (fault === "kill") return !isLibrary(kind);
  if (fault === "hangup") return kind === "upstream's etcdctl";
  return fault === "long pause" || fault === "cut";
}

function isRunning({ child }: Contender): boolean {
  return child.exitCode === null && child.signalCode === null;
}

function tally(names: readonly string[]): string {
  const counts = [...new Set(names)]
    .sort()
    .map((name) => `${name} ${names.filter((it) => it === name).length}`);
  return `${names.length} (${counts.join(", ")})`;
}

async function contend(t: TestContext, program: string): Promise<void> {
  const contention = new Contention((await Member.startIn(t, { program })).clientUrl);
  const { history, hits } = contention;
  const startMs = performance.now();
  const isFree = () => performance.now() < startMs + DURATION_MS;
  let missing = ["everything"];
  const isDone = () => {
    missing = KINDS.flatMap((kind) => contention.missingFaults(kind).map((fault) => `${kind}: ${fault}`));
    return missing.length === 0 || performance.now() > startMs + DURATION_MS + COVERAGE_TIMEOUT_MS;
  };
  await contention.run(
    () => !isFree() && isDone(),
    (hold) => contention.disturb(hold, isFree()),
  );

  const { violations, excused } = checkHistory(history);
  t.diagnostic(`entries: ${tally(holdsOf(history).map(({ kind }) => kind))}`);
  t.diagnostic(`faults: ${history.filter(({ type }) => type === "fault").length}`);
  t.diagnostic(`faults on holders: ${tally(hits.map(({ fault }) => fault))}`);
  t.diagnostic(`excused overlaps: ${tally(excused.map(({ kind, by }) => `${kind} by ${by}`))}`);
  if (violations.length > 0) {
    const path = join(mkdtempSync(join(tmpdir(), "etcd-lock-")), "history.jsonl");
    writeFileSync(path, history.map((entry) => JSON.stringify(entry)).join("\n"));
    assert.fail(`${JSON.stringify(violations)}; the history is in ${path}`);
  }
  assert.deepEqual(missing, [], "every kind of holder entered, and its faults had their expected effect");
}

/** Runs without faults until the checker finds the bug. */
async function plant(t: TestContext, bug: PlantedBug, rule: Violation["rule"]): Promise<void> {
  const contention = new Contention((await Member.startIn(t, { program: ours("etcd") })).clientUrl, bug);
  const endMs = performance.now() + 120_000;
  await contention.run(
    () => performance.now() > endMs,
    (hold) => sleep(200).then(() => contention.endWork(hold)),
  );
  const { violations } = checkHistory(contention.history);
  assert.deepEqual(new Set(violations.map((it) => it.rule)), new Set([rule]));
}

const skip = withoutUpstream("etcd", "etcdctl");

describe(`contenders for one lock (ETCD_TS_SEED=${SEED})`, { skip }, () => {
  describe("under faults", { concurrency: true }, () => {
    for (const { name, program } of SERVERS)
      test(`holders overlap only after a fault, and tokens rise, on ${name}`, (t) => contend(t, program));
  });
  describe("with a planted bug", { concurrency: true }, () => {
    test("the checker finds a release before the work has ended", (t) =>
      plant(t, "early release", "overlap"));
    test("the checker finds a creation revision as a token", (t) =>
      plant(t, "creation revision as token", "token"));
  });
});
