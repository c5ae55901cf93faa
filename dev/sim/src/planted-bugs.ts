/**
 * Bugs that can be planted in a simulation, one at a time. A run with one must fail, because
 * otherwise the checkers prove nothing. They are added to the simulated parts, never to the
 * server's code.
 */

export type MemberBug =
  /** A sync returns without having made anything durable. */
  | "sync-skipped"
  /** The member is notified that the log is durable before it is. */
  | "response-before-sync"
  /** An append with nothing to write reports later appends as durable. */
  | "early-sync-report"
  /**
   * When the member stops, commits to the database are forgotten, and the stop waits for them for
   * ever.
   */
  | "stop-forgets-commits"
  /** The database's meta page becomes durable before the pages to which it points. */
  | "meta-before-data"
  /** Pages are reused although a reader still needs them. */
  | "early-page-reuse"
  /**
   * A page that a commit frees is reused in the same commit. After a crash, the old tree needs it
   * again.
   */
  | "page-reused-at-once"
  /** A batch is closed while an entry is only partly applied. */
  | "batch-inside-entry"
  /** A snapshot is recorded in the log before the database is durable up to it. */
  | "snapshot-before-commit"
  /** After files are created, renamed or removed, the directory is not synced. */
  | "directory-sync-skipped"
  /** An index checkpoint is used even if it belongs to another database. */
  | "checkpoint-of-another"
  /** Renewals are acknowledged without effect. */
  | "renewal-ignored"
  /** After a start, a member gives leases more time than they had. */
  | "restart-counts-down"
  /** Expired leases are never revoked. */
  | "expiry-forgotten"
  /** Events that were missed while the client did not read are never sent. */
  | "missed-events-forgotten"
  /** Progress is reported to watchers that have not received all events. */
  | "progress-too-early"
  /** The events of a revision are sent in two responses. */
  | "revision-split"
  /** The Put handler responds as soon as it has proposed. */
  | "put-handler-responds-early"
  /** The Range handler reads the current revision instead of the requested one. */
  | "get-handler-drops-revision"
  /** The Watch handler does not resume when a slow client reads again. */
  | "watch-handler-drops-drain"
  /** Transactions ignore their compares. */
  | "compares-ignored"
  /** Reads in a transaction ignore the revision that they request. */
  | "old-revision-ignored";

export const PLANTED_BUGS: readonly MemberBug[] = [
  "sync-skipped",
  "response-before-sync",
  "early-sync-report",
  "stop-forgets-commits",
  "meta-before-data",
  "early-page-reuse",
  "page-reused-at-once",
  "batch-inside-entry",
  "snapshot-before-commit",
  "directory-sync-skipped",
  "checkpoint-of-another",
  "renewal-ignored",
  "restart-counts-down",
  "expiry-forgotten",
  "missed-events-forgotten",
  "progress-too-early",
  "revision-split",
  "put-handler-responds-early",
  "get-handler-drops-revision",
  "watch-handler-drops-drain",
  "compares-ignored",
  "old-revision-ignored",
];

/** These bugs need a cluster. */
export type ClusterBug =
  /** A member votes for every candidate, also several times in a term. */
  | "votes-twice"
  /** A follower accepts entries without checking the one before them. */
  | "append-unchecked"
  /** A leader that reads its WAL for a follower takes the first entry that it finds at an index. */
  | "overwritten-entry-sent"
  /** A member keeps no segments for an absent one. */
  | "retention-ignored"
  /** One member sometimes skips an entry. */
  | "entry-skipped"
  /** A leader serves reads without confirming that it still leads. */
  | "read-without-barrier"
  /** A new leader extends leases by one election timeout, although its election can be early. */
  | "lease-extended-once"
  /** A renewal at a new leader drops that extension. */
  | "lease-extension-dropped"
  /** A write is proposed again as soon as its member knows of a later term. */
  | "retried-early"
  /** A write is proposed again although a snapshot may contain it. */
  | "retried-after-snapshot"
  /** A lost write is queued behind those that arrived after it. */
  | "retried-last"
  /** A lost write fails. */
  | "never-retried"
  /** A former leader forwards proposals of its term to its successor. */
  | "proposal-term-ignored"
  /** A new leader ends that extension without a response from every voter. */
  | "former-leader-presumed-stopped"
  /** A new leader keeps that extension although every voter has responded. */
  | "former-leader-never-stops"
  /** Leases expire while their renewals wait. */
  | "expiry-before-renewal"
  /** After a false hint, a member takes the next one before abandoned leases have ended. */
  | "false-hint-forgotten"
  /** A member follows the old leader again between its pre-vote and the vote request. */
  | "old-leader-followed"
  /** A watch that starts at a future revision gets the newest event again. */
  | "future-watch-too-early"
  /** A client that waits for a lock does not see who joined the line before it. */
  | "line-ignored"
  /** Every user may read and write every key. */
  | "permissions-ignored"
  /** One member does not store new roles. */
  | "roles-forgotten"
  /** A member that gets the leader's database forgets that auth is enabled. */
  | "auth-not-in-snapshot";

export const CLUSTER_BUGS: readonly ClusterBug[] = [
  "votes-twice",
  "append-unchecked",
  "overwritten-entry-sent",
  "retention-ignored",
  "entry-skipped",
  "read-without-barrier",
  "lease-extended-once",
  "lease-extension-dropped",
  "retried-early",
  "retried-after-snapshot",
  "retried-last",
  "never-retried",
  "proposal-term-ignored",
  "former-leader-presumed-stopped",
  "former-leader-never-stops",
  "expiry-before-renewal",
  "false-hint-forgotten",
  "old-leader-followed",
  "future-watch-too-early",
  "line-ignored",
  "permissions-ignored",
  "roles-forgotten",
  "auth-not-in-snapshot",
];

/** These bugs need overlapping readers, which the crash images' load `readers` has. */
export type ReaderBug =
  /** A reader does not keep the nodes that its own transaction wrote. */
  "write-time-off-by-one";

export const READER_BUGS: readonly ReaderBug[] = ["write-time-off-by-one"];

export type PlantedBug = MemberBug | ClusterBug | ReaderBug;
