/**
 * `elect NAME PROPOSAL` campaigns and leads until it gets a signal. `elect -l NAME` shows the
 * leader.
 */

import { HERE } from "@etcd-ts/base";
import { errorText, WaitQueue } from "@etcd-ts/client";
import { type Command, CommandError, command, EXIT_ERROR } from "@etcd-ts/command-line";
import { ERRORS, EtcdError } from "@etcd-ts/proto";
import { wordBytes } from "../input/word-bytes.ts";
import { logLine } from "../session/client-log.ts";
import { Interruption, whileOwning } from "../session/ownership.ts";
import { action, type Session } from "../session/session.ts";
import { badArguments } from "./arguments.ts";
import { rangeOutput } from "./get.ts";
import { SESSION_SECONDS } from "./lock.ts";

export const electCommand: Command = command({
  name: "elect",
  use: "elect <election-name> [proposal] [flags]",
  text: "Observes and participates in leader election",
  group: "Concurrency commands",
  flags: { listen: ["bool", false, "observation mode", { short: "l" }] },
  run: action(async (session, args) => {
    const [name, proposal] = args;
    if (name === undefined || args.length > 2)
      throw badArguments("elect takes one election name argument and an optional proposal argument");
    if (session.flags.listen) {
      if (proposal !== undefined) throw badArguments("proposal given but -l is set");
      return observe(session, name);
    }
    if (proposal === undefined) throw badArguments("no proposal argument but -l not set");
    return campaign(session, name, proposal);
  }),
});

async function observe(session: Session, name: string): Promise<void> {
  const client = await session.client();
  let interruption: Interruption | undefined;
  try {
    for await (const leader of new WaitQueue(client, wordBytes(name)).owners()) {
      // A signal before the first response ends the program like any other.
      if (interruption === undefined) {
        interruption = new Interruption();
        void interruption.came.then(() => client.close());
      }
      if (leader.kvs.length > 0) session.print(rangeOutput(leader, session.hex));
    }
  } catch (error) {
    if (interruption?.signal.aborted) return;
    const isLoginMissing = error instanceof EtcdError && error.row === ERRORS.userEmpty;
    if (isLoginMissing) throw new CommandError(EXIT_ERROR, errorText(error));
    logLine(HERE, "warn", "etcd-client", "cannot observe the election", { error: errorText(error) });
    throw new CommandError(EXIT_ERROR, "elect: observer lost");
  }
}

async function campaign(session: Session, name: string, proposal: string): Promise<void> {
  const client = await session.client();
  const claim = {
    name: wordBytes(name),
    value: wordBytes(proposal),
    ttlSeconds: SESSION_SECONDS,
    expiredText: "elect: session expired",
  };
  await whileOwning(client, claim, (own, ended) => {
    session.print(rangeOutput(own, session.hex));
    return ended();
  });
}
