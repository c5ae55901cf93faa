/**
 * The interface between the client and a transport: gRPC, the JSON gateway, or a server in the
 * same process. A channel carries encoded messages to one member and never retries.
 */

/** A transport to one member. */
export interface Channel {
  /** Whether a call would start without waiting for a connection. */
  readonly isReady: boolean;
  /** True if a call can send only in the tick in which it was opened. */
  readonly isHalfDuplex?: boolean;
  /** @internal How many calls the server allows at once on the connection. Default: no limit. */
  readonly callsMax?: number;
  /** @internal The bytes that the connection has received so far. */
  readonly bytesReceived?: number;
  /**
   * @internal Creates a channel with its own connection to the same endpoint, which may reach
   * another member.
   */
  another?(): Channel;
  /** Starts a call. `path` is `/package.Service/Method`. */
  open(path: string, listener: ChannelListener, options: ChannelCallOptions): ChannelCall;
  close(): void;
}

/** The options of one attempt on a {@link Channel}. */
export interface ChannelCallOptions {
  /** Alternating lower-case names and values. */
  readonly metadata: readonly string[];
  /** Infinity means no deadline. */
  readonly timeoutMs: number;
  /** If set, the call fails as unsent when connecting fails or takes longer than this. */
  readonly connectWaitMs?: number;
}

/** Receives the messages of a call, then exactly one status. */
export interface ChannelListener {
  onMessage(message: Uint8Array): void;
  /** `isUnsent` promises that no server has processed the call. */
  onStatus(status: { readonly code: number; readonly text: string }, isUnsent: boolean): void;
}

/** The sending side of a call on a {@link Channel}. */
export interface ChannelCall {
  send(message: Uint8Array): void;
  /** Half-closes the call. */
  end(): void;
  /** Cancels the call. The listener receives a status. */
  stop(): void;
  pause(): void;
  resume(): void;
}
