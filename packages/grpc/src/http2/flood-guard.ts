/**
 * Limits on useless work that a peer can cause. Beyond them the connection ends with
 * ENHANCE_YOUR_CALM.
 *
 * - Streams that we reset because the peer violated the protocol. Cancellations by the peer do not
 *   count: a canceled call costs no more than a completed one.
 * - Frames without effect: PING, SETTINGS, PRIORITY, WINDOW_UPDATE, empty DATA, unknown types, and
 *   frames on closed streams. A peer that receives much must send many of them, so everything sent
 *   to it earns an allowance.
 */

import { IDLE_FRAMES, IDLE_FRAMES_PER_SECOND } from "../limits.ts";
import { type ConnectionError, connectionError, ErrorCode } from "./frame.ts";
import type { FrameWriter } from "./frame-writer.ts";

/** Allowance for each HEADERS frame or DATA frame that is sent to the peer. */
const EARNED_FRAMES = 8;

export class FloodGuard {
  private readonly nowMs: () => number;
  private readonly writer: FrameWriter;
  private progressSeen = 0;
  private readonly resets: TokenBucket;
  private readonly idleFrames: TokenBucket;

  constructor(writer: FrameWriter, resetBurstMax: number, resetsPerSecond: number, nowMs: () => number) {
    this.writer = writer;
    this.nowMs = nowMs;
    this.resets = new TokenBucket(resetBurstMax, resetsPerSecond, nowMs());
    this.idleFrames = new TokenBucket(IDLE_FRAMES, IDLE_FRAMES_PER_SECOND, nowMs());
  }

  countReset(): ConnectionError | undefined {
    const isAllowed = this.resets.take(this.nowMs());
    if (isAllowed) return undefined;
    return connectionError(ErrorCode.ENHANCE_YOUR_CALM, "too_many_resets");
  }

  /** A canceled call earns the allowance that its response would have earned. */
  onCancel(): void {
    this.idleFrames.add(EARNED_FRAMES);
  }

  countIdleFrame(): ConnectionError | undefined {
    const { progress } = this.writer;
    this.idleFrames.add((progress - this.progressSeen) * EARNED_FRAMES);
    this.progressSeen = progress;
    const isAllowed = this.idleFrames.take(this.nowMs());
    if (isAllowed) return undefined;
    return connectionError(ErrorCode.ENHANCE_YOUR_CALM, "too_many_idle_frames");
  }
}

/**
 * Tokens that refill with time: limits how often a peer may do something at once, and on average.
 */
export class TokenBucket {
  private tokens: number;
  private filledMs: number;
  private readonly tokensMax: number;
  private readonly perSecond: number;

  constructor(tokensMax: number, perSecond: number, nowMs: number) {
    this.tokens = tokensMax;
    this.tokensMax = tokensMax;
    this.perSecond = perSecond;
    this.filledMs = nowMs;
  }

  /** Adds tokens that were earned in another way. */
  add(count: number): void {
    this.tokens = Math.min(this.tokensMax, this.tokens + count);
  }

  /** Returns false if no token is left. */
  take(nowMs: number): boolean {
    this.add(((nowMs - this.filledMs) / 1000) * this.perSecond);
    this.filledMs = nowMs;
    if (this.tokens < 1) return false;
    this.tokens--;
    return true;
  }
}
