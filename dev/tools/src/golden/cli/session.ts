/**
 * Runs the steps of one case and returns its transcript.
 *
 * Results are kept as bytes until the case has ended, because an id that is
 * captured late must also be masked where it was printed early.
 */

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Member, until } from "@etcd-ts/harness";
import { type Action, type Case, type Command, splitWords } from "./case-file.ts";
import { Cluster } from "./cluster.ts";
import { Masker, visible } from "./mask.ts";

const COMMAND_TIMEOUT_MS = 60_000;
const UNTIL_TIMEOUT_MS = 30_000;
// On a busy machine a short --command-timeout may end before the first attempt to
// connect has: then the log line shows nothing, and the command is run again.
const NOT_YET_CONNECTED = /while waiting for connections to become ready/;
const SIZES: Record<string, number> = { none: 0, single: 1, tls: 1, three: 3 };

interface Result {
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** The exit code, the name of a signal, or `timeout`. */
  readonly exit: string;
}

interface Running {
  readonly child: ChildProcessWithoutNullStreams;
  readonly stdout: Buffer[];
  readonly stderr: Buffer[];
  result(timeoutMs: number): Promise<Result>;
}

export class Session {
  blocks: (() => string)[] = []; // functions that render a part of the transcript once all ids are known
  background = new Map<string, Running & { step: Command }>();
  variables = new Map<string, string>();
  masker = new Masker();
  private readonly workDir = mkdtempSync(join(tmpdir(), "golden-"));
  private readonly testCase: Case;
  private readonly ctlBinDir: string;
  private readonly cluster: Cluster;

  constructor(testCase: Case, serverBinDir: string, ctlBinDir: string) {
    this.testCase = testCase;
    this.ctlBinDir = ctlBinDir;
    const isTls = testCase.header.topology === "tls";
    this.cluster = new Cluster({
      program: join(serverBinDir, "etcd"),
      cwd: this.workDir,
      clientScheme: isTls ? "https" : "http",
      flags: ["--unsafe-no-fsync", ...(isTls ? ["--auto-tls"] : []), ...splitWords(testCase.header.server)],
    });
  }

  async run() {
    const size = SIZES[this.testCase.header.topology]!;
    if (size > 0) {
      await this.cluster.start(size);
      this.masker.addId("cluster", this.cluster.clusterId);
      for (const [i, member] of this.cluster.members.entries()) this.knowMember(member, this.cluster.ids[i]);
    }
    this.masker.addLiteral(this.workDir, "<dir>");
    for (const step of this.testCase.steps) {
      if ("command" in step) await this[step.kind](step);
      else await this[step.kind](step);
    }
    for (const name of this.background.keys()) await this.stop({ args: [name] });
    const title = `# ${this.testCase.header.title}\n`;
    return [title, ...this.blocks.map((render) => render())].join("\n");
  }

  async dispose() {
    for (const { child } of this.background.values()) killGroup(child);
    for (const member of this.cluster.members) await member.dispose();
    rmSync(this.workDir, { recursive: true, force: true });
  }

  knowMember(member: Member, id?: bigint) {
    const number = member.name.slice(1);
    this.masker.addLiteral(new URL(member.clientUrl).host, `127.0.0.1:<c${number}>`);
    this.masker.addLiteral(new URL(member.peerUrl).host, `127.0.0.1:<p${number}>`);
    if (id) {
      this.masker.addId(`member${number}`, id);
      this.variables.set(`member${number}`, id.toString(16));
    }
  }

  // --- steps ---

  heading({ text }: Action) {
    this.blocks.push(() => `${text}\n`);
  }

  // "@ retry /regex/" repeats a command until its output matches: for states
  // that the cluster reaches a moment later (a learner in sync, a new leader).
  async command(step: Command) {
    const { retry, timeout } = step.options;
    const wanted = new RegExp(retry ? retry.slice(1, -1) : "");
    const deadline = Date.now() + UNTIL_TIMEOUT_MS;
    for (;;) {
      const running = await this.spawn(step);
      const result = await running.result(timeout ? duration(timeout) : COMMAND_TIMEOUT_MS);
      const text = Buffer.concat([result.stdout, result.stderr]).toString();
      const settled = wanted.test(text) && !NOT_YET_CONNECTED.test(text);
      if (settled || Date.now() > deadline) return this.finish(step, result);
      await sleep(200);
    }
  }

  async start(step: Command) {
    const running = await this.spawn(step);
    this.background.set(step.name, { ...running, step });
  }

  send({ args: [name = "", ...words] }: Action) {
    this.background.get(name)!.child.stdin.write(`${words.join(" ")}\n`);
  }

  close({ args: [name = ""] }: Action) {
    this.background.get(name)!.child.stdin.end();
  }

  signal({ args: [name = "", signal] }: Action) {
    this.background.get(name)!.child.kill(`SIG${signal}` as NodeJS.Signals);
  }

