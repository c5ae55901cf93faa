/** Waits for a state that no event announces. */
import { setTimeout as sleep } from "node:timers/promises";

export interface PollOptions {
  /** The message if the time runs out. Default: the source text of the function. */
  readonly failure?: string;
  /** Default: two minutes, because elections can occur at any time on a busy machine. */
  readonly timeoutMs?: number;
  /** The pause between attempts. Default: 50. */
  readonly intervalMs?: number;
}

/** Calls `condition` until it returns true. An error that it throws ends the wait at once. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  options: PollOptions = {},
): Promise<void> {
  const { failure = `never true: ${condition}`, timeoutMs = 120_000, intervalMs = 50 } = options;
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(failure);
    await sleep(intervalMs);
  }
}

/**
 * Calls `attempt` until it neither throws nor returns false, and returns its result. After the
 * timeout, the last error is the `cause`.
 */
export async function eventually<T>(
  attempt: () => Promise<T | false> | T | false,
  options: PollOptions = {},
): Promise<T> {
  let result: T | false = false;
  let cause: unknown;
  const succeeds = async () => {
    try {
      result = await attempt();
    } catch (error) {
      cause = error;
    }
    return result !== false;
  };
  await until(succeeds, { failure: `never succeeded: ${attempt}`, intervalMs: 100, ...options }).catch(
    (error) => {
      throw new Error(error.message, { cause });
    },
  );
  return result as T;
}
