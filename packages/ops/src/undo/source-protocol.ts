/**
 * How `etcdctl undo` reads a snapshot or a backup without the storage code: it writes a request to
 * `etcdutl undo-source`, which responds with lines of JSON. Bytes are in base64.
 */

export interface SourceRequest {
  /** Exactly one of `snapshot` and `backup` is not empty. */
  readonly snapshot: string;
  readonly backup: string;
  readonly timeline: string;
  readonly secretFile: string;
  readonly identityFile: string;
  readonly key: string;
  readonly rangeEnd: string;
  /** 0 selects the revision of the snapshot. */
  readonly revision: number;
  /** The ID of the live cluster, in hexadecimal. */
  readonly clusterId: string;
  /** Keys of the live cluster, by which to recognize its history. */
  readonly samples: readonly string[];
}

/** One header, the later events in order, and the encoded key-values in the order of their keys. */
export type SourceLine =
  | {
      readonly type: "header";
      readonly revision: number;
      /** The events are complete up to this revision. */
      readonly lastRevision: number;
      /** The timelines of a backup show that the cluster descends from this revision. */
      readonly isAncestor: boolean;
      /** In hexadecimal. */
      readonly memberIds: readonly string[];
      /** The encoded key-value of each sample, or null. */
      readonly samples: readonly (string | null)[];
    }
  | { readonly type: "event"; readonly key: string; readonly revision: number; readonly isDelete: boolean }
  | { readonly type: "key"; readonly keyValue: string };
