/**
 * HTTP requests of a case and how they are recorded. A Web is bound to one server and one
 * transcript.
 */

import http from "node:http";
import https from "node:https";
import net from "node:net";
import type { CaseRun, Transcript } from "../case-run.ts";
import type { Mask, MaskOptions } from "../mask.ts";
import type { CaseMember } from "../sandbox.ts";

const REQUEST_TIMEOUT_MS = 60_000;
const CORS_OPEN = {
  "access-control-allow-headers": "accept, content-type, authorization",
  "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
  "access-control-allow-origin": "*",
};

export type Headers = http.OutgoingHttpHeaders;
/** An object is sent as JSON. */
export type Body = string | object | undefined;

interface Request {
  readonly port: number;
  readonly scheme?: string;
  readonly method?: string;
  readonly path: string;
  readonly headers?: Headers | undefined;
  readonly body?: string | Buffer | undefined;
  readonly timeoutMs?: number | undefined;
}

interface Response {
  /** Set if no complete response arrived. */
  readonly error?: string;
  readonly status?: number | undefined;
  readonly headers: http.IncomingHttpHeaders;
  readonly trailers?: NodeJS.Dict<string>;
  readonly body: Buffer;
}

/** How a response appears in the transcript. */
interface Show extends MaskOptions {
  readonly method?: string;
  readonly cors?: boolean;
  readonly body?: false | ((text: string) => string);
  readonly line?: (text: string) => string;
}

export interface SendOptions {
  readonly body?: Body;
  readonly headers?: Headers | undefined;
  readonly show?: Show;
  readonly timeoutMs?: number | undefined;
}

export interface StreamOptions extends SendOptions {
  readonly lines?: number;
  readonly act?: (stream: HttpStream) => unknown;
  /** Waits for the end of the response. */
  readonly end?: boolean;
  /** Keeps the request body open. */
  readonly chunked?: boolean;
}

export const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");

/** One request, read to the end of the response. Never throws: a broken connection is {error}. */
export function exchange({
  port,
  scheme = "http",
  method = "GET",
  path,
  headers = {},
  body,
  timeoutMs = REQUEST_TIMEOUT_MS,
}: Request): Promise<Response> {
  const { request } = scheme === "https" ? https : http;
  return new Promise((resolve) => {
    const agent = new (scheme === "https" ? https : http).Agent({ keepAlive: true }); // of its own: one connection for each request
    const framed =
      body === undefined || headers["Transfer-Encoding"]
        ? headers
        : { "Content-Length": Buffer.byteLength(body), ...headers };
    const req = request({
      host: "127.0.0.1",
      port,
      method,
      path,
      headers: framed,
      agent,
      rejectUnauthorized: false,
    });
    const timer = setTimeout(() => {
      finish({ error: "no end of the answer in time" });
      req.destroy();
    }, timeoutMs);
    const finish = (result: Partial<Response>) => {
      clearTimeout(timer);
      agent.destroy();
      resolve({ headers: {}, body: Buffer.alloc(0), ...result });
    };
    req.on("error", (error: NodeJS.ErrnoException) => finish({ error: broken(error) }));
    req.on("response", (res) => {
      const chunks: Buffer[] = [];
      res.on("data", (chunk) => chunks.push(chunk));
      res.on("error", (error: NodeJS.ErrnoException) => finish({ error: broken(error) }));
      res.on("end", () =>
        finish({
          status: res.statusCode,
          headers: res.headers,
          trailers: res.trailers,
          body: Buffer.concat(chunks),
        }),
      );
    });
    req.end(body);
  });
}

// How exactly a connection breaks depends on timing.
const broken = ({ code, message }: NodeJS.ErrnoException) =>
  /^(HPE_|ECONNRESET|EPIPE)/.test(code ?? "") ? "no HTTP answer, the connection broke" : (code ?? message);

/**
 * A request whose response is read line by line while it is open. `send` writes more of the request
 * body.
 */
export class HttpStream {
  readonly lines: string[] = [];
  rest = "";
  done = false;
  error: string | undefined;
  response: http.IncomingMessage | undefined;
  private waiting: (() => void)[] = [];
  private readonly agent: http.Agent;
  private readonly request: http.ClientRequest;

