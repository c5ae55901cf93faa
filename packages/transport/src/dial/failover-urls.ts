/** The URLs of one server. Requests use the current URL until it fails, and then the next one. */

export class FailoverUrls {
  private index = 0;

  /** `urls` must not be empty. */
  constructor(private urls: readonly string[]) {}

  get current(): string {
    return this.urls[this.index]!;
  }

  /** Every URL once, starting with the current one. */
  get candidates(): readonly string[] {
    return [...this.urls.slice(this.index), ...this.urls.slice(0, this.index)];
  }

  /** The current URL stays current if the new list contains it. */
  replace(urls: readonly string[]): void {
    this.index = Math.max(0, urls.indexOf(this.current));
    this.urls = urls;
  }

  /** Moves on to the next URL, unless another caller has already done so. */
  failed(url: string): void {
    if (this.current === url) this.index = (this.index + 1) % this.urls.length;
  }
}
