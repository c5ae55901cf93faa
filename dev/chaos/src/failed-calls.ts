/** Counts the calls at members that stayed up, and those of them that failed. */
import { status } from "@grpc/grpc-js";
import { isGrpcError } from "./connection.ts";
import type { Machine } from "./machine.ts";

export class FailedCalls {
  private calls = 0;
  /** By the member's program and the error. */
  private readonly failures = new Map<string, number>();
  /** A member is up from its first response after an interruption until the next interruption. */
  private readonly servedAfter = new Map<Machine, number>();

  /** Counts a call that has just been sent, and passes on its outcome. */
  async count<T>(machine: Machine, call: Promise<T>): Promise<T> {
    const { interruptions, program } = machine;
    const wasUp = this.servedAfter.get(machine) === interruptions;
    const stayedUp = () => wasUp && machine.interruptions === interruptions;
    try {
      const response = await call;
      if (machine.interruptions === interruptions) this.servedAfter.set(machine, interruptions);
      return response;
    } catch (error) {
      // The workload reads compacted revisions on purpose.
      if (stayedUp() && isGrpcError(error) && error.code !== status.OUT_OF_RANGE) {
        const reason = error.details.startsWith("etcdserver") ? error.details : status[error.code];
        const cause = `${program}: ${reason}`;
        this.failures.set(cause, (this.failures.get(cause) ?? 0) + 1);
      }
      throw error;
    } finally {
      if (stayedUp()) this.calls++;
    }
  }

  get failed(): number {
    return [...this.failures.values()].reduce((sum, count) => sum + count, 0);
  }

  describe(): string {
    const causes = [...this.failures].map(([cause, count]) => `\n  ${count} at ${cause}`);
    return `${this.failed} of ${this.calls} calls failed at members that stayed up${causes.join("")}`;
  }
}
