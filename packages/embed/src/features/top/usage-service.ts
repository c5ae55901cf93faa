/**
 * The service `etcdtspb.Usage`. Each call is one measurement. Between calls, nothing is counted and
 * nothing is kept.
 */

import type { CallMeter, Router, UnaryCall } from "@etcd-ts/grpc";
import {
  type ClientsRequest,
  Code,
  ERRORS,
  type PrefixesRequest,
  type Status,
  UsageService,
} from "@etcd-ts/proto";
import { type MethodRow, type ServedMember, unary, whenCancelled } from "@etcd-ts/server";
import type { Attach } from "../feature.ts";
import { ClientTable } from "./client-table.ts";
import { PrefixesRead } from "./largest-prefixes.ts";

/** A scan reads the whole database, and a measurement adds work to every request. */
const CALLS_MAX = 8;
/** A response is encoded in one turn. */
const PREFIXES_MAX = 1000;
/** A forgotten measurement would never end. */
const DURATION_MS_MAX = 60_000;
const STREAMS_PER_TURN = 2000;

const { prefixes, clients } = UsageService.methods;

export const attachTop: Attach = () => ({ methods: usageMethods });

/** The rows of the service, which measures the calls of `router`. */
function usageMethods(router: Router): MethodRow[] {
  const meter = new ClientMeter(router);
  const calls = new Set<UnaryCall>();
  const hasRoomFor = (call: UnaryCall) => {
    for (const other of calls) if (other.finished) calls.delete(other);
    if (calls.size < CALLS_MAX) calls.add(call);
    else call.fail(ERRORS.tooManyRequests.code, ERRORS.tooManyRequests.message);
    return !call.finished;
  };
  // A graceful stop does not wait for a measurement.
  const rules = { access: "admin", openEnded: true, onLearner: () => true } as const;
  return [
    unary(prefixes, {
      ...rules,
      validate: ({ limit }) => rangeError("limit", limit, PREFIXES_MAX),
      handle: (member, call, request) => hasRoomFor(call) && scanPrefixes(member, call, request),
    }),
    unary(clients, {
      ...rules,
      validate: ({ durationMs }) => rangeError("duration_ms", durationMs, DURATION_MS_MAX),
      handle: (member, call, request) => hasRoomFor(call) && meter.measure(member, call, request),
    }),
  ];
}

function rangeError(name: string, value: number, max: number): Status | undefined {
  if (value >= 1 && value <= max) return undefined;
  return { code: Code.InvalidArgument, message: `etcdserver: ${name} must be between 1 and ${max}` };
}

function scanPrefixes(member: ServedMember, call: UnaryCall, request: PrefixesRequest): void {
  const read = new PrefixesRead(
    member,
    request,
    (response) => call.respond(prefixes.response.encode(response)),
    ({ code, message }) => call.fail(code, message),
  );
  whenCancelled(call, () => {
    read.gone = true;
  });
  member.read(read);
}

/** Is attached to the router only while a measurement runs. */
class ClientMeter {
  private readonly tables = new Set<ClientTable>();
  private readonly meter: CallMeter = {
    onReceived: (call, bytes) => {
      for (const table of this.tables) table.onReceived(call, bytes);
    },
    onSent: (call, bytes) => {
      for (const table of this.tables) table.usageOf(call).sentBytes += bytes;
    },
    onEnd: (call) => {
      for (const table of this.tables) table.settle(call);
    },
  };

  constructor(private readonly router: Router) {}

  measure(member: ServedMember, call: UnaryCall, request: ClientsRequest): void {
    const table = new ClientTable(request.byConnection);
    const startMs = performance.now();
    const stop = () => {
      clearTimeout(timer);
      this.tables.delete(table);
      if (this.tables.size === 0) this.attach(undefined);
    };
    const timer = setTimeout(async () => {
      stop();
      const durationMs = Math.ceil(performance.now() - startMs);
      await countWatchers(member, table);
      call.respond(
        clients.response.encode({ header: member.headers.current(), clients: table.result(), durationMs }),
      );
    }, request.durationMs).unref();
    whenCancelled(call, stop);
    this.tables.add(table);
    this.attach(this.meter);
  }

  private attach(meter: CallMeter | undefined): void {
    for (const counters of this.router.counters())
      if (!counters.path.startsWith(`/${UsageService.name}/`)) counters.meter = meter;
  }
}

async function countWatchers(member: ServedMember, table: ClientTable): Promise<void> {
  for (const [i, { sink, watchers, victims }] of [...member.watches.openStreams].entries()) {
    const usage = table.usageOf(sink);
    usage.watchers += watchers.size;
    usage.slowWatchers += Math.min(victims.length, watchers.size);
    if ((i + 1) % STREAMS_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
  }
}
