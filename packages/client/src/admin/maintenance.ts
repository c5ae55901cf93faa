/** The Maintenance service, and compaction. */

import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  type HashKVResponse,
  type StatusResponse,
} from "@etcd-ts/proto";
import type { RawApi } from "../rpc/raw-api.ts";
import { isError, isUnsent } from "../rpc/request-error.ts";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import { check, ID, OBJECT, oneOf, POSITIVE, STRING } from "../runtime/arguments.ts";

/** The options of a call that concerns one member. */
export interface MemberOptions extends RequestOptions {
  /** The member's client URL. Default: whichever member the client currently uses. */
  readonly endpoint?: string | undefined;
}

/** An active alarm. */
export interface Alarm {
  readonly memberId: bigint;
  readonly type: "NOSPACE" | "CORRUPT";
}

/** Status, compaction, backups and alarms: `etcd.maintenance`. */
export class Maintenance {
  private readonly raw: RawApi;
  private readonly endpoints: () => readonly string[];

  /** @internal */
  constructor(raw: RawApi, endpoints: () => readonly string[]) {
    this.raw = raw;
    this.endpoints = endpoints;
  }

  /** A member's version, database size in bytes, leader and raft position. Needs no quorum. */
  status(options?: MemberOptions): Promise<StatusResponse> {
    return this.raw.maintenance.status({}, options);
  }

  /** Discards the history before `revision`. With `physical`, waits until it has been removed. */
  async compact(
    revision: number,
    options: RequestOptions & { readonly physical?: boolean } = {},
  ): Promise<void> {
    const { physical, ...call } = check("options", options, OBJECT);
    await this.raw.kv.compact({ revision: check("revision", revision, POSITIVE), physical }, call);
  }

  /** Shrinks one member's database file. It has no default timeout. */
  async defragment(options: MemberOptions = {}): Promise<void> {
    check("options", options, OBJECT);
    await this.raw.maintenance.defragment({}, { timeoutMs: Number.POSITIVE_INFINITY, ...options });
  }

  /** A checksum of one member's keys up to `revision`, for comparing members. */
  async hashKv(options: MemberOptions & { readonly revision?: number } = {}): Promise<HashKVResponse> {
    const { revision, ...call } = check("options", options, OBJECT);
    return await this.raw.maintenance.hashKv({ revision }, call);
  }

  /** A checksum of one member's whole database. */
  async hash(options?: MemberOptions): Promise<number> {
    return (await this.raw.maintenance.hash({}, options)).hash;
  }

  /**
   * The chunks of a backup for `etcdutl snapshot restore`. It has no default timeout.
   *
   * ```ts
   * await writeFile("backup.db", etcd.maintenance.snapshot());
   * ```
   */
  async *snapshot(options?: MemberOptions): AsyncIterable<Uint8Array> {
    for await (const { blob } of this.raw.maintenance.snapshot({}, options)) yield blob;
  }

  /** The active alarms of all members. */
  async alarms(options?: RequestOptions): Promise<Alarm[]> {
    const { alarms } = await this.raw.maintenance.alarm({ action: AlarmAction.GET }, options);
    return alarms.map(({ memberId, alarm }) => ({
      memberId,
      type: alarm === AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT",
    }));
  }

  /** Clears an alarm. */
  async disarm(alarm: Alarm, options?: RequestOptions): Promise<void> {
    const memberId = check("memberId", alarm?.memberId, ID);
    const type = AlarmType[check("type", alarm.type, oneOf("NOSPACE", "CORRUPT"))];
    await this.raw.maintenance.alarm({ action: AlarmAction.DEACTIVATE, memberId, alarm: type }, options);
  }

  /** Transfers the leadership to a member. The current leader must be among the endpoints. */
  async moveLeader(targetId: bigint, options: RequestOptions = {}): Promise<void> {
    check("options", options, OBJECT);
    check("targetId", targetId, ID);
    let failure: unknown;
    for (const endpoint of this.endpoints()) {
      try {
        await this.raw.maintenance.moveLeader({ targetId }, { ...options, endpoint });
        return;
      } catch (error) {
        if (!isError(error, "notLeader") && !isUnsent(error)) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  /** Checks whether the cluster can be downgraded to a version such as `"3.6"`. */
  async validateDowngrade(version: string, options?: RequestOptions): Promise<void> {
    check("version", version, STRING);
    await this.raw.maintenance.downgrade({ action: DowngradeAction.VALIDATE, version }, options);
  }

  /** Starts a downgrade. */
  async enableDowngrade(version: string, options?: RequestOptions): Promise<void> {
    check("version", version, STRING);
    await this.raw.maintenance.downgrade({ action: DowngradeAction.ENABLE, version }, options);
  }

  /** Cancels a downgrade. */
  async cancelDowngrade(options?: RequestOptions): Promise<void> {
    await this.raw.maintenance.downgrade({ action: DowngradeAction.CANCEL }, options);
  }
}
