/** Which releases of Node still get security fixes. Node provides a member's TLS. */

/** The last day of support, by major version. Source: https://github.com/nodejs/Release */
const END_OF_LIFE: Readonly<Record<number, string>> = {
  20: "2026-04-30",
  21: "2024-06-01",
  22: "2027-04-30",
  23: "2025-06-01",
  24: "2028-04-30",
  25: "2026-06-01",
  26: "2029-04-30",
};

/**
 * The last day on which `version`, such as `20.19.0`, was supported. Undefined if that day has not
 * ended in UTC, or is not known.
 */
export function pastEndOfLife(version: string, nowMs: number): string | undefined {
  const day = END_OF_LIFE[Number.parseInt(version, 10)];
  return day !== undefined && nowMs > Date.parse(`${day}T23:59:59.999Z`) ? day : undefined;
}
