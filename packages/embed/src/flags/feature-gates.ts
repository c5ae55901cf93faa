/**
 * Feature gates: switches for experimental features, set with `--feature-gates=A=true,B=false`.
 * `AllAlpha` and `AllBeta` switch all gates of their stage, except for those that are set
 * individually.
 */
import { err, ok, type ParseResult } from "@etcd-ts/base";
import { parseBool } from "@etcd-ts/command-line";

export type GateStage = "ALPHA" | "BETA";

export interface Gate {
  readonly stage: GateStage;
  readonly on: boolean;
  /** The reason if the gate has no effect. */
  readonly noEffect?: string;
}

export const GATES = {
  CompactHashCheck: { stage: "ALPHA", on: false },
  FastLeaseKeepAlive: { stage: "BETA", on: true, noEffect: "keep-alives never wait for the log" },
  InitialCorruptCheck: { stage: "ALPHA", on: false },
  LeaseCheckpoint: { stage: "ALPHA", on: false },
  LeaseCheckpointPersist: { stage: "ALPHA", on: false },
  PriorityRequest: { stage: "ALPHA", on: false },
  SetMemberLocalAddr: { stage: "ALPHA", on: false },
  StopGRPCServiceOnDefrag: { stage: "ALPHA", on: false },
  TxnModeWriteWithSharedBuffer: {
    stage: "BETA",
    on: true,
    noEffect: "a txn reads the store without a copy",
  },
} as const satisfies Readonly<Record<string, Gate>>;

export type GateName = keyof typeof GATES;

const STAGE_SWITCHES: Readonly<Record<string, GateStage>> = { AllAlpha: "ALPHA", AllBeta: "BETA" };

export const GATE_NAMES = Object.keys(GATES) as readonly GateName[]; // The keys of a constant.

/**
 * The gates that were set, by name and in the given order, including the switches of whole stages.
 */
export class FeatureGates {
  constructor(private readonly requested: ReadonlyMap<string, boolean> = new Map()) {}

  isOn(name: GateName): boolean {
    const stage = Object.keys(STAGE_SWITCHES).find((key) => STAGE_SWITCHES[key] === GATES[name].stage);
    return this.requested.get(name) ?? this.requested.get(stage ?? "") ?? GATES[name].on;
  }

  /** Whether the switch of a whole stage was set to true. */
  isStageOn(name: "AllAlpha" | "AllBeta"): boolean {
    return this.requested.get(name) ?? false;
  }

  /** Whether the gate was set individually. */
  isSet(name: GateName): boolean {
    return this.requested.has(name);
  }

  /** Returns these gates with one more set. */
  with(name: GateName, on: boolean): FeatureGates {
    return new FeatureGates(new Map([...this.requested, [name, on]]));
  }

  /** The set gates sorted by name, as the start-up log shows them. */
  toString(): string {
    const names = [...this.requested.keys()].sort();
    return names.map((name) => `${name}=${this.requested.get(name)}`).join(",");
  }
}

export function parseFeatureGates(text: string): ParseResult<FeatureGates> {
  const requested = new Map<string, boolean>();
  for (const part of text.split(",").map((item) => item.trim())) {
    if (part === "") continue;
    const [name, value] = halves(part);
    if (value === undefined) return err(`missing bool value for ${name}`);
    const on = parseBool(value);
    if (on === undefined) {
      const cause = `strconv.ParseBool: parsing ${JSON.stringify(value)}: invalid syntax`;
      return err(`invalid value of ${name}=${value}, err: ${cause}`);
    }
    requested.set(name, on);
  }
  const invalid = [...requested.keys()].find((name) => !(name in GATES) && !(name in STAGE_SWITCHES));
  return invalid === undefined
    ? ok(new FeatureGates(requested))
    : err(`unrecognized feature gate: ${invalid}`);
}

function halves(part: string): [string, string | undefined] {
  const at = part.indexOf("=");
  return at === -1 ? [part, undefined] : [part.slice(0, at).trim(), part.slice(at + 1).trim()];
}
