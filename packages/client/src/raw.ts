/**
 * The published entry point `/raw`: what calls of `etcd.raw` and custom transports need. It follows
 * the protocol, and can change with it.
 */

export {
  AlarmAction,
  AlarmType,
  Code,
  CompareResult,
  CompareTarget,
  DowngradeAction,
  decodeEvent,
  decodeKeyValue,
  EventType,
  FilterType,
  PermissionType,
  type ResponseHeader,
  SortOrder,
  SortTarget,
} from "@etcd-ts/proto";
export type { Channel, ChannelCall, ChannelCallOptions, ChannelListener } from "./rpc/channel.ts";
export type { ClientStream } from "./rpc/client-stream.ts";
export type { RawApi } from "./rpc/raw-api.ts";
export type { CallOptions } from "./rpc/rpc-client.ts";
