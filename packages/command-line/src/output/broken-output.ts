/**
 * What a program does when nobody takes its output: if the reader has closed the pipe, it ends by
 * SIGPIPE without a word, like other programs. It ignores all other errors of writing.
 */
export function endWithOutput(): void {
  process.stdout.on("error", ({ code }: NodeJS.ErrnoException) => {
    // Windows has no such signal, and several error codes for a closed pipe.
    if (process.platform === "win32") process.exit(1);
    if (code !== "EPIPE") return;
    // Node ignores the signal. A handler that is removed again restores its default action.
    const handler = () => {};
    process.on("SIGPIPE", handler).off("SIGPIPE", handler);
    process.kill(process.pid, "SIGPIPE");
  });
  process.stderr.on("error", () => {});
}
