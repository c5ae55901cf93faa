/**
 * The world of an interaction trace: nodes 1..n, one list of messages in flight, one output.
 * Nothing happens by itself: each method does what one directive requests.
 */

import { isEmptyHardState, Message, type MessageType } from "@etcd-ts/proto";
import type { Ready } from "../../core/raw-node.ts";
import { isLocalTarget } from "../../message-kinds.ts";
import {
  describeEntry,
  describeHardState,
  describeMessage,
  describeMessageType,
  describeSnapshot,
} from "../../text/describe.ts";
import { CommandError } from "./arguments.ts";
import { Output } from "./output.ts";
import type { TraceNode } from "./trace-node.ts";

export interface Recipient {
  readonly id: bigint;
  readonly drop: boolean;
}

export class Environment {
  readonly output = new Output();
  readonly nodes: TraceNode[] = [];
  readonly inFlight: Message[] = [];

  nodeOf(id: bigint): TraceNode {
    const node = this.nodes[Number(id) - 1];
    if (node === undefined) throw new CommandError(`no node ${id}`);
    return node;
  }

  processReady(it: TraceNode): void {
    const ready = it.node.ready();
    this.output.write(describeReady(ready));
    const asynchronous = it.config.asyncStorageWrites;
    if (!asynchronous) {
      it.write(ready.hardState, ready.entries, ready.snapshot);
      it.apply(ready.committedEntries);
    }
    for (const message of ready.messages) this.route(it, message);
    if (!asynchronous) it.node.advance();
  }

  private route(it: TraceNode, message: Message): void {
    const type = describeMessageType(message.type);
    if (type === "MsgStorageAppend") it.appendWork.push(message);
    else if (type === "MsgStorageApply") it.applyWork.push(message);
    else this.inFlight.push(message);
  }

  processAppendThread(it: TraceNode): void {
    const message = it.appendWork.shift();
    if (message === undefined) {
      this.output.write("no append work to perform");
      return;
    }
    const { term, vote, commit } = message;
    this.processWork(message, () => it.write({ term, vote, commit }, message.entries, message.snapshot));
  }

  processApplyThread(it: TraceNode): void {
    const message = it.applyWork.shift();
    if (message === undefined) {
      this.output.write("no apply work to perform");
      return;
    }
    this.processWork(message, () => it.apply(message.entries));
  }

  private processWork(message: Message, work: () => void): void {
    const { responses } = message;
    const bare = Object.assign(new Message(message.type), message, { responses: [] });
    this.output.writeLine("Processing:");
    this.output.writeLine(describeMessage(bare));
    work();
    this.output.writeLine("Responses:");
    for (const response of responses) this.output.writeLine(describeMessage(response));
    this.inFlight.push(...responses);
  }

  /** Returns the number of messages that were handled. */
  deliver(recipients: readonly Recipient[], type: string | undefined): number {
    let count = 0;
    for (const recipient of recipients) {
      const messages = this.takeMessages(recipient, type);
      for (const message of messages) this.deliverOne(recipient, message);
      count += messages.length;
    }
    return count;
  }

  private deliverOne({ id, drop }: Recipient, message: Message): void {
    if (drop) {
      this.output.writeLine(`dropped: ${describeMessage(message)}`);
      return;
    }
    this.output.writeLine(describeMessage(message));
    const rejection = this.nodeOf(id).node.step(message);
    if (rejection !== undefined) this.output.writeLine(rejection);
  }

  /**
   * Removes and returns the messages for `recipient`. A node's messages to itself cannot get lost.
   */
  private takeMessages({ id, drop }: Recipient, type: string | undefined): Message[] {
    const taken: Message[] = [];
    const rest: Message[] = [];
    for (const message of this.inFlight) {
      const wanted = message.to === id && (type === undefined || typeName(message.type) === type);
      (wanted && !(drop && isLocal(message)) ? taken : rest).push(message);
    }
    this.inFlight.splice(0, this.inFlight.length, ...rest);
    return taken;
  }

  hasMessagesFor(id: bigint): boolean {
    return this.inFlight.some((it) => it.to === id);
  }

  /** Handles all work on `nodes` until none is left. */
  stabilize(nodes: readonly TraceNode[]): void {
    for (let busy = true; busy; ) {
      busy = false;
      const pass = (has: (it: TraceNode) => boolean, title: string, work: (it: TraceNode) => void): void => {
        for (const it of nodes) {
          if (!has(it)) continue;
          busy = true;
          this.output.writeLine(`> ${it.id} ${title}`);
          work(it);
        }
      };
      pass(
        (it) => it.node.hasReady(),
        "handling Ready",
        (it) => this.output.indented(() => this.processReady(it)),
      );
      pass(
        (it) => this.hasMessagesFor(it.id),
        "receiving messages",
        (it) => this.output.indented(() => this.deliver([{ id: it.id, drop: false }], undefined)),
      );
      pass(
        (it) => it.appendWork.length > 0,
        "processing append thread",
        (it) => {
          while (it.appendWork.length > 0) this.output.indented(() => this.processAppendThread(it));
        },
      );
      pass(
        (it) => it.applyWork.length > 0,
        "processing apply thread",
        (it) => {
          while (it.applyWork.length > 0) this.output.indented(() => this.processApplyThread(it));
        },
      );
    }
  }

  writeLog(it: TraceNode): void {
    const first = it.storage.firstIndex();
    const last = it.storage.lastIndex();
    if (first > last) {
      this.output.write(`log is empty: first index=${first}, last index=${last}`);
      return;
    }
    for (const entry of it.storage.entries(first, last + 1, Number.POSITIVE_INFINITY) ?? []) {
      this.output.writeLine(describeEntry(entry));
    }
  }
}

function typeName(type: MessageType): string {
  return describeMessageType(type);
}

function isLocal(message: Message): boolean {
  return message.from === message.to || isLocalTarget(message.from) || isLocalTarget(message.to);
}

/**
 * A `Ready` as traces show it: the parts that are set, with one line for each entry and message.
 */
function describeReady(ready: Ready): string {
  let text = "";
  if (ready.softState !== undefined) {
    text += `Lead:${ready.softState.lead} State:${ready.softState.state}\n`;
  }
  if (!isEmptyHardState(ready.hardState)) text += `HardState ${describeHardState(ready.hardState)}\n`;
  if (ready.readStates.length > 0) text += `ReadStates [${ready.readStates.map(describeRead).join(" ")}]\n`;
  text += section("Entries:", ready.entries.map(describeEntry));
  if (ready.snapshot !== undefined) text += `Snapshot ${describeSnapshot(ready.snapshot)}\n`;
  text += section("CommittedEntries:", ready.committedEntries.map(describeEntry));
  text += section(
    "Messages:",
    ready.messages.map((it) => describeMessage(it)),
  );
  return text === "" ? "<empty Ready>" : `Ready MustSync=${ready.mustSync}:\n${text}`;
}

function describeRead(read: Ready["readStates"][number]): string {
  return `{${read.index} [${[...(read.context ?? [])].join(" ")}]}`;
}

function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : `${title}\n${lines.map((line) => `${line}\n`).join("")}`;
}
