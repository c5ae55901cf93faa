/** Only tests import the program, to compare its commands with upstream's. */

export { ROOT } from "./commands/root.ts";
