/**
 * One run of a command: its flags, its connection and its output. The connection is opened at the
 * first call. If a user is given, the login comes first.
 */

import { formatDuration, HERE } from "@etcd-ts/base";
import {
  type CallOptions,
  Client,
  type ClientStream,
  type ConnectionChange,
  type Credentials,
  errorText,
  type FailedAttempt,
} from "@etcd-ts/client";
import {
  CommandError,
  EXIT_BAD_FEATURE,
  EXIT_ERROR,
  type Flag,
  type FlagValue,
  type Invocation,
} from "@etcd-ts/command-line";
import { isPersonReading } from "@etcd-ts/logging";
import { describeStatus, type Method } from "@etcd-ts/proto";
import { lookupClientSrv } from "@etcd-ts/transport";
import { FORMATS, type Format, type Printable, render } from "../output/printable.ts";
import { ConnectionAdvice, logLine } from "./client-log.ts";
import { type VariableRules, variableOf, withEnvironment } from "./environment.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { askPassword } from "./prompt.ts";
import { type FlagPrefix, secureOptions, tlsOptions } from "./secure-options.ts";

export const EXIT_BAD_CONNECTION = 2;
const MILLISECOND = 1e6;
/** Like other gRPC clients: servers end connections that are pinged more often. */
const KEEPALIVE_MS_MIN = 10_000;
const REQUEST_BYTES_MAX = 2 * 1024 * 1024;
const RECEIVE_BYTES_MAX = 2 ** 31 - 1;

export interface SessionCallOptions extends CallOptions {
  /** Whether `--command-timeout` does not apply to the command. */
  readonly unlimited?: boolean;
  /** Converts an error text. Default: the unchanged text, and exit code 1. */
  readonly makeError?: (text: string) => CommandError;
}

interface ConnectOptions {
  /** Which flags say how to connect. */
  readonly prefix?: FlagPrefix;
  /** Names the client in its log. */
  readonly loggerName?: string | undefined;
  /** Failed attempts are not logged, because the command expects and reports them. */
  readonly isQuiet?: boolean;
  /** The first call logs in, so that the command can retry a login that an election interrupts. */
  readonly defersLogin?: boolean;
}

export class Session {
  readonly format: Format;
  readonly hex: boolean;
  readonly invocation: Invocation;
  private clientMade: Client | undefined;
  private readonly opened: Client[] = [];
  private readonly credentialsMade = new Map<FlagPrefix, Promise<Credentials | undefined>>();

  constructor(invocation: Invocation) {
    this.invocation = invocation;
    this.hex = this.isSet("hex");
    const format = FORMATS.find((known) => known === this.text("write-out"));
    if (format === undefined) throw new CommandError(EXIT_BAD_FEATURE, "unsupported output format");
    this.format = format;
  }

  // ---- flags ------------------------------------------------------------------------------------

  isSet(flag: string): boolean {
    return this.invocation.flags[flag] === true;
  }

  text(flag: string): string {
    return String(this.invocation.flags[flag] ?? "");
  }

  number(flag: string): number {
    return Number(this.invocation.flags[flag] ?? 0);
  }

  milliseconds(flag: string): number {
    return this.number(flag) / MILLISECOND;
  }

  private bytes(flag: string, byDefault: number): number {
    return this.number(flag) > 0 ? this.number(flag) : byDefault;
  }

  // ---- calls ------------------------------------------------------------------------------------

  /** Prompts for a missing password once, however many connections use it. */
  credentials(prefix: FlagPrefix = ""): Promise<Credentials | undefined> {
    const known = this.credentialsMade.get(prefix) ?? credentialsOf(this, prefix);
    this.credentialsMade.set(prefix, known);
    return known;
  }

  async client(): Promise<Client> {
    if (this.clientMade !== undefined) return this.clientMade;
    const endpoints = await this.endpoints();
    // Scripts share one list of endpoints. Their runs do not all load the first one.
    const first = Math.floor(Math.random() * endpoints.length);
    this.clientMade = await this.connect(beginningAt(first, endpoints), await this.credentials());
    return this.clientMade;
  }