  // "until NAME 3 lines" or "until NAME /regex/" waits for output.
  async until({ args: [name = "", what], text }: Action) {
    const { stdout, stderr } = this.background.get(name)!;
    const pattern = regexAtEnd(text);
    const reached = () =>
      !pattern
        ? Buffer.concat(stdout).toString().split("\n").length - 1 >= Number(what)
        : pattern.test(Buffer.concat([...stdout, ...stderr]).toString());
    await until(reached, { timeoutMs: UNTIL_TIMEOUT_MS, intervalMs: 20 }).catch(() =>
      this.blocks.push(() => `(timed out: ${text})\n`),
    );
  }

  // "capture BACKGROUND NAME /regex/" learns an id while the command still runs.
  capture({ args: [background, name], text }: Action) {
    const { stdout } = this.background.get(background!)!;
    this.learn(name!, regexAtEnd(text)!.exec(Buffer.concat(stdout).toString())?.[1]);
  }

  async wait({ args: [name = "", timeout] }: Pick<Action, "args">) {
    const running = this.background.get(name)!;
    this.background.delete(name);
    const result = await running.result(timeout ? duration(timeout) : UNTIL_TIMEOUT_MS);
    this.finish(running.step, result);
  }

  async stop({ args: [name = ""] }: Pick<Action, "args">) {
    const { child } = this.background.get(name)!;
    child.kill("SIGINT");
    await this.wait({ args: [name] });
  }

  async pause({ args: [time] }: Action) {
    await sleep(duration(time!));
  }

  // Waits until the first server has N watchers, so that a watch without a
  // start revision sees the writes that follow.
  async watchers({ args: [count] }: Action) {
    const deadline = Date.now() + UNTIL_TIMEOUT_MS;
    while (Date.now() < deadline) {
      const watchers = await this.cluster.watcherCount();
      if (watchers !== undefined && watchers >= Number(count)) return;
      await sleep(30);
    }
  }

  async server({ args: [action, name = "", ...rest] }: Action) {
    const cluster = this.cluster;
    if (action === "stop") await cluster.stopMember(name);
    if (action === "start") await cluster.restartMember(name);
    if (action === "serve") await cluster.serve(name, rest[0]!);
    if (action === "lead") await cluster.leadBy(cluster.member(name));
    if (action === "join") {
      const port = Number(new URL(this.variables.get(rest[0]!)!).port);
      await cluster.join(name, port, { learner: rest[1] === "learner" });
      this.knowMember(cluster.member(name));
    }
  }

  // File operations, so that cases do not depend on a shell.
  file({ args: [action, path = "", value = ""] }: Action) {
    const at = join(this.workDir, path);
    if (action === "copy") copyFileSync(at, join(this.workDir, value));
    if (action === "mkdir") mkdirSync(at, { recursive: true });
    if (action === "remove") rmSync(at, { recursive: true, force: true });
    if (action === "write") writeFileSync(at, value);
    if (action === "cut") truncateSync(at, statSync(at).size - Number(value));
    if (action === "flip") flipByte(at, Number(value));
    if (action === "list")
      this.blocks.push(
        () => `(files in ${path}: ${existsSync(at) ? readdirSync(at).sort().join(" ") : "absent"})\n`,
      );
  }

  // --- running commands ---

  async spawn(step: Command) {
    const words = await this.expand(splitWords(step.command));
    const env: NodeJS.ProcessEnv = { PATH: process.env.PATH, HOME: this.workDir };
    while (/^[A-Z_]+=/.test(words[0]!)) {
      const [name, ...value] = words.shift()!.split("=");
      env[name!] = value.join("=");
    }
    const [tool, ...args] = words;
    if (this.needsEndpoint(tool!, args, env)) args.unshift(`--endpoints=${this.endpoint(1)}`);
    const child = spawn(join(this.ctlBinDir, tool!), args, { cwd: this.workDir, env, detached: true });

    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on("data", (chunk) => stdout.push(chunk));
    child.stderr.on("data", (chunk) => stderr.push(chunk));
    child.stdin.on("error", () => {}); // a command may end before it reads everything
    for (const { bytes } of step.input) child.stdin.write(bytes);
    if (step.kind !== "start" || step.input.length > 0) child.stdin.end();

    const ended = new Promise<string>((resolve) => {
      child.once("error", (error: NodeJS.ErrnoException) => resolve(String(error.code)));
      child.once("close", (code, signal) => resolve(signal ?? String(code)));
    });
    const result = async (timeoutMs: number) => {
      let timedOut = false;
      const timer = setTimeout(() => {
        timedOut = true;
        killGroup(child);
      }, timeoutMs);
      const exit = await ended;
      clearTimeout(timer);
      return {
        stdout: Buffer.concat(stdout),
        stderr: Buffer.concat(stderr),
        exit: timedOut ? "timeout" : exit,
      };
    };
    return { child, stdout, stderr, result };
  }

  needsEndpoint(tool: string, args: string[], env: NodeJS.ProcessEnv) {
    const chosen = args.some((arg) => arg.startsWith("--endpoints") || arg.startsWith("--discovery-srv"));
    return (
      tool === "etcdctl" && this.cluster.members.length > 0 && !chosen && env.ETCDCTL_ENDPOINTS === undefined
    );
  }

  endpoint(number: string | number) {
    return this.cluster.member(`m${number}`).clientUrl.replace("http://", "");
  }

