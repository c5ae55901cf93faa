/** The commands, for tests, and the password prompt, for `benchmark`. */

export { ROOT } from "./commands/root.ts";
export { askPassword } from "./session/prompt.ts";
