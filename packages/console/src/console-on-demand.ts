/** The server side of the web console, in a bundle of its own. The page is `console-page`. */

import { loopbackConsole } from "./loopback-console.ts";
import { memberConsole } from "./member-console.ts";

export const consoles = { loopback: loopbackConsole, member: memberConsole };
