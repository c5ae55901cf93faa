/** Error texts of the operating system, which the original's messages contain. */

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

export function systemReason(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? ""; // Errors of Node's modules have a code.
  return REASONS[code] ?? (error instanceof Error ? error.message : String(error));
}
