/**
 * `--experimental-enable-grpc-logging`: logs every message as JSON, truncated after about 64 KiB.
 * Passwords, tokens and snapshots, which contain password hashes, are omitted.
 */

import { concatBytes, errorMessage, HERE, type Logger } from "@etcd-ts/base";
import type { Call, Router, StreamCall, UnaryCall } from "@etcd-ts/grpc";
import { JsonPrinter, messagePlan } from "@etcd-ts/json-gateway";
import { decodeClientRequest, type Method, services } from "@etcd-ts/proto";

const SECRETS = { password: "", hashedPassword: "", token: "", blob: new Uint8Array() };
const MESSAGES = {
  request: "received payload logged as grpc.request.content field",
  response: "returned response payload logged as grpc.response.content field",
};

/** Logs a message, or the text of an error. */
type Log = (call: Call, side: keyof typeof MESSAGES, payload: Uint8Array | string) => void;

/** Wraps the handlers that the router already has. */
export function logCalls(router: Router, logger: Logger): void {
  for (const method of services.flatMap(({ methods }) => Object.values<Method>(methods))) {
    const { path } = method;
    const log: Log = (call, side, payload) => {
      const { content = "", error } =
        typeof payload === "string" ? { error: payload } : print(method, side, payload);
      logger.info(HERE, MESSAGES[side], {
        [`grpc.${side}.error`]: error,
        [`grpc.${side}.content`]: content,
        "grpc.service": path.split("/")[1],
        "grpc.method": method.name,
        "peer.address": call.peer.address,
      });
    };
    const route = router.find(path)!;
    if (route.kind === "unary")
      router.addUnary(
        path,
        (call, request) => route.handler(observed(call, log, request), request),
        route.onCancel,
      );
    else if (route.kind === "server_stream")
      router.addServerStream(path, (call, request) => route.handler(observed(call, log, request), request));
    else
      router.addStream(path, (call) => {
        const listener = route.handler(observed(call, log));
        const onMessage = listener.onMessage.bind(listener);
        listener.onMessage = (message) => {
          log(call, "request", message);
          onMessage(message);
        };
        return listener;
      });
  }
}

/** Logs the request, and returns a view of the call that logs its responses. */
function observed<T extends UnaryCall | StreamCall>(call: T, log: Log, request?: Uint8Array): T {
  if (request !== undefined) log(call, "request", request);
  return new Proxy(call, {
    get(_, name) {
      const member = Reflect.get(call, name);
      if (typeof member !== "function") return member;
      return (...args: never[]) => {
        if (name === "respond" || name === "send") log(call, "response", args[0]!);
        if (name === "respondParts" || name === "sendParts") log(call, "response", concatBytes(args[0]!));
        if (name === "fail") log(call, "response", args[1]!);
        return member.apply(call, args);
      };
    },
  });
}

function print(
  method: Method,
  side: keyof typeof MESSAGES,
  bytes: Uint8Array,
): { content?: string; error?: string } {
  const codec = method[side];
  try {
    const message = side === "request" ? decodeClientRequest(method, bytes) : codec.decode(bytes);
    const redacted = codec.encode({ ...(message as object), ...SECRETS });
    const form = {
      plan: messagePlan(codec.typeName),
      textMode: false,
      htmlSafe: false,
      before: "",
      after: "",
    };
    return { content: new JsonPrinter(form, [redacted]).next() };
  } catch (error) {
    return { error: errorMessage(error) };
  }
}
