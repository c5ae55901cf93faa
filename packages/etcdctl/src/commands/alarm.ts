/** `alarm list|disarm` */

import { type Command, command } from "@etcd-ts/command-line";
import {
  AlarmAction,
  type AlarmMember,
  type AlarmResponse,
  AlarmResponseCodec,
  AlarmType,
  createAlarmResponse,
  MaintenanceService,
} from "@etcd-ts/proto";
import { field, headerFields } from "../output/fields.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import { action } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

const NAMES: Readonly<Record<number, string>> = {
  [AlarmType.NONE]: "NONE",
  [AlarmType.NOSPACE]: "NOSPACE",
  [AlarmType.CORRUPT]: "CORRUPT",
};

export function alarmName(alarm: number): string {
  return NAMES[alarm] ?? String(alarm);
}

function alarmOutput(response: AlarmResponse, hex: boolean): Printable {
  const { header, alarms } = response;
  return {
    ...messageFormats(AlarmResponseCodec, response),
    simple: () => alarms.map(alarmLine),
    fields: () => {
      const parts = alarms.map(
        ({ memberId, alarm }) =>
          `${field("MemberID", hex ? memberId.toString(16) : memberId)}${field("AlarmType", alarmName(alarm))}\n`,
      );
      return `${headerFields(header, hex)}${parts.join("")}`;
    },
  };
}

/** The line has two spaces between its fields, like that of upstream's etcdctl 3.7.1. */
function alarmLine({ memberId, alarm }: AlarmMember): string {
  return `memberID:${memberId}  alarm:${alarmName(alarm)}\n`;
}

const listCommand = command({
  name: "list",
  text: "Lists all alarms",
  run: action(async (session, args) => {
    if (args.length > 0) throw badArguments("alarm list command accepts no arguments");
    const request = { action: AlarmAction.GET, alarm: AlarmType.NONE };
    session.print(alarmOutput(await session.unary(MaintenanceService.methods.alarm, request), session.hex));
  }),
});

const disarmCommand = command({
  name: "disarm",
  text: "Disarms all alarms",
  run: action(async (session, args) => {
    if (args.length > 0) throw badArguments("alarm disarm command accepts no arguments");
    const { alarm } = MaintenanceService.methods;
    const raised = await session.unary(alarm, { action: AlarmAction.GET, alarm: AlarmType.NONE });
    const disarmed = createAlarmResponse(); // without a header, like upstream's
    for (const { memberId, alarm: type } of raised.alarms) {
      const request = { action: AlarmAction.DEACTIVATE, memberId, alarm: type };
      const response = await session.unary(alarm, request);
      disarmed.alarms.push(...response.alarms);
    }
    session.print(alarmOutput(disarmed, session.hex));
  }),
});

export const alarmCommand: Command = command({
  name: "alarm",
  text: "Alarm related commands",
  group: "Cluster maintenance commands",
  commands: [disarmCommand, listCommand],
});
