import type { VolumePlacementView, VolumeView } from '@skep/contract';
import type { SavedVolume } from '@skep/model';
import { hasDataOf } from '@skep/model/backup-origin';
import type { ViewState } from '@skep/reasons';

import { bestByName, type Backup } from '../backups/backup-state.ts';

/** A volume or data directory on one node. At least one of `host` and `placement` is set. */
export interface VolumeCopy {
  readonly name: string;
  readonly nodeId: string;
  readonly node: string;
  /** What the node reports. Absent for a data directory, and while the node is unreachable. */
  readonly host: VolumeView | undefined;
  /** The record in the replicated store. Absent for an anonymous volume. */
  readonly placement: VolumePlacementView | undefined;
}

export const copyKey = ({ nodeId, name }: Pick<VolumeCopy, 'nodeId' | 'name'>): string => `${nodeId}/${name}`;

/** Joins the reports of the nodes with the records of the cluster. */
export function mergeCopies(
  hosts: readonly VolumeView[],
  placements: readonly VolumePlacementView[],
): readonly VolumeCopy[] {
  const copies = new Map<string, VolumeCopy>();
  for (const host of hosts) {
    const { name, nodeId, node } = host;
    copies.set(copyKey(host), { name, nodeId, node, host, placement: undefined });
  }
  for (const placement of placements) {
    const { name, nodeId, node } = placement;
    const key = copyKey(placement);
    copies.set(key, { name, nodeId, node, host: copies.get(key)?.host, placement });
  }
  return [...copies.values()];
}

const STATES = {
  bound: { family: 'ok', glyph: 'running', label: 'volume.bound' },
  used: { family: 'ok', glyph: 'running', label: 'volume.used' },
  unused: { family: 'off', glyph: 'stopped', label: 'volume.unused' },
  stale: { family: 'warn', glyph: 'attention', label: 'volume.stale' },
  unavailable: { family: 'bad', glyph: 'failed', label: 'volume.unavailable' },
  empty: { family: 'bad', glyph: 'attention', label: 'volume.empty' },
  absent: { family: 'bad', glyph: 'attention', label: 'volume.absent' },
  outdated: { family: 'bad', glyph: 'attention', label: 'volume.outdated' },
  diverged: { family: 'bad', glyph: 'attention', label: 'volume.diverged' },
  superseded: { family: 'bad', glyph: 'attention', label: 'volume.superseded' },
} as const satisfies Record<string, ViewState>;

/** The problem or state of the record. A copy that no service is bound to is `used` while a container mounts it. */
export function copyStateName({ host, placement }: VolumeCopy): keyof typeof STATES {
  const state = placement?.problem ?? placement?.state ?? 'unused';
  return state === 'unused' && host?.isUnused === false ? 'used' : state;
}

export const copyState = (copy: VolumeCopy): ViewState => STATES[copyStateName(copy)];

export const isNodeLost = (placement: VolumePlacementView | undefined): boolean =>
  placement?.nodeState === 'down' || placement?.nodeState === 'removed';

/** Whether the cluster can only drop its record, because it cannot delete the files. */
export const isForgettable = ({ placement }: VolumeCopy): boolean =>
  placement?.type === 'directory' || isNodeLost(placement);

export const isDataMissing = (placement: VolumePlacementView | undefined): boolean =>
  placement?.problem === 'empty' || placement?.problem === 'absent';

/** Counts the containers that prevent a removal. The node removes those of ended tasks with the volume. */
export const blockingContainers = ({ host }: VolumeCopy): number =>
  host?.usedBy.filter(({ isRunning, taskId }) => isRunning || taskId === undefined).length ?? 0;

/** The names of the existing services that are bound to a copy. */
export function boundServices(placement: VolumePlacementView | undefined): readonly string[] {
  const users = placement?.users.filter(({ serviceId }) => serviceId !== undefined) ?? [];
  return [...new Set(users.map(({ service }) => service))];
}

/** Returns the records of the same name on other nodes. */
export function otherCopies(
  copy: VolumeCopy,
  placements: readonly VolumePlacementView[],
): readonly VolumePlacementView[] {
  return placements.filter(({ name, nodeId }) => name === copy.name && nodeId !== copy.nodeId);
}

export interface RestorePoint {
  readonly backup: Backup;
  /** The node name or id under which the backup has the volume. */
  readonly node: string;
}

/**
 * The backups of a copy, in the order given. They include those from before a move, but not those of another current copy,
 * which has different data.
 */
export function restorePoints(
  copy: VolumeCopy,
  others: readonly VolumePlacementView[],
  backups: readonly Backup[],
): readonly RestorePoint[] {
  const isForeign = (saved: SavedVolume) =>
    !hasDataOf(saved, copy.placement ?? copy) &&
    others.some((other) => other.state !== 'stale' && hasDataOf(saved, other));
  return [...bestByName(backups.filter(({ error }) => error === undefined)).values()].flatMap((backup) =>
    (backup.volumes ?? [])
      .filter((saved) => saved.name === copy.name && saved.error === undefined && !isForeign(saved))
      .map(({ node }) => ({ backup, node })),
  );
}
