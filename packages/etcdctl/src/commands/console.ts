/** `console` */

import { X509Certificate } from "node:crypto";
import { errorMessage } from "@etcd-ts/base";
import { type Command, CommandError, command, EXIT_ERROR } from "@etcd-ts/command-line";
import { Interruption } from "../session/ownership.ts";
import { secureOptions } from "../session/secure-options.ts";
import { observerOf } from "../session/server-metrics.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";

export const consoleCommand: Command = command({
  name: "console",
  use: "console [flags]",
  text: "Serves a web console for the cluster on the loopback address",
  group: "Utility commands",
  isOwn: true,
  flags: {
    port: ["int", 0, "port to listen on (default: any free port)"],
    "read-only": ["bool", false, "reject changes through the console"],
  },
  run: action(async (session, args) => {
    if (args.length > 0) throw badArguments("console command takes no arguments");
    const port = session.flags.port;
    if (port < 0 || port > 65_535) throw badArguments("--port must be between 0 and 65535");
    const client = await session.connect(await session.endpoints(), await session.credentials(), {
      isQuiet: true,
    });
    const { endpoints, get: httpGet } = await observerOf(session, client);
    const { consoles } = await import("@etcd-ts/console");
    const options = {
      client,
      endpoints,
      httpGet,
      port,
      isReadOnly: session.flags["read-only"],
      user: await userOf(session),
      onUnexpected: console.error,
    };
    const served = await consoles.loopback(options).catch((error) => {
      throw new CommandError(EXIT_ERROR, errorMessage(error));
    });
    const { came } = new Interruption();
    process.stdout.write(`${served.link}\n`);
    process.stderr.write("Open this link in a browser. It works once. Ctrl-C stops the console.\n");
    await came;
    served.close();
  }),
});

/** The page needs the name to look up the user's key ranges. The API has no call that tells it. */
async function userOf(session: Session): Promise<string> {
  const claims = session.flags["auth-jwt-token"].split(".")[1];
  if (claims !== undefined) {
    try {
      return String(JSON.parse(Buffer.from(claims, "base64url").toString()).username ?? "");
    } catch {
      throw badArguments("--auth-jwt-token is not a JSON Web Token");
    }
  }
  const { cert } = secureOptions(session);
  // On Node 20, `toLegacyObject` breaks `node:tls` if that has not been loaded yet.
  const commonName = cert && new X509Certificate(cert).subject?.match(/(?<=^CN=).*/gm)?.at(-1);
  return (await session.credentials())?.user ?? commonName?.replace(/\\(.)/g, "$1") ?? "";
}
