/** The JSON gateway: the gRPC API as JSON over HTTP and WebSocket. */

export { Gateway } from "./gateway.ts";
export { GatewaySockets } from "./gateway-socket.ts";
export { JsonPrinter } from "./json-printer.ts";
export { messagePlan } from "./message-plan.ts";
