/** The properties, by the names under which they fail. */

export type PropertyName =
  | "election safety"
  | "leader append-only"
  | "log matching"
  | "leader completeness"
  | "state machine safety"
  | "configuration agreement"
  | "applied is durable"
  | "linearizable reads"
  | "stable leader"
  | "progress after the storm"
  | "invariants";

export class Violation extends Error {
  override readonly name = "Violation";
  readonly property: PropertyName;
  /** The number of events of the schedule up to and including the one that failed. */
  events = 0;
  /** The seed of that schedule. */
  seed = 0;

  constructor(property: PropertyName, what: string) {
    super(`${property}: ${what}`);
    this.property = property;
  }
}
