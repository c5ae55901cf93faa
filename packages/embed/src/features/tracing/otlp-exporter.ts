/**
 * Sends spans to a collector with OTLP over gRPC: in batches, after some seconds, over one plain
 * connection. If the collector does not accept them, spans are lost, but no request waits. The
 * queue is limited; spans above the limit are dropped and counted.
 */

import { errorMessage, HERE, type Logger, splitHostPort } from "@etcd-ts/base";
import { GrpcChannel } from "@etcd-ts/grpc";
import { type Attributes, encodeExport, type Span } from "./otlp-message.ts";

const PATH = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
const SCOPE = "etcd-ts";
const BATCH_SPANS = 512;
const QUEUE_SPANS_MAX = 2048;
const BATCH_DELAY_MS = 5000;
const EXPORT_TIMEOUT_MS = 10_000;
const CLOSE_TIMEOUT_MS = 500;

export interface ExporterOptions {
  /** `host:port`. */
  readonly address: string;
  readonly resource: Attributes;
  readonly log: Logger;
}

export class OtlpExporter {
  private queue: Span[] = [];
  private dropped = 0;
  private timer: NodeJS.Timeout | undefined;
  private readonly channel: GrpcChannel;

  constructor(private readonly options: ExporterOptions) {
    this.channel = channelTo(options.address);
  }

  add(span: Span): void {
    if (this.queue.length >= QUEUE_SPANS_MAX) {
      this.dropped++;
      return;
    }
    this.queue.push(span);
    if (this.queue.length >= BATCH_SPANS) void this.flush();
    else this.timer ??= setTimeout(() => void this.flush(), BATCH_DELAY_MS).unref();
  }

  /** Sends the waiting spans. Resolves when the collector has responded or failed. */
  async flush(): Promise<void> {
    clearTimeout(this.timer);
    this.timer = undefined;
    const spans = this.queue;
    const { dropped } = this;
    this.queue = [];
    this.dropped = 0;
    if (spans.length === 0) return;
    const { resource, log } = this.options;
    const failure = await this.send(encodeExport(resource, SCOPE, spans));
    if (failure !== undefined || dropped > 0)
      log.warn(HERE, "failed to export traces", {
        error: failure ?? "the queue was full",
        spans: failure === undefined ? dropped : dropped + spans.length,
      });
  }

  /** A stop does not wait for a collector that does not respond. */
  async close(): Promise<void> {
    await Promise.race([this.flush(), new Promise((resolve) => setTimeout(resolve, CLOSE_TIMEOUT_MS))]);
    this.channel.close();
  }

  /** Resolves with the reason if the call failed, or with undefined. */
  private async send(message: Buffer): Promise<string | undefined> {
    try {
      // With `connectWaitMs`, the call fails as soon as an attempt to connect has failed.
      await this.channel.unary(PATH, message, {
        timeoutMs: EXPORT_TIMEOUT_MS,
        connectWaitMs: EXPORT_TIMEOUT_MS,
      });
      return undefined;
    } catch (error) {
      return errorMessage(error);
    }
  }
}

function channelTo(address: string): GrpcChannel {
  const { host, port } = splitHostPort(address) ?? { host: address, port: "80" };
  const isValid = /^\d+$/.test(port) && Number(port) <= 0xffff;
  return new GrpcChannel({
    address: isValid ? { host, port: Number(port) } : { fault: `address ${port}: invalid port` },
  });
}
