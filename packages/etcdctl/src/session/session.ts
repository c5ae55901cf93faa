/**
 * One run of a command: its flags, its connection and its output. The connection is opened at the
 * first call. If a user is given, the login comes first.
 */

import { formatDuration, HERE, MILLISECOND } from "@etcd-ts/base";
import {
  type CallOptions,
  Client,
  type ClientStream,
  type ConnectionChange,
  type Credentials,
  errorText,
  type FailedAttempt,
} from "@etcd-ts/client";
import { CommandError, EXIT_BAD_FEATURE, EXIT_ERROR, type Invocation } from "@etcd-ts/command-line";
import { isPersonReading } from "@etcd-ts/logging";
import { describeStatus, type Method } from "@etcd-ts/proto";
import { lookupClientSrv } from "@etcd-ts/transport";
import { FORMATS, type Format, type Printable, render } from "../output/printable.ts";
import { ConnectionAdvice, logLine } from "./client-log.ts";
import { type VariableRules, variableOf, withEnvironment } from "./environment.ts";
import { GLOBAL_FLAG_LIST, type GlobalFlags } from "./global-flags.ts";
import { askPassword } from "./prompt.ts";
import { secureOptions, tlsOptions } from "./secure-options.ts";

export const EXIT_BAD_CONNECTION = 2;
/**
 * The shortest interval, as in other gRPC clients. Servers end connections that ping more often.
 */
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
  /** Names the client in its log. */
  readonly loggerName?: string | undefined;
  /** Failed attempts are not logged, because the command expects and reports them. */
  readonly isQuiet?: boolean;
  /** The first call logs in, so that the command can retry a login that an election interrupts. */
  readonly defersLogin?: boolean;
}

/** `Values`: the flags of the command, in addition to the global ones. */
export class Session<Values = unknown> {
  readonly format: Format;
  readonly hex: boolean;
  readonly flags: Values & GlobalFlags;
  /** `--command-timeout` */
  readonly timeoutMs: number;
  private clientMade: Client | undefined;
  private readonly opened: Client[] = [];
  private credentialsMade: Promise<Credentials | undefined> | undefined;

  constructor(readonly invocation: Invocation<Values & GlobalFlags>) {
    this.flags = invocation.flags;
    this.timeoutMs = this.flags["command-timeout"] / MILLISECOND;
    this.hex = this.flags.hex;
    const format = FORMATS.find((known) => known === this.flags["write-out"]);
    if (format === undefined) throw new CommandError(EXIT_BAD_FEATURE, "unsupported output format");
    this.format = format;
  }

  // ---- calls ------------------------------------------------------------------------------------

  /** Prompts for a missing password once, however many connections use it. */
  credentials(prompt = "Password: "): Promise<Credentials | undefined> {
    this.credentialsMade ??= credentialsOf(this.flags, prompt);
    return this.credentialsMade;
  }

  async client(): Promise<Client> {
    if (this.clientMade !== undefined) return this.clientMade;
    const endpoints = await this.endpoints();
    // Scripts share one list of endpoints. A random start keeps their runs from all loading the
    // first.
    const first = Math.floor(Math.random() * endpoints.length);
    this.clientMade = await this.connect(beginningAt(first, endpoints), await this.credentials());
    return this.clientMade;
  }

  /**
   * Creates a client for each endpoint, to load them all. A client leaves its endpoint only if that
   * fails.
   */
  async clientOfEach(): Promise<readonly Client[]> {
    const [endpoints, credentials] = [await this.endpoints(), await this.credentials()];
    return Promise.all(endpoints.map((_, i) => this.connect(beginningAt(i, endpoints), credentials)));
  }

  async endpoints(): Promise<readonly string[]> {
    const found = await discoveredEndpoints(this);
    return found ?? this.flags.endpoints;
  }

