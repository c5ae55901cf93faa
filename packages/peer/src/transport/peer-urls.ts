/**
 * The URLs of one peer. Requests go to the URL that worked last. After a failure the next one is
 * tried.
 */
export class PeerUrls {
  private urls: readonly string[];
  private index = 0;

  constructor(urls: readonly string[]) {
    this.urls = urls;
  }

  get current(): string {
    return this.urls[this.index]!;
  }

  get list(): readonly string[] {
    return this.urls;
  }

  replace(urls: readonly string[]): void {
    this.urls = urls;
    this.index = 0;
  }

  /** Moves on to the next URL, unless another caller has already done so. */
  failed(url: string): void {
    if (this.current === url) this.index = (this.index + 1) % this.urls.length;
  }
}
