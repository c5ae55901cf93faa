/** What command-line programs share: commands and flags, kinds of values, and forms of output. */

export * from "./command/command.ts";
export { completionCommand } from "./command/completion.ts";
export { limitExitTime } from "./command/exit-deadline.ts";
export * from "./command/flag-table.ts";
export { parseFlagValue } from "./command/flag-value.ts";
export { helpText, optionsText, suggestions, usageText } from "./command/help.ts";
export { ignoreSignals, ignoringSignals } from "./command/ignored-signals.ts";
export { flagsOf, type Parsed, parse } from "./command/parse.ts";
export { PROCESS_TERMINAL, runProgram, type Terminal } from "./command/program.ts";
export { endWithOutput } from "./output/broken-output.ts";
export * from "./output/printer.ts";
export { Progress } from "./output/progress.ts";
export { outputWidth, tableText } from "./output/table.ts";
export { nearestName } from "./values/nearest.ts";
export * from "./values/number.ts";
