/**
 * `txn`: reads comparisons, the requests if they succeed, and the requests if they fail from
 * standard input. A blank line ends each part.
 */

import { type Command, CommandError, command, type Program, parse, usageText } from "@etcd-ts/command-line";
import { isPersonReading } from "@etcd-ts/logging";
import {
  type Compare,
  createRequestOp,
  KVService,
  type RequestOp,
  type ResponseOp,
  type TxnResponse,
  TxnResponseCodec,
} from "@etcd-ts/proto";
import { EXIT_BAD_INPUT } from "../exit-codes.ts";
import { compareOf } from "../input/compare-line.ts";
import { nextLine } from "../input/lines.ts";
import { splitWords } from "../input/words.ts";
import { field, headerFields } from "../output/fields.ts";
import { jsonText, messageJson } from "../output/go-json.ts";
import { messageFormats, type Printable } from "../output/printable.ts";
import type { Text } from "../output/text.ts";
import { action } from "../session/session.ts";
import { badArguments } from "./arguments.ts";
import { type DelFlags, delCommand, deleteOutput, deleteRequest } from "./del.ts";
import { type GetFlags, getCommand, rangeOutput, rangeRequest } from "./get.ts";
import { type PutFlags, putCommand, putOutput, putRequest } from "./put.ts";

export const txnCommand: Command = command({
  name: "txn",
  use: "txn [options] [flags]",
  text: "Txn processes all the requests in one transaction",
  more: `Standard input has three parts, each ended by an empty line: comparisons, success requests and failure requests.
With -i, etcdctl prompts for each part.

  etcdctl txn <<<$'value("greeting") = "hello"\\n\\nput greeting "hello again"\\n\\nget greeting\\n'

Keys are compared by value, create, mod or ver, with =, !=, < or >. Requests are get, put and del, with their flags.`,
  group: "Key-value commands",
  flags: {
    interactive: ["bool", false, "Input transaction in interactive mode", { short: "i" }],
  },
  run: action(async (session, args) => {
    if (args.length !== 0) throw badArguments("txn command does not accept argument");
    await session.client(); // a user without access is not prompted
    const isInteractive = session.flags.interactive;
    // Skipping a line of a script would run the requests without one of their conditions.
    const isTyped = isInteractive && process.stdin.isTTY && isPersonReading();
    let hasSkippedLine = false;
    const section = async <T>(title: string, example: string, read: (line: string) => T): Promise<T[]> => {
      if (isInteractive) process.stdout.write(`${title}:\n`);
      if (isTyped) process.stderr.write(`  (for example: ${example}; an empty line ends this part)\n`);
      const items: T[] = [];
      for (;;) {
        const line = (await nextLine())?.trim();
        if (line === undefined) throw new CommandError(EXIT_BAD_INPUT, "EOF");
        if (line === "") return items;
        try {
          items.push(read(line));
        } catch (error) {
          if (!isTyped || !(error instanceof CommandError)) throw error;
          process.stderr.write(`${error.message}\nEnter the line again.\n`);
          hasSkippedLine = true;
        }
      }
    };
    const compare: Compare[] = await section("compares", 'value("key") = "old"', compareOf);
    const success = await section("success requests (get, put, del)", "put key new", operationOf);
    const failure = await section("failure requests (get, put, del)", "get key", operationOf);
    // In pasted text, the line after a mistake is not its correction.
    if (hasSkippedLine) {
      process.stderr.write("Run the transaction without the rejected lines? [y/N] ");
      const answer = await nextLine();
      if (answer?.trim() !== "y") throw new CommandError(EXIT_BAD_INPUT, "txn canceled");
    }
    const request = { compare, success, failure };
    const response = await session.unary(KVService.methods.txn, request, { unlimited: true });
    session.print(txnOutput(response, session.hex));
  }),
});

/** The commands that are valid in a txn. */
const OPERATIONS: Program = {
  repeatsUsageErrors: false,
  hasOptionsCommand: true,
  ...command({ name: "", text: "", commands: [getCommand, putCommand, delCommand] }),
};

function operationOf(line: string): RequestOp {
  const words = splitWords(line);
  if (words.length < 2) throw new CommandError(EXIT_BAD_INPUT, `invalid txn compare request: ${line}`);
  const parsed = parse(OPERATIONS, words);
  if (parsed.kind !== "run") {
    if (parsed.kind === "rejected") process.stderr.write(`${usageText(OPERATIONS, parsed.path)}\n`);
    throw new CommandError(EXIT_BAD_INPUT, `invalid txn request: ${line}`);
  }
  const { args, flags } = parsed;
  switch (parsed.command) {
    case getCommand:
      return createRequestOp({
        case: "requestRange",
        value: withDefaults("requestRange", rangeRequest(args, flags as GetFlags)),
      });
    case putCommand:
      return createRequestOp({
        case: "requestPut",
        value: withDefaults("requestPut", putRequest(args, flags as PutFlags)),
      });
    default:
      return createRequestOp({
        case: "requestDeleteRange",
        value: withDefaults("requestDeleteRange", deleteRequest(args, flags as DelFlags)),
      });
  }
}

const REQUEST_CODECS = {
  requestRange: KVService.methods.range.request,
  requestPut: KVService.methods.put.request,
  requestDeleteRange: KVService.methods.deleteRange.request,
} as const;

function withDefaults<K extends keyof typeof REQUEST_CODECS>(
  kind: K,
  request: Parameters<(typeof REQUEST_CODECS)[K]["create"]>[0],
): ReturnType<(typeof REQUEST_CODECS)[K]["create"]> {
  const codec = REQUEST_CODECS[kind];
  // The codec and the request have the same type, but the compiler loses that in the table lookup.
  return codec.create(request as never) as ReturnType<(typeof REQUEST_CODECS)[K]["create"]>;
}

export function txnOutput(response: TxnResponse, hex: boolean): Printable {
  const { header, succeeded, responses } = response;
  return {
    ...messageFormats(TxnResponseCodec, response),
    simple: () => [
      succeeded ? "SUCCESS\n" : "FAILURE\n",
      ...responses.flatMap((one): Text => ["\n", ...outputOf(one, hex).simple()]),
    ],
    fields: () => {
      const parts = responses.map((one) => outputOf(one, hex).fields!()).join("");
      return `${headerFields(header, hex)}${field("Succeeded", succeeded)}${parts}`;
    },
    // Go has a wrapper with its own name for each type of response.
    json: () =>
      jsonText({
        header: messageJson("etcdserverpb.ResponseHeader", header ?? {}),
        succeeded: succeeded || undefined,
        responses:
          responses.length === 0
            ? undefined
            : responses.map((one) => ({ Response: messageJson("etcdserverpb.ResponseOp", one) })),
      }),
  };
}

function outputOf(response: ResponseOp, hex: boolean): Printable {
  switch (response.case) {
    case "responseRange":
      return rangeOutput(response.value, hex);
    case "responsePut":
      return putOutput(response.value, hex);
    case "responseDeleteRange":
      return deleteOutput(response.value, hex);
    case "responseTxn":
      return txnOutput(response.value, hex);
    default:
      return { simple: () => [], fields: () => "", json: () => "{}" };
  }
}
