/**
 * Encodes spans for OpenTelemetry: `ExportTraceServiceRequest` of
 * `opentelemetry.proto.collector.trace.v1`. The field numbers are permanent.
 */

import { bytesField, encodeVarint, FIXED64, varintField } from "@etcd-ts/proto";

export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  /** Empty if the span is the first one of its trace. */
  readonly parentSpanId: string;
  readonly name: string;
  /** Nanoseconds since 1970. */
  readonly startNs: bigint;
  readonly endNs: bigint;
  readonly attributes: Attributes;
  readonly isError: boolean;
}

export type Attributes = Readonly<Record<string, string | number>>;

const KIND_SERVER = 2;
const STATUS_ERROR = 2;

export function encodeExport(resource: Attributes, scope: string, spans: readonly Span[]): Buffer {
  const scopeSpans = [
    bytesField(1, bytesField(1, text(scope))),
    ...spans.map((span) => bytesField(2, encodeSpan(span))),
  ];
  const resourceSpans = [
    bytesField(1, encodeAttributes(1, resource)),
    bytesField(2, Buffer.concat(scopeSpans)),
  ];
  return Buffer.from(bytesField(1, Buffer.concat(resourceSpans)));
}

function encodeSpan(span: Span): Buffer {
  return Buffer.concat([
    bytesField(1, Buffer.from(span.traceId, "hex")),
    bytesField(2, Buffer.from(span.spanId, "hex")),
    span.parentSpanId === "" ? Buffer.alloc(0) : bytesField(4, Buffer.from(span.parentSpanId, "hex")),
    bytesField(5, text(span.name)),
    varintField(6, KIND_SERVER),
    fixed64(7, span.startNs),
    fixed64(8, span.endNs),
    encodeAttributes(9, span.attributes),
    span.isError ? bytesField(15, varintField(3, STATUS_ERROR)) : Buffer.alloc(0),
  ]);
}

function encodeAttributes(field: number, attributes: Attributes): Buffer {
  const pairs = Object.entries(attributes).map(([key, value]) => {
    const any = typeof value === "string" ? bytesField(1, text(value)) : varintField(3, value);
    return bytesField(field, Buffer.concat([bytesField(1, text(key)), bytesField(2, any)]));
  });
  return Buffer.concat(pairs);
}

function text(value: string): Buffer {
  return Buffer.from(value, "utf8");
}

function fixed64(field: number, value: bigint): Buffer {
  const eight = Buffer.alloc(8);
  eight.writeBigUInt64LE(value);
  return Buffer.concat([encodeVarint((field << 3) | FIXED64), eight]);
}
