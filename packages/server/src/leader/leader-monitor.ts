/**
 * Ends the streams of clients that require a leader (metadata `hasleader: true`) if the member has
 * had no leader at three checks in a row. There is one check in each election timeout
 * (`api-semantics.md`).
 */

const CHECKS_WITHOUT_LEADER_MAX = 3;

export class LeaderMonitor {
  private readonly endings = new Set<() => void>();
  private nextCheckMs = 0;
  private checksWithoutLeader = 0;

  constructor(private readonly electionMs: number) {}

  /** `end` is called once when the leader is lost. The returned function removes it. */
  add(end: () => void): () => void {
    this.endings.add(end);
    return () => {
      this.endings.delete(end);
    };
  }

  /** Must be called at least once in each election timeout. */
  onTick(nowMs: number, hasLeader: boolean): void {
    if (nowMs < this.nextCheckMs) return;
    this.nextCheckMs = nowMs + this.electionMs;
    this.checksWithoutLeader = hasLeader ? 0 : this.checksWithoutLeader + 1;
    if (this.checksWithoutLeader < CHECKS_WITHOUT_LEADER_MAX) return;
    const endings = [...this.endings];
    this.endings.clear();
    for (const end of endings) end();
  }
}
