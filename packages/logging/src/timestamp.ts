/**
 * Formats the time for log lines, with microseconds and the offset of the time zone (`Z` for UTC).
 * The text up to the second is reused, since many lines are written in the same second.
 */

/**
 * The system's time in microseconds since 1970. `Date` has only milliseconds, and `performance`
 * ignores changes of the clock. So `Date` gives the time, and `performance` the microseconds in
 * between.
 */
export class WallClock {
  /** The time at which `performance` began to count. */
  private originMs = 0;

  constructor(
    private readonly dateMs: () => number = Date.now,
    private readonly countMs: () => number = () => performance.now(),
  ) {}

  micros(): number {
    const date = this.dateMs();
    const count = this.countMs();
    const within = Math.min(Math.max(this.originMs + count, date), date + 0.999);
    this.originMs = within - count;
    return Math.round(within * 1000);
  }
}

const CLOCK = new WallClock();

export function nowMicros(): number {
  return CLOCK.micros();
}

export class Timestamps {
  private second = Number.NaN;
  private head = "";
  private zone = "";

  constructor(private readonly offsetMinutes: (second: number) => number = localOffset) {}

  show(micros: number): string {
    const second = Math.floor(micros / 1e6);
    if (second !== this.second) this.cacheSecond(second);
    return `${this.head}.${String(micros - second * 1e6).padStart(6, "0")}${this.zone}`;
  }

  private cacheSecond(second: number): void {
    const offset = this.offsetMinutes(second);
    const local = new Date((second + offset * 60) * 1000).toISOString();
    this.second = second;
    this.head = local.slice(0, local.indexOf("."));
    this.zone = offset === 0 ? "Z" : showOffset(offset);
  }
}

function localOffset(second: number): number {
  return -new Date(second * 1000).getTimezoneOffset();
}

function showOffset(minutes: number): string {
  const size = Math.abs(minutes);
  const two = (n: number): string => String(n).padStart(2, "0");
  return `${minutes < 0 ? "-" : "+"}${two(Math.floor(size / 60))}${two(size % 60)}`;
}
