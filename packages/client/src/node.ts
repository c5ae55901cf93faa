/** The published entry point for Node, Bun and Deno. */

export * from "./api.ts";
export {
  type ConnectionStatus,
  type ConnectOptions,
  connect,
  createClient,
  type TlsOptions,
} from "./connect.ts";
