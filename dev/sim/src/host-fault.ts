/**
 * Planted bugs in the host. It was once released with those of early reports and forgotten commits.
 */

import type { HostClock, LogAppend, Member, MemberHost } from "@etcd-ts/server";
import type { CommitBatch } from "@etcd-ts/storage";
import type { PlantedBug } from "./planted-bugs.ts";

/** Private parts of the host that a planted bug changes. */
interface HostParts {
  appends: { readonly lastNumber: number };
  commitInFlight: boolean;
  append(append: LogAppend): void;
  commit(batch: unknown): void;
  execute(): void;
}

export function plantInHost(
  bug: PlantedBug | undefined,
  host: MemberHost,
  member: Member,
  clock: HostClock,
): void {
  const parts = host as unknown as HostParts;
  const { append, commit, execute } = parts;
  switch (bug) {
    case "early-sync-report":
      parts.append = (work) => {
        append.call(host, work);
        // The bug reads the number only when the report is made, when it can already belong to
        // another append.
        if (work.records.length === 0) clock.soon(() => host.onSynced(parts.appends.lastNumber));
      };
      return;
    case "stop-forgets-commits":
      parts.commit = (batch) => {
        if (host.isRunning) commit.call(host, batch);
        else parts.commitInFlight = true;
      };
      return;
    case "batch-inside-entry":
      parts.execute = () => {
        member.effects.commit ??= batchInsideEntry(member);
        execute.call(host);
      };
  }
}

/** Returns undefined if no entry is partly applied. */
function batchInsideEntry({ backend, state }: Member): CommitBatch | undefined {
  const parts = backend as unknown as { entryIsOpen: boolean };
  if (!parts.entryIsOpen) return undefined;
  parts.entryIsOpen = false;
  const batch = backend.takeBatch();
  parts.entryIsOpen = true;
  // Otherwise an assertion notices a commit that the member has not requested.
  if (batch !== undefined) (state.persistence as unknown as { batchesTaken: number }).batchesTaken++;
  return batch;
}
