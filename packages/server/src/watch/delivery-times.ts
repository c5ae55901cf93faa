/**
 * Measures for the metrics how long sending takes. Every response is counted, but only a few are
 * timed, because reading the clock takes longer than sending a small response. The others are
 * recorded with the time of the last one that was measured.
 */

import type { Clock, Histogram } from "@etcd-ts/base";

/** One of this many changes is timed. */
const TIMED_EVERY = 16;

export interface DeliveryHistograms {
  readonly clock: Clock;
  readonly watchResponse: Histogram;
  readonly watchResponsePerEvent: Histogram;
  readonly watchControl: Histogram;
  readonly watchProgress: Histogram;
}

/** Totals since the start. */
export interface DeliveryCounts {
  readonly responsesSent: number;
  readonly eventsSent: number;
}

export class DeliveryTimes {
  private changes = 0;
  private beganAtMs = 0;
  private responsesBefore = 0;
  /** One response took this long at the last change that was timed. */
  private seconds = 0;
  private settledResponses = 0;
  private settledEvents = 0;

  constructor(private readonly histograms: DeliveryHistograms) {}

  /**
   * Called before a change is delivered. If it returns true, {@link end} must be called afterwards.
   */
  begin(counts: DeliveryCounts): boolean {
    const isTimed = this.changes % TIMED_EVERY === 0;
    this.changes++;
    if (!isTimed) return false;
    this.beganAtMs = this.histograms.clock.nowMs();
    this.responsesBefore = counts.responsesSent;
    return true;
  }

  end(counts: DeliveryCounts): void {
    const sent = counts.responsesSent - this.responsesBefore;
    if (sent > 0) this.seconds = (this.histograms.clock.nowMs() - this.beganAtMs) / 1000 / sent;
  }

  /** Adds everything that was sent since the last call to the histograms. */
  settle({ responsesSent, eventsSent }: DeliveryCounts): void {
    const responses = responsesSent - this.settledResponses;
    if (responses === 0) return;
    const { seconds, histograms } = this;
    histograms.watchResponse.observeTimes(seconds, responses);
    const perEvent = (seconds * responses) / (eventsSent - this.settledEvents);
    histograms.watchResponsePerEvent.observeTimes(perEvent, responses);
    this.settledResponses = responsesSent;
    this.settledEvents = eventsSent;
  }

  /** Responses without events are rare, so each one is timed. */
  control(send: () => void): void {
    this.timed(this.histograms.watchControl, send);
  }

  progress(send: () => void): void {
    this.timed(this.histograms.watchProgress, send);
  }

  private timed(histogram: Histogram, send: () => void): void {
    const beganAtMs = this.histograms.clock.nowMs();
    send();
    histogram.observe((this.histograms.clock.nowMs() - beganAtMs) / 1000);
  }
}
