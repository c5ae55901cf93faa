/** Reads the SETTINGS of a peer. Unknown settings are ignored. */

import {
  type ConnectionError,
  connectionError,
  ErrorCode,
  Flag,
  type Frame,
  MAX_FRAME_BYTES,
  readUint32,
  Setting,
  WINDOW_BYTES_MAX,
} from "./frame.ts";

const SETTING_BYTES = 6;

/** If a setting comes twice, the last value counts. Undefined: it did not come. */
export class PeerSettings {
  headerTableBytes: number | undefined = undefined;
  /** The smallest value in the frame: our encoder must announce that its table was that small. */
  headerTableBytesLeast = Number.POSITIVE_INFINITY;
  streamWindowBytes: number | undefined = undefined;
  concurrentStreamsMax: number | undefined = undefined;
  /** Only a client may set this to true. */
  enablesPush: boolean | undefined = undefined;
}

/** Returns undefined for an acknowledgement. */
export function readSettings(frame: Frame): PeerSettings | ConnectionError | undefined {
  const { bytes, start, end, length } = frame;
  const ack = frame.has(Flag.ACK);
  if (length % SETTING_BYTES !== 0 || (ack && length !== 0)) {
    return connectionError(ErrorCode.FRAME_SIZE_ERROR, "SETTINGS of wrong length");
  }
  if (ack) return undefined;
  const settings = new PeerSettings();
  for (let at = start; at < end; at += SETTING_BYTES) {
    const violation = take(settings, (bytes[at]! << 8) | bytes[at + 1]!, readUint32(bytes, at + 2));
    if (violation !== undefined) return violation;
  }
  return settings;
}

function take(settings: PeerSettings, id: number, value: number): ConnectionError | undefined {
  switch (id) {
    case Setting.HEADER_TABLE_SIZE:
      settings.headerTableBytes = value;
      settings.headerTableBytesLeast = Math.min(settings.headerTableBytesLeast, value);
      return undefined;
    case Setting.INITIAL_WINDOW_SIZE:
      settings.streamWindowBytes = value;
      if (value <= WINDOW_BYTES_MAX) return undefined;
      return connectionError(ErrorCode.FLOW_CONTROL_ERROR, "initial window too large");
    case Setting.MAX_CONCURRENT_STREAMS:
      settings.concurrentStreamsMax = value;
      return undefined;
    case Setting.ENABLE_PUSH:
      settings.enablesPush = value === 1;
      return value <= 1
        ? undefined
        : connectionError(ErrorCode.PROTOCOL_ERROR, "ENABLE_PUSH is neither 0 nor 1");
    case Setting.MAX_FRAME_SIZE:
      // we never send larger frames
      if (value >= MAX_FRAME_BYTES && value < 2 ** 24) return undefined;
      return connectionError(ErrorCode.PROTOCOL_ERROR, "MAX_FRAME_SIZE out of range");
    default:
      return undefined;
  }
}
