/** A TCP proxy on loopback that breaks a client's connections to a member on request. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

interface Connection {
  readonly client: Socket;
  readonly server: Socket;
  dropsRequests: boolean;
  dropsResponses: boolean;
  /** The last chunk from the client that began with an HTTP request line. */
  head?: string;
}

export class FaultyProxy {
  /** The URL to which new connections are forwarded. */
  target: string;
  /** What happens to new connections. */
  mode: "forward" | "reject" | "blackhole" = "forward";
  /** Closes a connection whose client sends a matching chunk, such as the header of one peer. */
  rejectedRequests: RegExp | undefined;
  /** Added to every chunk, in both directions. */
  delayMs = 0;
  private partitioned: RegExp | undefined;
  private readonly connections = new Set<Connection>();
  private readonly listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    this.accept(socket),
  );

  private constructor(target: string) {
    this.target = target;
  }

  static async start(target: string): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(target);
    await once(proxy.listener.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.listener.address() as AddressInfo).port}`;
  }

  /** The connections that clients have not closed. */
  get connectionCount(): number {
    return this.connections.size;
  }

  /** Closes all current connections. */
  cut(): void {
    for (const { client } of this.connections) client.destroy();
  }

  /** Sends FIN to the clients, but keeps forwarding their requests. */
  halfClose(): void {
    this.blackhole("responses");
    for (const { client } of this.connections) client.end();
  }

  /** Discards the traffic of all current connections from now on, and leaves them open. */
  blackhole(direction: "both" | "responses" = "both"): void {
    for (const connection of this.connections) {
      connection.dropsResponses = true;
      connection.dropsRequests ||= direction === "both";
    }
  }

  /**
   * Discards the traffic of current and new connections, from the first HTTP/1 request on whose
   * head matches. Undefined ends that, and closes them.
   */
  partition(head: RegExp | undefined): void {
    for (const it of this.connections) if (this.isPartitioned(it)) it.client.destroy();
    this.partitioned = head;
  }

  private isPartitioned({ head = "" }: Connection): boolean {
    return this.partitioned?.test(head) === true;
  }

  close(): void {
    this.listener.close();
    this.cut();
  }

  private accept(client: Socket): void {
    if (this.mode === "reject") return void client.destroy();
    const { hostname: host, port } = new URL(this.target);
    const server = connect({ host, port: Number(port), noDelay: true });
    const drops = this.mode === "blackhole";
    const connection: Connection = { client, server, dropsRequests: drops, dropsResponses: drops };
    this.connections.add(connection);
    client.on("data", (chunk: Buffer) => {
      const text = chunk.toString("latin1");
      if (/^(GET|POST) /.test(text) && !this.isPartitioned(connection)) connection.head = text;
      if (!this.rejectedRequests?.test(text)) return;
      connection.dropsRequests = true;
      client.destroy();
    });
    this.forward(client, server, () => connection.dropsRequests || this.isPartitioned(connection));
    this.forward(server, client, () => connection.dropsResponses || this.isPartitioned(connection));
    server.on("close", () => connection.dropsResponses || client.destroy());
    client.on("end", () => client.destroy());
    client.on("close", () => {
      this.connections.delete(connection);
      server.destroy();
    });
  }

  private forward(from: Socket, to: Socket, drops: () => boolean): void {
    from.on("error", () => {});
    from.on("data", (chunk: Buffer) => {
      const write = () => (drops() ? from.resume() : to.write(chunk, () => from.resume()));
      from.pause();
      if (this.delayMs > 0) setTimeout(write, this.delayMs);
      else write();
    });
  }
}
