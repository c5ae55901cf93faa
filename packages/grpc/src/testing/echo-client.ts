/** Clients for tests of the server's connections, and the services that they call. */

import type { CancelReason, StreamCall, StreamListener } from "../server/types.ts";
import { WireClient } from "./wire-client.ts";

export const ECHO = "/test.Echo/Unary";
export const HEAD = ":status=200 content-type=application/grpc";

export function echoClient(options = {}): WireClient {
  const client = new WireClient(options);
  client.addUnary(ECHO, (call, request) => call.respond(request));
  return client.handshake();
}

/** Records as text what a service receives on a stream. */
export class Listening implements StreamListener {
  readonly events: string[] = [];
  constructor(readonly call: StreamCall) {}
  onMessage(bytes: Buffer): void {
    this.events.push(bytes.length > 20 ? `${bytes.length} bytes` : bytes.toString());
  }
  onHalfClose(): void {
    this.events.push("half-close");
  }
  onCancel(reason: CancelReason): void {
    this.events.push(`cancel ${reason}`);
  }
  onDrain(): void {
    this.events.push("drain");
  }
}

export const STREAM = "/test.Echo/Stream";

export function streamClient(options = {}): { client: WireClient; calls: Listening[] } {
  const client = new WireClient(options);
  const calls: Listening[] = [];
  client.addStream(STREAM, (call) => {
    const listening = new Listening(call);
    calls.push(listening);
    return listening;
  });
  return { client: client.handshake(), calls };
}

/** Sends bytes after the handshake, and returns the frames of the response. */
export function responseTo(...frames: Uint8Array[]): string[] {
  const client = echoClient();
  client.send(...frames);
  return client.read();
}
