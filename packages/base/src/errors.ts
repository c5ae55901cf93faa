/** Conversions of caught values, which can have any type, to errors and error texts. */

/** Returns an `Error` unchanged, and wraps any other value in one. */
export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** The message of an `Error`, or any other value as a string. */
export function errorMessage(thrown: unknown): string {
  return toError(thrown).message;
}

/** The stack trace of an `Error`, which begins with its message, or any other value as a string. */
export function errorStack(thrown: unknown): string {
  return (thrown instanceof Error && thrown.stack) || errorMessage(thrown);
}

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EADDRINUSE: "address already in use",
  EADDRNOTAVAIL: "cannot assign requested address",
  ECONNREFUSED: "connection refused",
  EEXIST: "file exists",
  EINVAL: "invalid argument",
  EISDIR: "is a directory",
  ENOENT: "no such file or directory",
  ENOSPC: "no space left on device",
  ENOTDIR: "not a directory",
  ENOTEMPTY: "directory not empty",
  EPERM: "operation not permitted",
  EROFS: "read-only file system",
};

/** The operating system's text for a failed system call, as upstream's messages contain it. */
export function systemReason(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? ""; // Errors of Node's modules have a code.
  return REASONS[code] ?? errorMessage(error);
}
