/**
 * A progress bar for people in a terminal. It is written to standard error, and removed when the
 * work is done. If the amount of work is unknown, it shows the elapsed time. In a pipe there is no
 * output.
 */

const WIDTH = 30;
const INTERVAL_MS = 100;

export class Progress {
  private readonly title: string;
  private readonly amountText: (amount: number) => string;
  private readonly isShown = process.stderr.isTTY === true;
  private shownMs = Number.NEGATIVE_INFINITY;
  private timer: NodeJS.Timeout | undefined;

  constructor(title: string, amountText = (amount: number) => amount.toLocaleString("en")) {
    this.title = title;
    this.amountText = amountText;
  }

  /** `hasAmounts`: if false, only the percentage is shown. */
  show(done: number, total: number, hasAmounts = true): void {
    const nowMs = performance.now();
    if (!this.isShown || nowMs - this.shownMs < INTERVAL_MS) return;
    this.shownMs = nowMs;
    const share = total === 0 ? 1 : Math.min(done / total, 1);
    const bar = "█".repeat(Math.round(share * WIDTH)).padEnd(WIDTH, "░");
    const amounts = hasAmounts ? ` ${this.amountText(done)} of ${this.amountText(total)}` : "";
    this.write(`${bar} ${Math.floor(share * 100)}%${amounts}`);
  }

  /** Shows a moving block until `end`. */
  beginWait(): void {
    if (!this.isShown) return;
    const begunMs = performance.now();
    let step = 0;
    this.timer = setInterval(() => {
      const bar = `${"░".repeat(step % WIDTH)}█`.padEnd(WIDTH, "░");
      step++;
      this.write(`${bar} ${Math.floor((performance.now() - begunMs) / 1000)}s`);
    }, INTERVAL_MS);
  }

  end(): void {
    clearInterval(this.timer);
    if (this.isShown) process.stderr.write("\r\x1b[K");
  }

  /**
   * Cuts the text to the width of the terminal, because a longer line could not be removed
   * completely.
   */
  private write(text: string): void {
    const line = `${this.title} ${text}`.slice(0, (process.stderr.columns || 80) - 1);
    process.stderr.write(`\r${line}\x1b[K`);
  }
}
