/** For tests: a server on a loopback port, and a client that sends raw bytes. */

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { ByteBudget } from "@etcd-ts/base";
import { Http1Server, type RequestHandler } from "../http1/http1-server.ts";

export class TestServer {
  readonly budget: ByteBudget;
  readonly http: Http1Server;
  /** What `onUnexpected` received. */
  readonly faults: unknown[] = [];
  private readonly listener: Server;
  private readonly clients: Socket[] = [];

  private constructor(onRequest: RequestHandler, bytesMax: number) {
    this.budget = new ByteBudget(bytesMax);
    const onUnexpected = (error: unknown) => this.faults.push(error);
    this.http = new Http1Server({ budget: this.budget, onUnexpected }, onRequest);
    this.listener = createServer((socket) => this.http.accept(socket));
  }

  static async open(onRequest: RequestHandler, bytesMax = 2 ** 30): Promise<TestServer> {
    const server = new TestServer(onRequest, bytesMax);
    server.listener.listen(0, "127.0.0.1");
    await once(server.listener, "listening");
    return server;
  }

  async connect(): Promise<TestClient> {
    const { port } = this.listener.address() as AddressInfo; // it listens on a port
    const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
    this.clients.push(socket);
    await once(socket, "connect");
    return new TestClient(socket);
  }

  [Symbol.dispose](): void {
    this.listener.close();
    this.http.closeAll();
    for (const socket of this.clients) socket.destroy();
  }
}

export class TestClient {
  /** Everything received, one character a byte. */
  text = "";
  /** The server has ended the connection, or it broke. */
  ended = false;
  private onChange: () => void = () => {};

  constructor(readonly socket: Socket) {
    socket.setNoDelay(true);
    socket.on("data", (bytes: Buffer) => {
      this.text += bytes.toString("latin1");
      this.onChange();
    });
    for (const event of ["end", "error", "close"])
      socket.on(event, () => {
        this.ended = true;
        this.onChange();
      });
  }

  send(text: string): void {
    this.socket.write(Buffer.from(text, "latin1"));
  }

  /** Resolves with everything received as soon as it matches. */
  async received(pattern: RegExp): Promise<string> {
    while (!pattern.test(this.text)) {
      if (this.ended) throw new Error(`the connection ended behind ${JSON.stringify(this.text)}`);
      await this.changed();
    }
    return this.text;
  }

  /** Resolves with everything received when the server has ended the connection. */
  async end(): Promise<string> {
    while (!this.ended) await this.changed();
    return this.text;
  }

  private changed(): Promise<void> {
    return new Promise((resolve) => {
      this.onChange = resolve;
    });
  }
}