  /** One for each endpoint, to load them all. A client leaves its endpoint only if that fails. */
  async clientOfEach(): Promise<readonly Client[]> {
    const [endpoints, credentials] = [await this.endpoints(), await this.credentials()];
    return Promise.all(endpoints.map((_, i) => this.connect(beginningAt(i, endpoints), credentials)));
  }

  async endpoints(): Promise<readonly string[]> {
    const found = await discoveredEndpoints(this);
    return found ?? (this.invocation.flags.endpoints as readonly string[]);
  }

  /** A client for the cluster that receives the mirrored keys. */
  async destination(endpoint: string): Promise<Client> {
    return this.connect([endpoint], await this.credentials("dest-"), { prefix: "dest-" });
  }

  /** A client for only these endpoints. */
  async connect(
    endpoints: readonly string[],
    credentials?: Credentials,
    { prefix = "", loggerName = "etcd-client", isQuiet, defersLogin }: ConnectOptions = {},
  ): Promise<Client> {
    if (endpoints.length === 0)
      throw new CommandError(EXIT_BAD_CONNECTION, "etcdclient: no available endpoints");
    const token = this.text("auth-jwt-token");
    const secure = secureOptions(this, prefix);
    const advice =
      !isQuiet && isPersonReading() && !this.isSet("debug") ? new ConnectionAdvice(endpoints) : undefined;
    const client = new Client({
      endpoints,
      transport: {
        tlsByDefault: secure.tlsByDefault,
        tls: tlsOptions(secure),
        channel: {
          keepaliveIntervalMs: Math.max(this.milliseconds("keepalive-time"), KEEPALIVE_MS_MIN),
          keepaliveTimeoutMs: this.milliseconds("keepalive-timeout"),
          maxReceiveMessageBytes: this.bytes("max-recv-bytes", RECEIVE_BYTES_MAX),
          ...(this.invocation.flags.debug === true ? { onState: logConnection(loggerName) } : {}),
          ...(advice && { onState: advice.onState }),
        },
      },
      maxRequestBytes: this.bytes("max-request-bytes", REQUEST_BYTES_MAX),
      // As upstream, the flag no longer limits the connection itself. 0 or less: no limit.
      loginTimeoutMs:
        this.milliseconds("dial-timeout") > 0 ? this.milliseconds("dial-timeout") : Number.POSITIVE_INFINITY,
      ...(credentials === undefined ? {} : { credentials }),
      ...(token === "" ? {} : { token }),
      onFailedAttempt: isQuiet
        ? undefined
        : (advice?.onFailedAttempt ?? ((failure) => logFailure(loggerName, failure))),
    });
    this.opened.push(client);
    if (credentials !== undefined && !defersLogin) await this.logIn(client);
    return client;
  }

  private async logIn(client: Client): Promise<void> {
    try {
      await client.logIn();
    } catch (error) {
      client.close();
      throw new CommandError(EXIT_BAD_CONNECTION, errorText(error));
    }
  }

  /** Errors have the texts for users. */
  async unary<Request, Response>(
    method: Method<Request, Response>,
    request: Partial<Request>,
    options: SessionCallOptions = {},
  ): Promise<Response> {
    const client = await this.client();
    const timeoutMs = options.unlimited ? Number.POSITIVE_INFINITY : this.milliseconds("command-timeout");
    try {
      return await client.unary(method, request, { timeoutMs, ...options });
    } catch (error) {
      throw (options.makeError ?? defaultError)(errorText(error));
    }
  }

  /** Returns all messages of a stream that the server ends. */
  async messages<Request, Response>(
    method: Method<Request, Response>,
    request: Partial<Request>,
  ): Promise<readonly Response[]> {
    const stream = await this.stream(method, { timeoutMs: this.milliseconds("command-timeout") });
    stream.send(request);
    stream.end();
    const messages: Response[] = [];
    try {
      for await (const message of stream) messages.push(message);
    } catch (error) {
      throw new CommandError(EXIT_ERROR, errorText(error));
    }
    return messages;
  }

  async stream<Request, Response>(
    method: Method<Request, Response>,
    options: CallOptions = {},
  ): Promise<ClientStream<Request, Response>> {
    return (await this.client()).stream(method, options);
  }

  // ---- output -----------------------------------------------------------------------------------

