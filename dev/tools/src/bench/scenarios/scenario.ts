/** What the scenarios share. A scenario is a measurement whose result is more than a rate. */
import { generate, type LoadOptions } from "../load.ts";
import type { Server } from "../server.ts";

export interface Setup {
  /** The size of the scenario. The default is a million. */
  readonly keys: number;
  /** The duration of each load. */
  readonly seconds: number;
  /** The environment of the server's next start. Upstream ignores the settings that it lacks. */
  readonly env: Record<string, string>;
  /** False for upstream, which lacks some of the measured features. */
  readonly isOurs: boolean;
}

/** Figures by the title of their row, which ends with the unit. */
export type Figures = Record<string, number>;

/** Gets a new server that has not been started. */
export type Scenario = (server: Server, setup: Setup) => Promise<Figures>;

export function titled(title: string, figures: Figures): Figures {
  return Object.fromEntries(Object.entries(figures).map(([name, value]) => [`${title}: ${name}`, value]));
}

/** The rate, latency and cost of a load. */
export async function loadFigures(server: Server, options: LoadOptions & { seconds: number }) {
  const warmUpSeconds = 1;
  const before = server.cpuSeconds();
  const { perSecond, p50Ms, p99Ms, maxMs } = await generate(server, { warmUpSeconds, ...options });
  const cpuUs = (1e6 * (server.cpuSeconds() - before)) / (perSecond * (options.seconds + warmUpSeconds));
  return { "/s": perSecond, "p50 ms": p50Ms, "p99 ms": p99Ms, "longest ms": maxMs, "CPU µs each": cpuUs };
}
