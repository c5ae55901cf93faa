/** An archive in a bucket of S3 or a compatible service. The AWS SDK finds the credentials. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { Agent, type RequestOptions } from "node:https";
import { homedir } from "node:os";
import { join } from "node:path";
import { type Duplex, Readable } from "node:stream";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  S3Client,
  type S3ClientConfig,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { dial, proxyFor } from "@etcd-ts/transport";
import type { Chunks, ObjectStore, StoredObject } from "./object-store.ts";

/** Uploads have at most 10,000 parts, so a compressed snapshot can have 160 GiB. */
const PART_BYTES = 16 * 1024 * 1024;
const PARALLEL_DELETES = 16;
/** Idle timeouts: they do not limit the duration of a transfer. */
const TIMEOUTS_MS = { connectionTimeout: 5000, socketTimeout: 20_000 };

export class S3Store implements ObjectStore {
  private readonly config: S3ClientConfig;
  private cached: { readonly client: S3Client; readonly credentials: string } | undefined;
  private readonly bucket: string;
  private readonly prefix: string;

  /** `url`: `s3://BUCKET/PREFIX?region=REGION&endpoint=URL&addressing=STYLE`. May throw. */
  constructor(url: URL) {
    const {
      region,
      endpoint,
      addressing = endpoint ? "path" : "virtual",
      ...others
    } = Object.fromEntries(url.searchParams);
    const [unknown] = Object.keys(others);
    if (unknown !== undefined)
      throw new Error(`unknown parameter "${unknown}"; expected region, endpoint or addressing`);
    if (addressing !== "path" && addressing !== "virtual")
      throw new Error("addressing must be path or virtual");
    if (url.hostname === "" || url.port || url.username || url.password || url.hash)
      throw new Error("expected s3://BUCKET/PREFIX, without a port or credentials");
    if (endpoint !== undefined && !(/^https?:\/\/[^@]*$/.test(endpoint) && URL.canParse(endpoint)))
      throw new Error("the endpoint must be an http or https URL without credentials");
    this.bucket = url.hostname;
    this.prefix = decodeURIComponent(url.pathname).replace(/\/*$/, "/").slice(1);
    // The warning concerns future releases of the SDK, and would break the format of the log.
    process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED = "true";
    // Without the variable, the SDK looks up the user too, and fails if there is none.
    process.env.HOME ||= homeDirectory();
    this.config = {
      forcePathStyle: addressing === "path",
      ...(endpoint && { endpoint, region: process.env.AWS_REGION ?? "us-east-1" }),
      ...(region && { region }),
      // Other providers reject the newer checksums. The files have their own.
      ...(endpoint && { requestChecksumCalculation: "WHEN_REQUIRED" }),
      responseChecksumValidation: "WHEN_REQUIRED",
      requestHandler: {
        ...TIMEOUTS_MS,
        httpsAgent: new EnvironmentAgent({ keepAlive: true, maxSockets: 50 }),
      },
    };
  }

  /** The SDK reads static credentials only once, so a change of its files needs a new client. */
  private get client(): S3Client {
    const { AWS_SHARED_CREDENTIALS_FILE, AWS_CONFIG_FILE } = process.env;
    const credentials = [
      AWS_SHARED_CREDENTIALS_FILE || join(homeDirectory(), ".aws", "credentials"),
      AWS_CONFIG_FILE || join(homeDirectory(), ".aws", "config"),
    ]
      .map((path) => {
        try {
          return readFileSync(path, "utf8");
        } catch {
          return "";
        }
      })
      .join("\0");
    if (this.cached?.credentials === credentials) return this.cached.client;
    // The client passes its settings on to the credential providers.
    const config = { ...this.config, ignoreCache: true };
    const client = new S3Client(config);
    // Object Lock requires a checksum, and this is the one that all providers accept.
    if (config.endpoint)
      client.middlewareStack.add(
        (next) => (args) => {
          const { body, headers } = args.request as { body: unknown; headers: Record<string, string> };
          if (body instanceof Uint8Array)
            headers["content-md5"] = createHash("md5").update(body).digest("base64");
          return next(args);
        },
        { step: "build" },
      );
    this.cached = { client, credentials };
    return client;
  }

  /** The bucket must exist, and a prefix needs no preparation. */
  async create(): Promise<void> {}

  async directories(): Promise<string[]> {
    const names = [];
    for await (const { CommonPrefixes = [] } of this.pages(this.prefix, ""))
      for (const { Prefix } of CommonPrefixes) names.push(Prefix!.slice(this.prefix.length, -1));
    return names;
  }

  async list(directory: string, after: string): Promise<StoredObject[]> {
    const prefix = `${this.prefix}${directory}/`;
    const objects = [];
    for await (const { Contents = [] } of this.pages(prefix, after))
      for (const { Key, Size } of Contents) objects.push({ name: Key!.slice(prefix.length), bytes: Size! });
    return objects;
  }

  async get(path: string): Promise<Chunks | undefined> {
    const response = await this.client.send(new GetObjectCommand(this.locate(path))).catch(ignoreMissing);
    return response?.Body as Readable | undefined; // The other types are those of browsers.
  }

  async put(path: string, content: Chunks): Promise<void> {
    const params = { ...this.locate(path), Body: Readable.from(content, { objectMode: false }) };
    await new Upload({ client: this.client, params, partSize: PART_BYTES, queueSize: 2 }).done();
  }

  /** Does not use `DeleteObjects`, which some providers lack. */
  async remove(paths: readonly string[]): Promise<void> {
    const remove = (path: string) =>
      this.client.send(new DeleteObjectCommand(this.locate(path))).catch(ignoreMissing);
    for (let i = 0; i < paths.length; i += PARALLEL_DELETES)
      await Promise.all(paths.slice(i, i + PARALLEL_DELETES).map(remove));
  }

  /** The SDK takes any body for a page, and its paginator takes a missing token for the end. */
  private async *pages(prefix: string, after: string) {
    const request = { Bucket: this.bucket, Prefix: prefix, Delimiter: "/" };
    let position: object = after ? { StartAfter: prefix + after } : {};
    for (let previous: string | undefined; ; ) {
      const page = await this.client.send(new ListObjectsV2Command({ ...request, ...position }));
      const { IsTruncated, NextContinuationToken: token } = page;
      if (IsTruncated === undefined) throw new Error("the response to a listing is not a listing");
      if (IsTruncated && (!token || token === previous))
        throw new Error("a listing is truncated, and has no new continuation token");
      yield page;
      if (!IsTruncated) return;
      position = { ContinuationToken: token };
      previous = token;
    }
  }

  private locate(path: string) {
    return { Bucket: this.bucket, Key: this.prefix + path };
  }
}

function ignoreMissing(error: Error): undefined {
  if (error.name !== "NoSuchKey") throw error;
}

/** A user ID that is not in the user database gets the root directory, as in container runtimes. */
function homeDirectory(): string {
  try {
    return process.env.HOME || homedir() || "/";
  } catch {
    return "/";
  }
}

/** Honors the usual variables for proxies and authorities, which the SDK ignores. */
class EnvironmentAgent extends Agent {
  override createConnection(
    options: RequestOptions,
    done?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    const address = { host: options.host!, port: Number(options.port) };
    dial(address, {
      connectTimeoutMs: TIMEOUTS_MS.connectionTimeout,
      handshakeTimeoutMs: TIMEOUTS_MS.connectionTimeout,
      proxy: proxyFor(address.host, address.port, process.env, "https"),
      tls: authorities,
      signal: new AbortController().signal,
    }).then((socket) => done!(null, socket), done as (error: Error) => void);
  }
}

function authorities(): { ca?: Buffer[] } {
  const { AWS_CA_BUNDLE, SSL_CERT_FILE, NODE_EXTRA_CA_CERTS } = process.env;
  if (!AWS_CA_BUNDLE && !SSL_CERT_FILE) return {};
  const paths = new Set([AWS_CA_BUNDLE, SSL_CERT_FILE, NODE_EXTRA_CA_CERTS]);
  return { ca: [...paths].flatMap((path) => (path ? [readFileSync(path)] : [])) };
}
