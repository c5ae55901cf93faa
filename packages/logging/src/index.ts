/** The structured log of a server: levels, sampling, outputs and rotation. */

export { drainOutputs } from "./fd-output.ts";
export { isPersonReading, jsonLine, type LineFormat, log, plainLine, timeText } from "./line-format.ts";
export { LineLogger, parseLevel } from "./line-logger.ts";
export { defaultLog, openLog } from "./open-log.ts";
export { RotatingFile } from "./rotating-file.ts";
export { parseRotationConfig, type RotationConfig } from "./rotation-config.ts";
export { nowMicros, Timestamps } from "./timestamp.ts";
