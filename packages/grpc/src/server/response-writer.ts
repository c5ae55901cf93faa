/**
 * How responses to gRPC calls look on the wire: head, messages and trailers, or only a status.
 *
 * The header blocks of ordinary responses (`:status 200, content-type` and `grpc-status 0`) repeat
 * all the time, so they are kept as whole frames.
 */

import type { Code } from "@etcd-ts/base";
import { Flag } from "../http2/frame.ts";
import { type FrameWriter, HeadersTemplate, TEMPLATE_BYTES_MAX } from "../http2/frame-writer.ts";
import { percentEncode } from "../message/error-text.ts";
import { type EncodeInto, framedLength, putFramed } from "../message/message-frames.ts";

const CONTENT_TYPE = "application/grpc";
/** Our own texts are never longer. Text that repeats a client's input is cut. */
const STATUS_TEXT_MAX = 4000;

export class ResponseWriter {
  private readonly ordinaryHead = new HeadersTemplate(Flag.END_HEADERS, [
    [":status", "200"],
    ["content-type", CONTENT_TYPE],
  ]);
  private readonly ordinaryTrailers = new HeadersTemplate(Flag.END_HEADERS | Flag.END_STREAM, [
    ["grpc-status", "0"],
  ]);

  constructor(private readonly writer: FrameWriter) {}

  /** A complete ordinary response: head, message, OK. */
  unary<T>(streamId: number, size: number, encode: EncodeInto<T>, message: T): void {
    const { out, encoder } = this.writer;
    this.writer.progress++;
    out.ensure(2 * TEMPLATE_BYTES_MAX + framedLength(size));
    const { bytes } = out;
    let position = this.ordinaryHead.put(encoder, bytes, out.length, streamId);
    position = putFramed(bytes, position, streamId, size, encode, message);
    out.length = this.ordinaryTrailers.put(encoder, bytes, position, streamId);
  }

  head(streamId: number, contentSubtype: string, gzip: boolean): void {
    if (contentSubtype === "" && !gzip) {
      this.writer.template(this.ordinaryHead, streamId);
      return;
    }
    const fields = [":status", "200", "content-type", contentTypeOf(contentSubtype)];
    if (gzip) fields.push("grpc-encoding", "gzip");
    this.writer.headers(streamId, fields, false);
  }

  trailers(streamId: number, code: Code, text: string): void {
    if (code === 0 && text === "") this.writer.template(this.ordinaryTrailers, streamId);
    else this.writer.headers(streamId, statusFields(code, text), true);
  }

  /** A response that has only a status. */
  statusOnly(streamId: number, http: number, contentSubtype: string, code: Code, text: string): void {
    this.writer.headers(streamId, statusOnlyFields(http, contentSubtype, code, text), true);
  }
}

export function statusOnlyFields(http: number, contentSubtype: string, code: Code, text: string): string[] {
  return [
    ":status",
    String(http),
    "content-type",
    contentTypeOf(contentSubtype),
    ...statusFields(code, text),
  ];
}

function contentTypeOf(subtype: string): string {
  return subtype === "" ? CONTENT_TYPE : `${CONTENT_TYPE}+${subtype}`;
}

function statusFields(code: Code, text: string): string[] {
  const fields = ["grpc-status", String(code)];
  if (text !== "") fields.push("grpc-message", percentEncode(text.slice(0, STATUS_TEXT_MAX)));
  return fields;
}
