/** The member's side of `etcdctl top`. Start at `usage-service.ts`. */

export { largestPrefixes } from "./largest-prefixes.ts";
export { USAGE_LIMITS, usageMethods } from "./usage-service.ts";
