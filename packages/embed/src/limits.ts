/** The limits of the host's own parts. */

/** Clients keep sending requests while the disk stalls. Lines beyond this backlog are lost. */
export const AUDIT_BACKLOG_BYTES = 67_108_864;

/** Writes never wait for the backup storage, so the oldest entries beyond this are dropped. */
export const BACKUP_BACKLOG_BYTES = 128 * 1024 * 1024;
