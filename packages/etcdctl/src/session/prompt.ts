/** Prompts for a text in the terminal without showing what is typed. */

import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { EXIT_NO_PASSWORD } from "../exit-codes.ts";
import { nextLine } from "../input/lines.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;

export async function askPassword(prompt: string): Promise<string> {
  process.stdout.write(prompt);
  const giveUp = () => process.exit(EXIT_NO_PASSWORD);
  for (const signal of SIGNALS) process.once(signal, giveUp);
  const typed = process.stdin.isTTY ? await hiddenLine(giveUp) : await nextLine();
  for (const signal of SIGNALS) process.off(signal, giveUp);
  process.stdout.write("\n");
  return typed ?? "";
}

function hiddenLine(giveUp: () => void): Promise<string> {
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: process.stdin, output: silent, terminal: true });
  let typed = "";
  lines.once("line", (line) => {
    typed = line;
    lines.close();
  });
  lines.once("SIGINT", () => {
    lines.close(); // gives the terminal back
    giveUp();
  });
  return new Promise((resolve) => lines.once("close", () => resolve(typed)));
}
