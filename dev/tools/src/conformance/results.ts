/** Reads the events of `go test -json` (https://pkg.go.dev/cmd/test2json). */

export interface TestResult {
  readonly name: string;
  readonly outcome: "pass" | "fail" | "skip";
  readonly seconds: number;
}

interface TestEvent {
  readonly Action: string;
  readonly Test?: string;
  readonly Elapsed?: number;
  readonly Output?: string;
}

export class TestEvents {
  private readonly counted: RegExp;
  private readonly running = new Set<string>();

  /** `counted` matches the names of the tests or subtests to report. Default: no subtests. */
  constructor(counted = /^[^/]+$/) {
    this.counted = counted;
  }

  /** Returns the output that a line carries, and the result if it ends a test. */
  read(line: string): { output: string; result?: TestResult } {
    if (!line.startsWith("{")) return { output: `${line}\n` };
    const { Action, Test: name, Elapsed = 0, Output: output = "" } = JSON.parse(line) as TestEvent;
    if (name === undefined || !this.counted.test(name)) return { output };
    if (Action === "run") this.running.add(name);
    if (Action !== "pass" && Action !== "fail" && Action !== "skip") return { output };
    this.running.delete(name);
    return { output, result: { name, outcome: Action, seconds: Elapsed } };
  }

  /** A panic or a timeout ends the run without a result for the tests that were running. */
  unfinished(): TestResult[] {
    return [...this.running].map((name) => ({ name, outcome: "fail", seconds: 0 }));
  }
}
