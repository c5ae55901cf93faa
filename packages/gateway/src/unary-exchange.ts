/**
 * An HTTP request for a call with one answer. A long answer is sent in pieces, as fast as the
 * client reads it.
 */

import type { ByteAccount } from "@etcd-ts/base";
import { Code, LocalUnaryCall, type UnaryResult } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { statusOfFault } from "./fault.ts";
import type { AskedCall, Gateway } from "./gateway.ts";
import { answerStatus } from "./gateway-error.ts";
import type { Exchange } from "./http/exchange.ts";
import { JsonPrinter } from "./json-printer.ts";
import { type JsonTarget, JsonWriter } from "./json-writer.ts";
import { originOf } from "./request-metadata.ts";

/** Shorter timeouts end before the call can be made. */
const TIMEOUT_MS_MIN = 0.01;
const DEADLINE_EXCEEDED: Status = { code: Code.DeadlineExceeded, message: "context deadline exceeded" };

export class UnaryExchange implements JsonTarget {
  private readonly gateway: Gateway;
  private readonly exchange: Exchange;
  private readonly call: AskedCall;

  constructor(gateway: Gateway, exchange: Exchange, call: AskedCall) {
    this.gateway = gateway;
    this.exchange = exchange;
    this.call = call;
  }

  begin(request: Buffer): void {
    const { gateway, exchange } = this;
    const { route, context } = this.call;
    const { server } = gateway.parts;
    const method = server.find(route.path);
    if (method?.kind !== "unary") return answerStatus(exchange, gateway.unknown(route));
    if (context.timeoutMs < TIMEOUT_MS_MIN) return answerStatus(exchange, DEADLINE_EXCEEDED);
    const call: LocalUnaryCall = new LocalUnaryCall(
      server,
      route.path,
      originOf(context, exchange),
      (result) => {
        gateway.openEnded.delete(call);
        this.answer(result);
      },
    );
    exchange.openEnded = server.isOpenEnded(route.path);
    if (exchange.openEnded) gateway.openEnded.add(call);
    exchange.onGone = () => {
      gateway.openEnded.delete(call);
      call.cancel();
    };
    call.start(request);
  }

  private answer(result: UnaryResult): void {
    if (result.error !== undefined) return answerStatus(this.exchange, result.error);
    try {
      this.print(result.message);
    } catch (error) {
      answerStatus(this.exchange, statusOfFault(this.gateway.faults, error));
    }
  }

  private print(message: readonly Uint8Array[]): void {
    const { exchange, gateway } = this;
    const { route, textMode } = this.call;
    const form = { plan: route.response, textMode, htmlSafe: false, before: "", after: "" };
    const printer = new JsonPrinter(form, message);
    const first = printer.next();
    const headers = gateway.successHeaders(exchange);
    // If trailers could follow, the length is not sent.
    const wantsTrailers = /\btrailers\b/i.test(exchange.header("te") ?? "");
    if (printer.isDone && !wantsTrailers) return exchange.answer(200, headers, first);
    exchange.begin(200, headers);
    exchange.write(first);
    if (printer.isDone) exchange.end();
    else this.writeRest(printer);
  }

  private writeRest(printer: JsonPrinter): void {
    const { exchange } = this;
    const writer = new JsonWriter(this, this.gateway, 0);
    exchange.onGone = () => writer.stop();
    exchange.onDrain = () => writer.onDrain();
    writer.add(printer);
    writer.end();
  }

  // ---- the target of a long answer --------------------------------------------------------------

  get account(): ByteAccount {
    return this.exchange.account;
  }

  write(chunk: string): boolean {
    return this.exchange.write(chunk);
  }

  end(): void {
    this.exchange.end();
  }

  onRoom(): void {}
}
