/** The published entry point for Node, Bun and Deno. */

export * from "./api.ts";
export * from "./connect.ts";
