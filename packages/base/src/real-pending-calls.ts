/** The calls to another thread that wait for their replies. */

export interface CallReply {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: Error | undefined;
}

export class PendingCalls {
  private readonly waiting = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  private lastId = 0;

  nextId(): number {
    return ++this.lastId;
  }

  /** `post` sends the request with its ID. An ID can be used again after its reply. */
  call<T>(post: (id: number) => void, id = this.nextId()): Promise<T> {
    return new Promise((resolve, reject) => {
      post(id);
      this.waiting.set(id, { resolve, reject });
    });
  }

  /** Ignores the reply if its call has already been rejected. */
  settle({ id, value, error }: CallReply): void {
    const call = this.waiting.get(id);
    this.waiting.delete(id);
    if (error === undefined) call?.resolve(value);
    else call?.reject(error);
  }

  rejectAll(error: Error): void {
    for (const id of this.waiting.keys()) this.settle({ id, error });
  }
}
