/**
 * Calls every RPC and every path of the gateway as each kind of caller, and returns the responses
 * as text. The server uses TLS with client certificates, so that a certificate can also identify a
 * user.
 */

import { Agent, request as httpsRequest } from "node:https";
import { setTimeout as wait } from "node:timers/promises";
import { GrpcSession, protobuf } from "@etcd-ts/harness";
import {
  codeName,
  decodeAuthenticateResponse,
  decodeWatchResponse,
  type Service,
  services,
  WatchService,
} from "@etcd-ts/proto";
import type { TestAuthority } from "@etcd-ts/transport/testing";
import { methodOf } from "../../fixtures/methods.ts";

const TOKEN_TTL_SECONDS = 5;
/** Every call has a response, but a busy machine can be slow. */
const RESPONSE_TIMEOUT_MS = 30_000;
const PASSWORD = "p";

/** Flags that are needed in addition to those for TLS. */
export const MATRIX_FLAGS = [`--auth-token-ttl=${TOKEN_TTL_SECONDS}`, "--bcrypt-cost=4"];

/** Requests by RPC. Those without a key change nothing, or have the same effect on every server. */
const REQUESTS: Readonly<Record<string, readonly protobuf.Message[]>> = {
  "KV/Range": [{ key: "a" }, { key: "a", range_end: "c" }],
  "KV/RangeStream": [{ key: "a", range_end: "c" }],
  "KV/Put": [
    { key: "a", value: "v" },
    { key: "a", value: "v", prev_kv: true },
    { key: "a", value: "v", lease: 2 },
  ],
  "KV/DeleteRange": [{ key: "a0" }, { key: "a0", range_end: "b0" }],
  "KV/Txn": [{ compare: [{ key: "a", version: 7 }], success: [{ request_put: { key: "a" } }] }],
  "KV/Compact": [{ revision: 1 }],
  "Watch/Watch": [{ create_request: { key: "a" } }, { create_request: { key: "a", range_end: "c" } }],
  "Lease/LeaseGrant": [{ TTL: 1000 }],
  "Lease/LeaseRevoke": [{ ID: 99 }],
  "Lease/LeaseKeepAlive": [{ ID: 1 }, { ID: 2 }],
  "Lease/LeaseTimeToLive": [{ ID: 2 }, { ID: 2, keys: true }],
  "Cluster/MemberRemove": [{ ID: 1 }],
  "Cluster/MemberUpdate": [{ ID: 1, peerURLs: ["http://127.0.0.1:1"] }],
  "Cluster/MemberPromote": [{ ID: 1 }],
  "Maintenance/Alarm": [{}, { action: "DEACTIVATE", alarm: "NOSPACE" }],
  "Maintenance/MoveLeader": [{ targetID: 1 }],
  "Maintenance/Downgrade": [{ action: "CANCEL" }],
  "Auth/Authenticate": [
    { name: "reader", password: PASSWORD },
    { name: "reader", password: "wrong" },
  ],
  "Auth/UserAdd": [{ name: "reader", password: PASSWORD }],
  "Auth/UserGet": [{ name: "reader" }],
  "Auth/UserDelete": [{ name: "stranger" }],
  "Auth/UserChangePassword": [{ name: "stranger", password: PASSWORD }],
  "Auth/UserGrantRole": [{ user: "stranger", role: "reader" }],
  "Auth/UserRevokeRole": [{ name: "stranger", role: "reader" }],
  "Auth/RoleAdd": [{ name: "reader" }],
  "Auth/RoleGet": [{ role: "reader" }],
  "Auth/RoleDelete": [{ role: "stranger" }],
  "Auth/RoleGrantPermission": [{ name: "stranger", perm: { key: "a" } }],
  "Auth/RoleRevokePermission": [{ role: "stranger", key: "a" }],
  "Lock/Lock": [{ name: "a", lease: 1 }],
  "Lock/Unlock": [{ key: "a/none" }],
  "Election/Campaign": [{ name: "b", lease: 1, value: "v" }],
  "Election/Proclaim": [{ leader: { name: "b", key: "b/none", rev: 1, lease: 1 }, value: "v" }],
  "Election/Leader": [{ name: "b" }],
  "Election/Observe": [{ name: "b" }],
  "Election/Resign": [{ leader: { name: "b", key: "b/none", rev: 1, lease: 1 } }],
};

