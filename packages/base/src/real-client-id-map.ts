/**
 * A map whose keys are numbers that clients choose: of leases, watches, HTTP/2 streams, fields.
 *
 * Node hashes a number in the same way in every process. With a plain `Map`, a client could choose
 * thousands of numbers that share one hash, and each lookup would compare all of them. Here every
 * number is first multiplied by an odd factor that only this process knows. Different numbers stay
 * different, because an odd factor has an inverse.
 *
 * The factor is random, but it has no other effect: values are iterated in the order of insertion.
 */
export class ClientIdMap<Value> {
  private readonly entries = new Map<number | bigint, Value>();

  get size(): number {
    return this.entries.size;
  }

  has(id: number | bigint): boolean {
    return this.entries.has(scrambleId(id));
  }

  get(id: number | bigint): Value | undefined {
    return this.entries.get(scrambleId(id));
  }

  set(id: number | bigint, value: Value): void {
    this.entries.set(scrambleId(id), value);
  }

  delete(id: number | bigint): void {
    this.entries.delete(scrambleId(id));
  }

  clear(): void {
    this.entries.clear();
  }

  values(): IterableIterator<Value> {
    return this.entries.values();
  }
}

const SMALL_FACTOR = randomOdd();
const LARGE_FACTOR = (BigInt(randomOdd()) << 32n) | BigInt(randomOdd());

function randomOdd(): number {
  return Math.floor(Math.random() * 2 ** 32 + 1) | 1;
}

/** The key for this number. Numbers of 32 bits stay numbers, which is fast. */
export function scrambleId(id: number | bigint): number | bigint {
  if (typeof id === "number" && (id | 0) === id) return Math.imul(id, SMALL_FACTOR);
  return BigInt.asUintN(64, BigInt(id) * LARGE_FACTOR);
}
