/**
 * `/debug/pprof/`, with `--enable-pprof` or at log level debug. The paths are upstream's, but
 * the data comes from V8: `profile` is a CPU profile, `heap` and `allocs` are sampled allocations,
 * and `trace` is a trace of Node's events. With `debug=1`, a profile is shown as text.
 *
 * These paths need no login, so no profile may contain the contents of memory.
 */

import { monitorEventLoopDelay } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import { redactArguments } from "@etcd-ts/base";
import {
  type Exchange,
  type Handler,
  NO_SNIFF,
  PLAIN_TEXT,
  type RequestUrl,
  respondWithError,
} from "../exchange.ts";
import { htmlText, type Routes } from "../routes.ts";
import { Profiler } from "./profiler.ts";

const ROOT = "/debug/pprof/";
const BINARY: readonly [string, string] = ["Content-Type", "application/octet-stream"];
const HTML: readonly [string, string] = ["Content-Type", "text/html; charset=utf-8"];
const SECONDS_DEFAULT = { profile: 30, trace: 1 } as const;
const SECONDS_MAX = 600;

/** Profiles by name, with the function that makes their text. */
const NAMED: Readonly<Record<string, () => string>> = {
  allocs: heapText,
  block: delayText,
  goroutine: () => `${process.getActiveResourcesInfo().join("\n")}\n`,
  heap: heapText,
  mutex: delayText,
  threadcreate: () => "threads: the event loop, its pool, the log's, the database's\n",
};

const delay = monitorEventLoopDelay({ resolution: 20 });

export function addProfiles(routes: Routes): void {
  delay.enable();
  const profiler = new Profiler();
  routes.add(ROOT, (exchange, url) => serveNamed(profiler, exchange, url));
  routes.add(`${ROOT}cmdline`, (exchange) =>
    exchange.respond(200, [PLAIN_TEXT, NO_SNIFF], redactArguments(process.argv.slice(1)).join("\0")),
  );
  routes.add(`${ROOT}symbol`, (exchange) =>
    exchange.respond(200, [PLAIN_TEXT, NO_SNIFF], "num_symbols: 1\n"),
  );
  routes.add(
    `${ROOT}profile`,
    recorded("profile", (seconds) => profiler.cpuProfile(seconds)),
  );
  routes.add(
    `${ROOT}trace`,
    recorded("trace", (seconds) => profiler.trace(seconds)),
  );
}

function serveNamed(profiler: Profiler, exchange: Exchange, url: RequestUrl): void {
  const name = url.path.slice(ROOT.length);
  if (name === "") return exchange.respond(200, [NO_SNIFF, HTML], indexPage());
  const render = Object.hasOwn(NAMED, name) ? NAMED[name] : undefined;
  if (render === undefined) return respondWithError(exchange, 404, "Unknown profile");
  if (Number(url.query.get("debug") ?? 0) !== 0)
    return exchange.respond(200, [PLAIN_TEXT, NO_SNIFF], render());
  if (name === "heap" || name === "allocs") return sendProfile(exchange, name, profiler.heapProfile());
  exchange.respond(200, binaryFields(name), render());
}

function recorded(
  name: keyof typeof SECONDS_DEFAULT,
  record: (seconds: number) => Promise<string> | undefined,
): Handler {
  return (exchange, { query }) => {
    const requested = Number(query.get("seconds") ?? 0);
    const seconds = requested > 0 ? Math.min(requested, SECONDS_MAX) : SECONDS_DEFAULT[name];
    const recording = record(seconds);
    if (recording === undefined) {
      return respondWithError(exchange, 500, "Could not enable profiling: profiling already in use");
    }
    sendProfile(exchange, name, recording);
  };
}

function sendProfile(exchange: Exchange, name: string, recording: Promise<string>): void {
  recording.then(
    (profile) => exchange.respond(200, binaryFields(name), profile),
    (error: Error) => respondWithError(exchange, 500, error.message),
  );
}

function binaryFields(name: string): [string, string][] {
  return [[...BINARY], [...NO_SNIFF], ["Content-Disposition", `attachment; filename="${name}"`]];
}

function heapText(): string {
  const lines = Object.entries(getHeapStatistics()).map(([name, value]) => `${name}: ${value}`);
  return `${lines.join("\n")}\n`;
}

/** A delay of the event loop is the closest equivalent of a lock contention. */
function delayText(): string {
  const milliseconds = (nanoseconds: number) => (nanoseconds / 1e6).toFixed(3);
  const lines = [50, 90, 99, 100].map(
    (p) => `event loop delay p${p}: ${milliseconds(delay.percentile(p))} ms`,
  );
  return `${lines.join("\n")}\n`;
}

function indexPage(): string {
  const names = [...Object.keys(NAMED), "cmdline", "profile", "symbol", "trace"].sort();
  const items = names.map((name) => `<li><a href="${htmlText(name)}?debug=1">${htmlText(name)}</a></li>`);
  return `<html>\n<head><title>${ROOT}</title></head>\n<body>\n<h1>${ROOT}</h1>\n<ul>\n${items.join("\n")}\n</ul>\n</body>\n</html>\n`;
}
