/** The commands, for tests. */

export { ROOT } from "./commands/root.ts";