  async expand(words: string[]) {
    const expanded = [];
    for (let word of words) {
      for (const [whole, name] of word.matchAll(/\$\{(\w+)\}/g))
        word = word.replace(whole, await this.variable(name!));
      expanded.push(word);
    }
    return expanded;
  }

  // ${ep1} client address of a member, ${eps} of all, ${peer1} its peer URL,
  // ${newpeerX} the peer URL of a member to be added, ${newpeersX} two of them;
  // any other name is an id: of a member, or captured from an output.
  async variable(name: string) {
    const number = name.match(/\d+$/)?.[0] ?? "";
    if (/^ep\d$/.test(name)) return this.endpoint(number);
    if (name === "eps") return this.cluster.members.map((m) => this.endpoint(m.name.slice(1))).join(",");
    if (/^peer\d$/.test(name)) return this.cluster.member(`m${number}`).peerUrl;
    if (/^client\d$/.test(name)) return this.cluster.member(`m${number}`).clientUrl;
    if (name.startsWith("newpeer") && !this.variables.has(name)) {
      const ports = await this.cluster.newPeerPorts(name.startsWith("newpeers") ? 2 : 1);
      const letter = name.at(-1);
      for (const [i, port] of ports.entries())
        this.masker.addLiteral(`127.0.0.1:${port}`, `127.0.0.1:<n${letter}${i + 1}>`);
      this.variables.set(name, ports.map((port) => `http://127.0.0.1:${port}`).join(","));
    }
    if (!this.variables.has(name)) throw new Error(`${this.testCase.name}: no variable ${name}`);
    return this.variables.get(name)!;
  }

  // --- transcript ---

  finish(step: Command, result: Result) {
    const text = Buffer.concat([result.stdout, result.stderr]).toString();
    for (const { name, pattern } of step.captures) this.learn(name, pattern.exec(text)?.[1]);
    this.blocks.push(() => this.render(step, result));
  }

  // Ids are printed with 16 hex digits or 19 decimal digits.
  learn(name: string, printed: string | undefined) {
    const value = printed?.trim();
    if (!value) {
      this.blocks.push(() => `(nothing captured for ${name})\n`);
      this.variables.set(name, "0");
      return;
    }
    const id = BigInt(value.length === 19 ? value : `0x${value}`);
    this.masker.addId(name, id);
    this.variables.set(name, id.toString(16));
  }

  render(step: Command, { stdout, stderr, exit }: Result) {
    const { options } = step;
    const shown = step.kind === "start" ? `$ ${step.command} &` : `$ ${step.command}`;
    const lines = [shown, ...step.input.map((input) => input.shown)];
    const usageOnly = options["first-line"] && stdout.length > 0; // some versions print the usage text there
    if (usageOnly) lines.push("(standard output not recorded)");
    else if (options["no-stdout"])
      lines.push(stdout.length > 0 ? "(standard output not recorded)" : "(no standard output)");
    else if (options.hex && (exit === "0" || step.kind === "start")) lines.push(this.masker.maskHex(stdout));
    else lines.push(...this.textLines(stdout, options.sort));
    let errors = this.textLines(stderr, options.sort);
    if (options["first-line"]) errors = errors.slice(0, 1);
    if (options["no-usage"]) errors = withoutUsage(errors);
    if (options["keep-stderr"])
      errors = errors.filter((line) => regexAtEnd(options["keep-stderr"]!)!.test(line));
    lines.push(...errors.map((line) => `2> ${line}`), `=> ${exit}`);
    return `${lines.join("\n")}\n`;
  }

  textLines(bytes: Buffer, sorted: string | undefined) {
    if (bytes.length === 0) return [];
    const text = this.masker.maskText(visible(bytes));
    const lines = text.split("\n");
    const last = lines.pop()!;
    if (sorted) lines.sort();
    if (last !== "") lines.push(last, "(no newline at the end)");
    return lines;
  }
}

/** Kills a command together with the programs that it has started. */
function killGroup(child: ChildProcessWithoutNullStreams): void {
  try {
    process.kill(-child.pid!, "SIGKILL");
  } catch {
    // It has already exited.
  }
}

// Usage texts are not part of a transcript: "Usage:" up to the error line.
function withoutUsage(lines: string[]) {
  const from = lines.indexOf("Usage:");
  const to = lines.findIndex((line, i) => i > from && line.startsWith("Error:"));
  return from < 0 ? lines : [...lines.slice(0, from), ...(to < 0 ? [] : lines.slice(to))];
}

function regexAtEnd(text: string) {
  const match = /\/(.*)\/$/.exec(text);
  return match && new RegExp(match[1]!, "m");
}

function flipByte(path: string, offset: number) {
  const bytes = readFileSync(path);
  const at = offset < 0 ? bytes.length + offset : offset;
  bytes[at]! ^= 0xff;
  writeFileSync(path, bytes);
}

function duration(text: string) {
  const match = /^(\d+)(ms|s)$/.exec(text);
  if (!match) throw new Error(`bad duration ${text}`);
  return Number(match[1]) * (match[2] === "s" ? 1000 : 1);
}
