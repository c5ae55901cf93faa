/** `/metrics`: all metrics, in the format that the scraper requests. */

import { gzip } from "node:zlib";
import {
  counter,
  currentActivity,
  type Family,
  gauge,
  labelled,
  type Sample,
  sortedFamilies,
  withActivity,
} from "@etcd-ts/base";
import type { Exchange } from "../exchange.ts";
import { metricsProtobuf } from "./protobuf-format.ts";
import { metricsText } from "./text-format.ts";

const TEXT = "text/plain; version=0.0.4; charset=utf-8";
const PROTOBUF =
  "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited";
/** Only this many characters of `Accept-Encoding` are examined. */
const ENCODINGS_LENGTH = 1000;

export class MetricsEndpoint {
  private served = 0;
  private inFlight = 0;
  /** The scrapes of this turn. */
  private waiting: Exchange[] = [];

  constructor(private readonly collect: () => Iterable<Family>) {}

  /**
   * All scrapes of a turn share one collection: it takes some milliseconds, in which nobody else is
   * served.
   */
  serve(exchange: Exchange): void {
    this.inFlight++;
    this.waiting.push(exchange);
    if (this.waiting.length > 1) return;
    const activity = currentActivity();
    const respond = () => withActivity(activity, () => this.respondToAll());
    const { gate } = exchange.peer;
    setImmediate(() => (gate?.isAnonymous ? gate.time(respond) : respond()));
  }

  private respondToAll(): void {
    const exchanges = this.waiting;
    this.waiting = [];
    const families = sortedFamilies([...this.collect(), ...this.ownFamilies()]);
    const [asProtobuf, asText] = [true, false].map((wanted) =>
      exchanges.filter((exchange) => wantsProtobuf(exchange.header("accept") ?? "") === wanted),
    ) as [Exchange[], Exchange[]];
    if (asProtobuf.length > 0) this.respondWith(asProtobuf, PROTOBUF, metricsProtobuf(families));
    if (asText.length > 0) this.respondWith(asText, TEXT, Buffer.from(metricsText(families)));
  }

  private respondWith(exchanges: readonly Exchange[], type: string, body: Buffer): void {
    // Each response copies the body, and one turn can have thousands of scrapes.
    const respond = (exchange: Exchange, bytes: Buffer, encoding: [string, string][] = []) => {
      const { gate } = exchange.peer;
      if (gate === undefined) this.respond(exchange, type, bytes, encoding);
      else gate.later(() => this.respond(exchange, type, bytes, encoding));
    };
    const compressed: Exchange[] = [];
    for (const exchange of exchanges) {
      if (wantsGzip(exchange.header("accept-encoding") ?? "")) compressed.push(exchange);
      else respond(exchange, body);
    }
    if (compressed.length === 0) return;
    gzip(body, (error, packed) => {
      for (const exchange of compressed) {
        if (error === null) respond(exchange, packed, [["Content-Encoding", "gzip"]]);
        else respond(exchange, body);
      }
    });
  }

  private respond(
    exchange: Exchange,
    type: string,
    body: Buffer,
    encoding: readonly (readonly [string, string])[],
  ): void {
    const escaping = /escaping=([\w-]+)/.exec(exchange.header("accept") ?? "")?.[1] ?? "underscores";
    exchange.begin(200, [["Content-Type", `${type}; escaping=${escaping}`], ...encoding]);
    exchange.write(body);
    exchange.end();
    this.inFlight--;
    this.served++;
  }

  private ownFamilies(): Family[] {
    const code = (text: string, value: number): Sample => ({ labels: [["code", text]], value });
    const served = [code("200", this.served), code("500", 0), code("503", 0)];
    return [
      labelled("promhttp_metric_handler_requests_total", "counter", "Scrapes by status.", served),
      gauge("promhttp_metric_handler_requests_in_flight", "Scrapes in flight.", this.inFlight),
    ];
  }
}

function wantsProtobuf(accept: string): boolean {
  return (
    /application\/vnd\.google\.protobuf/.test(accept) &&
    /proto=io\.prometheus\.client\.MetricFamily/.test(accept) &&
    /encoding=delimited/.test(accept)
  );
}

function wantsGzip(encodings: string): boolean {
  return encodings
    .slice(0, ENCODINGS_LENGTH)
    .split(",")
    .some((part) => /^\s*gzip\s*(?:;\s*q=(?!0(?:\.0*)?\s*$).*)?$/i.test(part));
}

/** The responses of `/health`. */
export function healthFamilies(success: number, failures: number): Family[] {
  return [
    counter("etcd_server_health_success", "Successful responses of /health.", success),
    counter("etcd_server_health_failures", "Failed responses of /health.", failures),
  ];
}
