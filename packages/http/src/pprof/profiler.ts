/** Profiles of V8, through an inspector session within this process. No port is opened. */

import { Session } from "node:inspector";

type Recording = (session: Session, seconds: number) => Promise<string>;

const HEAP_SAMPLE_BYTES = 512 * 1024;

export class Profiler {
  private readonly heapSession = new Session();
  private busy = false;

  /** Starts to sample allocations. */
  constructor() {
    this.heapSession.connect();
    this.heapSession.post("HeapProfiler.startSampling", { samplingInterval: HEAP_SAMPLE_BYTES });
  }

  /**
   * A CPU profile over this many seconds, in the format of DevTools (`.cpuprofile`). Undefined if
   * another profile is running.
   */
  cpuProfile(seconds: number): Promise<string> | undefined {
    return this.record(seconds, recordCpu);
  }

  /** Node's events in the format of Chrome's tracing. */
  trace(seconds: number): Promise<string> | undefined {
    return this.record(seconds, recordTrace);
  }

  /** The stacks that allocated the live heap (`.heapprofile`). It has sizes, and no contents. */
  async heapProfile(): Promise<string> {
    return JSON.stringify((await post(this.heapSession, "HeapProfiler.getSamplingProfile")).profile);
  }

  private record(seconds: number, recording: Recording): Promise<string> | undefined {
    if (this.busy) return undefined;
    this.busy = true;
    const session = new Session();
    session.connect();
    return recording(session, seconds).finally(() => {
      session.disconnect();
      this.busy = false;
    });
  }
}

const recordCpu: Recording = async (session, seconds) => {
  await post(session, "Profiler.enable");
  await post(session, "Profiler.start");
  await pause(seconds);
  return JSON.stringify((await post(session, "Profiler.stop")).profile);
};

const TRACE_CATEGORIES = ["node.perf", "v8", "node.environment"];

const recordTrace: Recording = async (session, seconds) => {
  const events: unknown[] = [];
  session.on("NodeTracing.dataCollected", ({ params }) => events.push(...params.value));
  const complete = new Promise<void>((resolve) =>
    session.once("NodeTracing.tracingComplete", () => resolve()),
  );
  await post(session, "NodeTracing.start", { traceConfig: { includedCategories: TRACE_CATEGORIES } });
  await pause(seconds);
  await post(session, "NodeTracing.stop");
  await complete;
  return JSON.stringify({ traceEvents: events });
};

function post(session: Session, method: string, parameters: object = {}): Promise<Record<string, unknown>> {
  return new Promise((resolve, reject) => {
    session.post(method, parameters, (error, result) => {
      if (error === null)
        resolve((result ?? {}) as Record<string, unknown>); // The protocol's responses are objects.
      else reject(error);
    });
  });
}

function pause(seconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, seconds * 1000));
}
