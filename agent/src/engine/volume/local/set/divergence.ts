// What becomes of the volumes of a former primary.
import { isDataDirectory, type CopyLineage } from '@skep/model';
import { DEFAULT_PROJECT, qualifiedName } from '@skep/model/project-names';

import type { SetRecord } from './set-record.ts';

const BASE_CHARS_MAX = 200;

export interface FormerPrimary extends Pick<SetRecord, 'replicated' | 'promotion'> {
  /** The version of the live subvolume. */
  readonly version: number;
  readonly reasons: readonly CopyLineage['stale'][];
  /** The node of which it becomes a standby. */
  readonly successorId: string | undefined;
}

/**
 * Whether the files may be deleted, because another node has them. Copies that were `replaced` may have lost their tasks
 * to an older standby or to unrelated data, so only the confirmation of their successor counts.
 */
export function isReplicated({
  replicated,
  promotion,
  version,
  reasons,
  successorId,
}: FormerPrimary): boolean {
  const isUnwritten = promotion?.version === version;
  if (reasons.every((reason) => reason === 'moved' || reason === 'incomplete')) {
    return isUnwritten || Object.values(replicated).some((snapshot) => snapshot.version === version);
  }
  // Other standbys may lack the last snapshot of a switchover.
  const isFromSuccessor = isUnwritten && promotion.fromNodeId === successorId;
  return successorId !== undefined && (isFromSuccessor || replicated[successorId]?.version === version);
}

/** Returns a free volume name such as `pgdata.diverged-20270104-153000`, with the time in UTC. */
export function divergedName(
  { name, project = DEFAULT_PROJECT }: { readonly name: string; readonly project?: string | undefined },
  atMs: number,
  isTaken: (name: string) => boolean,
): string {
  // The prefix of a name decides its project, so a path must not look like one.
  const short = isDataDirectory(name) ? name.replaceAll(/[^\w.]+/g, '-').replace(/^[_.-]+/, '') : name;
  const base = qualifiedName(project, short || 'directory').slice(0, BASE_CHARS_MAX);
  const time = new Date(atMs).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-');
  const first = `${base}.diverged-${time}`;
  let candidate = first;
  for (let count = 2; isTaken(candidate); count += 1) {
    candidate = `${first}-${String(count)}`;
  }
  return candidate;
}