  constructor({
    port,
    method = "POST",
    path,
    headers = {},
    body,
    keepOpen = false,
  }: Request & { keepOpen?: boolean | undefined }) {
    this.agent = new http.Agent({ keepAlive: true });
    this.request = http.request({ host: "127.0.0.1", port, method, path, headers, agent: this.agent });
    this.request.on("error", (error: NodeJS.ErrnoException) => {
      this.error = error.code;
      this.wake(true);
    });
    this.request.on("response", (response) => {
      this.response = response;
      response.on("data", (data) => this.onData(String(data)));
      response.on("end", () => this.wake(true));
      response.on("error", () => this.wake(true));
      this.wake();
    });
    if (keepOpen) {
      if (body !== undefined) this.request.write(body);
      else this.request.flushHeaders();
    } else this.request.end(body);
  }

  private onData(text: string) {
    this.rest += text;
    const lines = this.rest.split("\n");
    this.rest = lines.pop()!;
    this.lines.push(...lines);
    this.wake();
  }

  private wake(done = this.done) {
    this.done = done;
    for (const check of this.waiting) check();
  }

  /** True once the condition holds; false after `timeoutMs` or the end of the response. */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const finish = (result: boolean) => {
        clearTimeout(timer);
        this.waiting = this.waiting.filter((c) => c !== check);
        resolve(result);
      };
      const check = () => {
        if (condition()) finish(true);
        else if (this.done) finish(false);
      };
      const timer = setTimeout(() => finish(false), timeoutMs);
      this.waiting.push(check);
      check();
    });
  }

  send(body: string) {
    this.request.write(body);
  }
  endRequest() {
    this.request.end();
  }
  close() {
    this.request.destroy();
    this.response?.destroy();
    this.agent.destroy();
  }
}

/**
 * Bytes on a bare connection, for requests that no library would make. Reads until the end or
 * `quietMs` of silence.
 */
export function rawExchange(
  port: number,
  text: string | Buffer,
  quietMs = 400,
): Promise<{ ended: boolean; bytes: Buffer }> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const socket = net.connect(port, "127.0.0.1", () => socket.write(text));
    const finish = (ended: boolean) => {
      clearTimeout(timer);
      socket.destroy();
      resolve({ ended, bytes: Buffer.concat(chunks) });
    };
    let timer = setTimeout(() => finish(false), quietMs * 10);
    socket.on("data", (data) => {
      chunks.push(data);
      clearTimeout(timer);
      timer = setTimeout(() => finish(false), quietMs);
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      chunks.push(Buffer.from(`(${error.code})`));
      finish(true);
    });
    socket.on("close", () => finish(true));
  });
}

export class Web {
  readonly mask: Mask;
  readonly out: Transcript;
  readonly port: number;
  readonly scheme: string;
  /** Sent with every request. */
  headers: Headers;

  constructor(
    t: CaseRun,
    { port, scheme = "http", file }: { port: number; scheme?: string; file?: string | undefined },
  ) {
    this.mask = t.mask;
    this.out = t.file(file);
    this.port = port;
    this.scheme = scheme;
    this.headers = {};
  }

  static of(t: CaseRun, member: CaseMember, options: { port?: number; file?: string } = {}) {
    return new Web(t, { port: member.httpPort ?? member.clientPort, scheme: member.scheme, ...options });
  }

  /**
   * Sends a request and writes both sides down. An object body is sent as JSON. Returns the parsed
   * response if it is JSON.
   */
  async send(
    title: string,
    method: string,
    path: string,
    { body, headers = {}, show = {}, timeoutMs }: SendOptions = {},
  ) {
    const text = typeof body === "object" && !Buffer.isBuffer(body) ? JSON.stringify(body) : body;
    const sent = { ...this.headers, ...headers };
    this.request(title, method, path, sent, text);
    const response = await exchange({
      port: this.port,
      scheme: this.scheme,
      method,
      path,
      headers: sent,
      body: text,
      timeoutMs,
    });
    this.response(response, { method, ...show });
    try {
      return JSON.parse(String(response.body));
    } catch {
      return undefined;
    }
  }

  get(title: string, path: string, options?: SendOptions) {
    return this.send(title, "GET", path, options);
  }
  post(title: string, path: string, body?: Body, options?: SendOptions) {
    return this.send(title, "POST", path, { ...options, body });
  }

