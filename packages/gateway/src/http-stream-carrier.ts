/**
 * Sends a stream's lines as the answer to an HTTP request. The answer begins with the first line,
 * so that a call that fails at once can have the HTTP status of its error.
 */

import type { ByteAccount } from "@etcd-ts/base";
import { Code, type Peer } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { errorLine, httpStatusOf } from "./gateway-error.ts";
import type { StreamCarrier } from "./gateway-stream.ts";
import { type Exchange, type HeaderFields, JSON_TYPE } from "./http/exchange.ts";

export class HttpStreamCarrier implements StreamCarrier {
  private readonly exchange: Exchange;
  private readonly headers: HeaderFields;
  private isBegun = false;

  /** `headers` are for an answer with lines. */
  constructor(exchange: Exchange, headers: HeaderFields) {
    this.exchange = exchange;
    this.headers = headers;
  }

  get peer(): Peer {
    return this.exchange.peer;
  }

  get account(): ByteAccount {
    return this.exchange.account;
  }

  get queuedBytes(): number {
    return this.exchange.queuedBytes;
  }

  write(chunk: string): boolean {
    this.begin(200, this.headers);
    return this.exchange.write(chunk);
  }

  end(status: Status): void {
    const isError = status.code !== Code.OK;
    this.begin(httpStatusOf(status.code), isError ? [JSON_TYPE] : []);
    if (isError) this.exchange.write(`${errorLine(status)}\n`);
    this.exchange.end();
  }

  onBacklog(waits: boolean): void {
    if (waits) this.exchange.pauseBody();
    else this.exchange.resumeBody();
  }

  private begin(status: number, headers: HeaderFields): void {
    if (!this.isBegun) this.exchange.begin(status, headers);
    this.isBegun = true;
  }
}