const ROLES: Readonly<Record<string, protobuf.Message>> = {
  reader: { permType: "READ", key: "a", range_end: "c" },
  writer: { permType: "WRITE", key: "a", range_end: "c" },
  ranged: { permType: "READWRITE", key: "a", range_end: "b" },
};

const CALLERS = [
  "nobody",
  "bad token",
  "expired token",
  "certificate",
  ...Object.keys(ROLES),
  "root",
] as const;

export class PermissionMatrix {
  /** One session for each client certificate. The certificate of `nobody` contains no name. */
  private readonly sessions: Readonly<Record<"nobody" | "certificate", GrpcSession>>;
  private readonly agents: Readonly<Record<"nobody" | "certificate", Agent>>;
  private expired = "";

  /** The user in the certificate is `reader`. */
  constructor(
    private readonly url: string,
    private readonly authority: TestAuthority,
  ) {
    const [nobody, certificate] = [this.tlsOptions([]), this.tlsOptions(["reader"])];
    this.sessions = { nobody: new GrpcSession(url, nobody), certificate: new GrpcSession(url, certificate) };
    this.agents = {
      nobody: new Agent({ ...nobody, keepAlive: true }),
      certificate: new Agent({ ...certificate, keepAlive: true }),
    };
  }

  close(): void {
    for (const session of Object.values(this.sessions)) session.close();
    for (const agent of Object.values(this.agents)) agent.destroy();
  }

  private tlsOptions(commonNames: readonly string[]) {
    return { ca: this.authority.cert, ...this.authority.issue({ commonNames }) };
  }

  /** Creates the users and then makes the calls. */
  async run(): Promise<string> {
    await this.prepare();
    const lines: string[] = [];
    for (const { methods } of services as readonly Service[]) {
      for (const { path, request, gatewayPaths } of Object.values(methods)) {
        const name = path.split(".").at(-1)!;
        for (const message of REQUESTS[name] ?? [{}]) {
          const shown = JSON.stringify(message);
          const bytes = protobuf.encode(request.typeName, message);
          lines.push(`${name} ${shown}`, ...(await this.callAll((caller) => this.call(caller, path, bytes))));
          const json = gatewayJson(request.typeName, message);
          for (const gatewayPath of gatewayPaths)
            lines.push(
              `${gatewayPath} ${shown}`,
              ...(await this.callAll((caller) => this.post(caller, gatewayPath, json))),
            );
        }
      }
    }
    return `${lines.join("\n")}\n`;
  }

  private async prepare(): Promise<void> {
    const set = async (name: string, message: protobuf.Message) => {
      const { path, request } = methodOf(name);
      const outcome = await this.call("nobody", path, protobuf.encode(request.typeName, message));
      if (outcome !== "OK") throw new Error(`${name} ${JSON.stringify(message)}: ${outcome}`);
    };
    for (const [name, perm] of Object.entries(ROLES)) {
      await set("Auth/RoleAdd", { name });
      await set("Auth/RoleGrantPermission", { name, perm });
      await set("Auth/UserAdd", { name, password: PASSWORD });
      await set("Auth/UserGrantRole", { user: name, role: name });
    }
    await set("Auth/UserAdd", { name: "root", password: PASSWORD });
    await set("Auth/UserGrantRole", { user: "root", role: "root" });
    for (const [ID, key] of [
      [1, "a1"],
      [2, "z"],
    ] as const) {
      await set("Lease/LeaseGrant", { ID, TTL: 10_000 });
      await set("KV/Put", { key, value: "v", lease: ID });
    }
    await set("Auth/AuthEnable", {});
    this.expired = await this.logIn("root");
    await wait((TOKEN_TTL_SECONDS + 2) * 1000);
  }

