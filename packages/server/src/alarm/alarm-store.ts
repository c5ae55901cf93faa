/**
 * Alarms: conditions under which members reject requests until an operator clears them. An alarm is
 * identified by type and member. Alarms are kept in memory and in bucket `alarm`, where the key is
 * the encoded `AlarmMember` and the value is empty (`formats.md`). Permanent.
 *
 * Only the applier changes them, so that all members have the same alarms.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import { decodeAlarmMember, encodeAlarmMember } from "@etcd-ts/proto";
import type { Backend } from "@etcd-ts/storage";

export const ALARM_NONE = 0;
export const ALARM_NOSPACE = 1;
export const ALARM_CORRUPT = 2;

export interface AlarmRecord {
  readonly memberId: bigint;
  /** A number of the wire enum. Unknown numbers are kept and listed too. */
  readonly alarm: number;
}

export class AlarmStore {
  /** The alarms are keyed by type, and then by member id. */
  private readonly alarms = new Map<number, Map<bigint, AlarmRecord>>();
  /** All alarms that were raised since the start, also those cleared since. For metrics. */
  private readonly seen = new Map<string, AlarmRecord>();

  constructor(private readonly backend: Backend) {}

  /** Loads a key of the bucket at start. */
  restore(key: Uint8Array): void {
    const { memberId, alarm } = decodeAlarmMember(key);
    this.remember({ memberId, alarm });
  }

  /** Whether any member has raised this alarm. */
  isActive(type: number): boolean {
    return this.alarms.has(type);
  }

  /** Raises an alarm. If it is raised already, nothing changes. */
  activate(memberId: bigint, type: number): AlarmRecord {
    const existing = this.alarms.get(type)?.get(memberId);
    if (existing !== undefined) return existing;
    const record = { memberId, alarm: type };
    this.remember(record);
    this.backend.put("alarm", encodeAlarmMember(record), EMPTY_BYTES);
    return record;
  }

  /** Clears an alarm. Returns undefined if it was not raised. */
  deactivate(memberId: bigint, type: number): AlarmRecord | undefined {
    const ofType = this.alarms.get(type);
    const record = ofType?.get(memberId);
    if (ofType === undefined || record === undefined) return undefined;
    ofType.delete(memberId);
    if (ofType.size === 0) this.alarms.delete(type);
    this.backend.delete("alarm", encodeAlarmMember(record));
    return record;
  }

  /** Returns all alarms, or those of one type. */
  list(type: number): readonly AlarmRecord[] {
    if (type !== ALARM_NONE) return [...(this.alarms.get(type)?.values() ?? [])];
    return [...this.alarms.values()].flatMap((ofType) => [...ofType.values()]);
  }

  everSeen(): readonly AlarmRecord[] {
    return [...this.seen.values()];
  }

  has(memberId: bigint, type: number): boolean {
    return this.alarms.get(type)?.has(memberId) === true;
  }

  private remember(record: AlarmRecord): void {
    this.seen.set(`${record.alarm} ${record.memberId}`, record);
    const ofType = this.alarms.get(record.alarm) ?? new Map<bigint, AlarmRecord>();
    ofType.set(record.memberId, record);
    this.alarms.set(record.alarm, ofType);
  }
}
