/** Counts the memory that one request uses, on the account of its connection. */

import type { ByteAccount } from "@etcd-ts/base";

export class Holding {
  private readonly account: ByteAccount;
  private bytes = 0;

  constructor(account: ByteAccount) {
    this.account = account;
  }

  /** This can close the connection. */
  set(bytes: number): void {
    const more = bytes - this.bytes;
    this.bytes = bytes;
    if (more > 0) this.account.hold(more);
    else if (more < 0) this.account.release(-more);
  }

  add(bytes: number): void {
    this.set(this.bytes + bytes);
  }
}