  /**
   * Opens a streaming POST, waits for `lines` lines, and records what came. `act` runs once it is
   * open.
   */
  async stream(
    title: string,
    path: string,
    body: Body,
    {
      lines = 1,
      act,
      headers = {},
      end = false,
      timeoutMs = REQUEST_TIMEOUT_MS,
      show = {},
      chunked,
    }: StreamOptions = {},
  ) {
    const text = typeof body === "object" ? JSON.stringify(body) : body;
    const sent = { ...this.headers, ...headers };
    this.request(title, "POST", path, sent, text);
    const stream = new HttpStream({ port: this.port, path, headers: sent, body: text, keepOpen: chunked });
    if (act) await act(stream);
    const enough = end ? () => stream.done : () => stream.lines.length >= lines;
    await stream.until(enough, timeoutMs);
    this.streamed(stream, show);
    stream.close();
    return stream.lines.map((line) => {
      try {
        return JSON.parse(line);
      } catch {
        return undefined;
      }
    });
  }

  /** Records what a stream has got so far. */
  streamed(stream: HttpStream, show: Show = {}) {
    if (!stream.response) return this.out.line(`---- ${stream.error ?? "no answer"}`);
    this.head(stream.response.statusCode, stream.response.headers, Buffer.alloc(0), show);
    const shown = show.line ?? ((line) => line);
    for (const line of stream.lines) this.out.line(`  ${shown(this.jsonText(line, show))}`);
    if (stream.rest) this.out.line(`  ${this.jsonText(stream.rest, show)}\n  (no newline at the end)`);
    this.out.line(stream.done ? "(ended by the server)" : "(still open)");
    return undefined;
  }

  private request(
    title: string,
    method: string,
    path: string,
    headers: Headers,
    text: string | Buffer | undefined,
  ) {
    this.out.title(title);
    this.out.line(this.mask.text(`${method} ${path}`));
    for (const [name, value] of Object.entries(headers))
      this.out.line(this.mask.text(`${name}: ${shorten(String(value))}`));
    if (text !== undefined && text !== "") this.out.line(this.mask.request(shorten(String(text))));
  }

  /** Records a response. `show.body` may turn the body into something else, or false hide it. */
  response({ error, status, headers, trailers = {}, body }: Response, show: Show = {}) {
    if (error) {
      this.out.line(`---- ${error}`);
      return;
    }
    this.head(status, headers, body, show);
    if (show.body === false) return;
    const text = this.jsonText(show.body ? show.body(String(body)) : String(body), show);
    if (text !== "") {
      for (const line of text.replace(/\n$/, "").split("\n")) this.out.line(`  ${line}`);
      if (!text.endsWith("\n")) this.out.line("  (no newline at the end)");
    }
    for (const [name, value] of Object.entries(trailers).sort())
      this.out.line(`trailer ${name}: ${this.mask.text(String(value))}`);
  }

  private head(
    status: number | undefined,
    headers: http.IncomingHttpHeaders,
    body: Buffer,
    { method, cors = false }: Show,
  ) {
    this.out.line(`---- ${status}`);
    const open = !cors && Object.entries(CORS_OPEN).every(([name, value]) => headers[name] === value);
    if (open) this.out.line("(open CORS headers)");
    if (!headers.date) this.out.line("(no date header)");
    for (const [name, value] of Object.entries(headers).sort()) {
      if (name === "date" || (open && Object.hasOwn(CORS_OPEN, name))) continue;
      this.out.line(`${name}: ${this.headerValue(name, value, body, method)}`);
    }
  }

  private headerValue(name: string, value: unknown, body: Buffer, method: string | undefined) {
    if (name === "content-length" && method !== "HEAD" && Number(value) === body.length)
      return "<length of the body>";
    return this.mask.text(String(value));
  }

  // JSON is written without spaces between its parts (upstream's encoder may or may not put one)
  // and masked by field.
  private jsonText(text: string, { hash }: Show = {}) {
    const trimmed = text
      .trim()
      .replace(
        /([:[,]\s*)(\d{16,20})(?=\s*[,\]}])/g,
        (_, before, id) => `${before}"number ${this.mask.id(id, "member")}"`,
      );
    if (!/^[[{]/.test(trimmed)) return this.mask.text(text);
    try {
      const masked = JSON.stringify(this.mask.json(JSON.parse(trimmed), { hash }));
      return text.endsWith("\n") ? `${masked}\n` : masked;
    } catch {
      return this.mask.text(text);
    }
  }
}

function shorten(text: string) {
  return text.length > 2000 ? `${text.slice(0, 100)}... (${text.length} characters)` : text;
}

/** The handler's response and the transport's timer race in upstream when a deadline passes. */
export function maskDeadline(text: string) {
  return text.replace(
    /"(context deadline exceeded|stream terminated by RST_STREAM with error code: CANCEL)"/,
    '"<deadline exceeded or RST_STREAM CANCEL>"',
  );
}
