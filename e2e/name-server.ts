/** A DNS server on loopback. Every name has the address 127.0.0.1; tests add SRV records. */
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { writeFileSync } from "node:fs";

const [TYPE_A, TYPE_SRV] = [1, 33];
const HEADER_BYTES = 12;

export class NameServer {
  /** The SRV records of a name, as URLs with an optional `?priority=N&weight=N`. */
  readonly services = new Map<string, readonly string[]>();
  private readonly socket = createSocket("udp4");

  /** Returns a command prefix under which a program uses this server. Needs root. */
  async start(resolvConf: string): Promise<string[]> {
    const address = `127.${randomBytes(2).join(".")}.153`;
    this.socket.on("message", (query, from) =>
      this.socket.send(this.respond(query), from.port, from.address),
    );
    await once(this.socket.bind(53, address), "listening");
    writeFileSync(resolvConf, `nameserver ${address}\n`);
    return ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"', resolvConf];
  }

  close(): void {
    this.socket.close();
  }

  /** RFC 1035, section 4.1. */
  private respond(query: Buffer): Buffer {
    const nameEnd = query.indexOf(0, HEADER_BYTES) + 1;
    const name = query
      .toString("latin1", HEADER_BYTES + 1, nameEnd - 1)
      .replace(/[^\w-]/g, ".")
      .toLowerCase();
    const type = query.readUInt16BE(nameEnd);
    const records = type === TYPE_SRV ? (this.services.get(name) ?? []).map(srvRecord) : [];
    if (type === TYPE_A) records.push(Buffer.of(127, 0, 0, 1));
    return Buffer.concat([
      words(query.readUInt16BE(0), 0x8580, 1, records.length, 0, 0),
      query.subarray(HEADER_BYTES, nameEnd + 4),
      ...records.flatMap((data) => [words(0xc000 + HEADER_BYTES, type, 1, 0, 0, data.length), data]),
    ]);
  }
}

function srvRecord(url: string): Buffer {
  const { hostname, port, searchParams: query } = new URL(url);
  const labels = `${hostname}.`.split(".").map((label) => String.fromCharCode(label.length) + label);
  return Buffer.concat([
    words(Number(query.get("priority")), Number(query.get("weight")), Number(port)),
    Buffer.from(labels.join("")),
  ]);
}

function words(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