  /** A client for only these endpoints. */
  async connect(
    endpoints: readonly string[],
    credentials?: Credentials,
    { loggerName = "etcd-client", isQuiet, defersLogin }: ConnectOptions = {},
  ): Promise<Client> {
    if (endpoints.length === 0)
      throw new CommandError(EXIT_BAD_CONNECTION, "etcdclient: no available endpoints");
    const token = this.flags["auth-jwt-token"];
    const secure = secureOptions(this);
    const advice =
      !isQuiet && isPersonReading() && !this.flags.debug ? new ConnectionAdvice(endpoints) : undefined;
    const client = new Client({
      endpoints,
      transport: {
        tlsByDefault: secure.tlsByDefault,
        tls: tlsOptions(secure),
        channel: {
          keepaliveIntervalMs: Math.max(this.flags["keepalive-time"] / MILLISECOND, KEEPALIVE_MS_MIN),
          keepaliveTimeoutMs: this.flags["keepalive-timeout"] / MILLISECOND,
          maxReceiveMessageBytes: positiveOr(this.flags["max-recv-bytes"], RECEIVE_BYTES_MAX),
          ...(this.flags.debug ? { onState: logConnection(loggerName) } : {}),
          ...(advice && { onState: advice.onState }),
        },
      },
      maxRequestBytes: positiveOr(this.flags["max-request-bytes"], REQUEST_BYTES_MAX),
      // As upstream, the flag no longer limits the connection itself. 0 or less: no limit.
      loginTimeoutMs: positiveOr(this.flags["dial-timeout"] / MILLISECOND, Number.POSITIVE_INFINITY),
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

  /** Makes a call, and converts its error to the text for users. */
  async unary<Request, Response>(
    method: Method<Request, Response>,
    request: Partial<Request>,
    options: SessionCallOptions = {},
  ): Promise<Response> {
    const client = await this.client();
    const timeoutMs = options.unlimited ? Number.POSITIVE_INFINITY : this.timeoutMs;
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
    const stream = await this.stream(method, { timeoutMs: this.timeoutMs });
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

function positiveOr(value: number, byDefault: number): number {
  return value > 0 ? value : byDefault;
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

type Action<Values> = (session: Session<Values>, args: readonly string[]) => void | Promise<void>;

/** Makes the `run` function of a command that uses a session. */
export function action<Values>(
  run: Action<Values>,
  rules: VariableRules = {},
): (invocation: Invocation<Values>) => Promise<void> {
  return async (given) => {
    const inheriting = given as Invocation<Values & GlobalFlags>; // every command is below the root
    const { invocation, unknown, conflict } = withEnvironment<Values>(inheriting, process.env, rules);
    if (conflict !== undefined) throw conflictError(conflict);
    for (const variable of unknown)
      logLine(HERE, "warn", "", "unrecognized environment variable", { "environment-variable": variable });
    if (invocation.flags.debug) logFlags(invocation.flags);
    const session = new Session<Values>(invocation);
    try {
      await run(session, invocation.args);
    } finally {
      session.close();
    }
  };
}

/** For a command whose time `ETCDCTL_COMMAND_TIMEOUT` can shorten. */
export function timedAction<Values>(run: Action<Values>): (invocation: Invocation<Values>) => Promise<void> {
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

function logFlags(flags: GlobalFlags): void {
  for (const { name, kind } of GLOBAL_FLAG_LIST.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const given = flags[name as keyof GlobalFlags];
    const value = kind === "duration" ? formatDuration(Number(given)) : given;
    process.stderr.write(`${variableOf(name)}=${kind === "strings" ? `[${value}]` : value}\n`);
  }
}

/** Returns undefined if the flag is not set. */
async function discoveredEndpoints(session: Session): Promise<readonly string[] | undefined> {
  const domain = session.flags["discovery-srv"];
  if (domain === "") return undefined;
  const name = session.flags["discovery-srv-name"];
  const found = (await lookupClientSrv(domain, name)).map(({ url }) => url);
  return session.flags["insecure-discovery"] ? found : found.filter(isSecure);
}

function isSecure(endpoint: string): boolean {
  if (!endpoint.startsWith("http://")) return true;
  process.stderr.write(`ignoring discovered insecure endpoint ${JSON.stringify(endpoint)}\n`);
  return false;
}

/** Returns undefined if no login is needed. This includes an empty name or password. */
async function credentialsOf(flags: GlobalFlags, prompt: string): Promise<Credentials | undefined> {
  const { user, password } = flags;
  if (user === "" || flags["auth-jwt-token"] !== "") return undefined;
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  const [name, inline] = colon < 0 ? [user, undefined] : [user.slice(0, colon), user.slice(colon + 1)];
  const typed = inline ?? (await askPassword(prompt));
  return name === "" || typed === "" ? undefined : { user: name, password: typed };
}