  print(printable: Printable): void {
    process.stdout.write(render(printable, this.format));
  }

  close(): void {
    for (const client of this.opened) client.close();
  }
}

function beginningAt(first: number, endpoints: readonly string[]): readonly string[] {
  return [...endpoints.slice(first), ...endpoints.slice(0, first)];
}

function logFailure(loggerName: string, { endpoint, path, attempt, error }: FailedAttempt): void {
  logLine(HERE, "warn", loggerName, "retrying of unary invoker failed", {
    target: `etcd-endpoints://0x1/${endpoint}`,
    peer: endpoint,
    method: path,
    attempt,
    error: describeStatus(error.status),
  });
}

function logConnection(loggerName: string) {
  return ({ server, state, reason }: ConnectionChange) =>
    logLine(HERE, "debug", loggerName, "connection state", {
      server,
      state,
      ...(reason === "" ? {} : { reason }),
    });
}

function defaultError(text: string): CommandError {
  return new CommandError(EXIT_ERROR, text);
}

/** Makes the `run` function of a command that uses a session. */
export function action(
  run: (session: Session, args: readonly string[]) => void | Promise<void>,
  rules: VariableRules = {},
): (invocation: Invocation) => Promise<void> {
  return async (given) => {
    const { invocation, unknown, conflict } = withEnvironment(given, process.env, rules);
    if (conflict !== undefined) throw conflictError(conflict);
    for (const variable of unknown)
      logLine(HERE, "warn", "", "unrecognized environment variable", { "environment-variable": variable });
    if (invocation.flags.debug === true) logFlags(invocation);
    const session = new Session(invocation);
    try {
      await run(session, invocation.args);
    } finally {
      session.close();
    }
  };
}

/** For a command whose time `ETCDCTL_COMMAND_TIMEOUT` can shorten. */
export function timedAction(run: Parameters<typeof action>[0]): ReturnType<typeof action> {
  return action(run, { hasVariableTimeout: true });
}

function conflictError(variable: string): CommandError {
  if (isPersonReading())
    return new CommandError(EXIT_ERROR, `${variable} and its flag are both set; use only one of them`);
  logLine(
    HERE,
    "fatal",
    "",
    "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
    { "environment-variable": variable, stacktrace: new Error().stack ?? "" },
  );
  return new CommandError(EXIT_ERROR, "");
}

function logFlags({ flags }: Invocation): void {
  for (const { name } of GLOBAL_FLAGS.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const value = flags[name];
    const text = flagText(GLOBAL_FLAGS.find((flag) => flag.name === name)!, value!);
    process.stderr.write(`${variableOf(name)}=${text}\n`);
  }
}

function flagText({ kind }: Flag, value: FlagValue): string {
  if (Array.isArray(value)) return `[${value.join(",")}]`;
  return kind === "duration" ? formatDuration(Number(value)) : String(value);
}

/** Returns undefined if the flag is not set. */
export async function discoveredEndpoints(session: Session): Promise<readonly string[] | undefined> {
  const domain = session.text("discovery-srv");
  if (domain === "") return undefined;
  const name = session.text("discovery-srv-name");
  const found = (await lookupClientSrv(domain, name)).map(({ url }) => url);
  return session.isSet("insecure-discovery") ? found : found.filter(isSecure);
}

function isSecure(endpoint: string): boolean {
  if (!endpoint.startsWith("http://")) return true;
  process.stderr.write(`ignoring discovered insecure endpoint ${JSON.stringify(endpoint)}\n`);
  return false;
}

/** Returns undefined if no login is needed. This includes an empty name or password. */
export async function credentialsOf(
  session: Session,
  prefix: FlagPrefix = "",
): Promise<Credentials | undefined> {
  const user = session.text(`${prefix}user`);
  if (user === "" || session.text("auth-jwt-token") !== "") return undefined;
  const password = session.text(`${prefix}password`);
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  const [name, inline] = colon < 0 ? [user, undefined] : [user.slice(0, colon), user.slice(colon + 1)];
  const prompt = prefix === "" ? "Password: " : "Destination Password: ";
  const typed = inline ?? (await askPassword(prompt));
  return name === "" || typed === "" ? undefined : { user: name, password: typed };
}