  /** Returns one line for each outcome, with the callers who get it. */
  private async callAll(send: (caller: string) => Promise<string>): Promise<string[]> {
    const callers = new Map<string, string[]>();
    for (const caller of CALLERS) {
      const outcome = await send(caller);
      callers.set(outcome, [...(callers.get(outcome) ?? []), caller]);
    }
    // Auth may have been disabled by the last call.
    await this.call("nobody", methodOf("Auth/AuthEnable").path, Buffer.alloc(0));
    return [...callers].map(([outcome, names]) => `    ${names.join(", ")}: ${outcome}`);
  }

  private async tokenOf(caller: string): Promise<string | undefined> {
    switch (caller) {
      case "nobody":
      case "certificate":
        return undefined;
      case "bad token":
        return "nonsense";
      case "expired token":
        return this.expired;
      default:
        return this.logIn(caller);
    }
  }

  private async logIn(name: string): Promise<string> {
    const { path, request } = methodOf("Auth/Authenticate");
    const bytes = protobuf.encode(request.typeName, { name, password: PASSWORD });
    const { message = Buffer.alloc(0) } = await exchange(this.sessions.nobody, path, bytes, undefined);
    return decodeAuthenticateResponse(message).token;
  }

  private async call(caller: string, path: string, request: Buffer): Promise<string> {
    const session = this.sessions[caller === "certificate" ? caller : "nobody"];
    const { status, text, message } = await exchange(session, path, request, await this.tokenOf(caller));
    if (status === undefined && message === undefined) return "(nothing comes)";
    if (status !== undefined && status !== 0) return `${codeName(status)} ${text}`;
    if (message === undefined || path !== WatchService.methods.watch.path) return "OK";
    const { canceled, cancelReason } = decodeWatchResponse(message);
    return canceled ? `canceled: ${cancelReason}` : "OK";
  }

  private async post(caller: string, path: string, body: string): Promise<string> {
    const agent = this.agents[caller === "certificate" ? caller : "nobody"];
    const token = await this.tokenOf(caller);
    const headers = {
      // Without this field, upstream treats a JSON call as one by the user in its own
      // certificate.
      Accept: "*/*",
      "Content-Length": Buffer.byteLength(body),
      ...(token && { Authorization: token }),
    };
    return new Promise((resolve, reject) => {
      const sent = httpsRequest(this.url + path, { method: "POST", agent, headers }, (response) => {
        const end = (text: string) => {
          clearTimeout(timer);
          resolve(`${response.statusCode}${reasonIn(text)}`);
          response.destroy();
        };
        const timer = setTimeout(() => end(""), RESPONSE_TIMEOUT_MS);
        let text = "";
        response.setEncoding("utf8").on("data", (chunk: string) => {
          text += chunk;
          if (text.includes("\n")) end(text);
        });
        response.on("end", () => end(text)).on("error", () => end(text));
      });
      sent.setTimeout(RESPONSE_TIMEOUT_MS, () => {
        resolve("(nothing comes)");
        sent.destroy();
      });
      sent.on("error", reject);
      sent.end(body);
    });
  }
}

/**
 * The gateway's error, from a response or from the first line of a stream. Empty if there is none.
 */
function reasonIn(text: string): string {
  const reason = /"(?:message|cancel_reason)":"((?:[^"\\]|\\.)*)"/.exec(text)?.[1];
  if (reason !== undefined) return ` ${reason}`;
  return text.startsWith("{") || text === "" ? "" : ` ${text.trim()}`;
}

/** Makes one request. Resolves with the first message or with the end, whichever comes first. */
async function exchange(session: GrpcSession, path: string, request: Buffer, token: string | undefined) {
  const options = { token, idleTimeoutMs: RESPONSE_TIMEOUT_MS, isLast: () => true };
  const { code, text, messages } = await session.call(path, request, options);
  return {
    status: messages.length > 0 ? undefined : code,
    text: decodeURIComponent(text),
    message: messages[0],
  };
}

function gatewayJson(type: string, message: protobuf.Message): string {
  return JSON.stringify(protobuf.decode(type, protobuf.encode(type, message)));
}
