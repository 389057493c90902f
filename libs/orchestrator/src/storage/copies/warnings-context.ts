import type { Mount, Service, Task, Volume, VolumeClaim } from '@skep/model';

import { claimsOf, concurrentTasks, isGlobal, type SlotSpec } from '../../core/tasks/claims.ts';
import type { VolumeIndex } from './volume-index.ts';

/** A risk of data loss from a service change, with its remedy. */
export interface VolumeWarning {
  readonly code: string;
  readonly message: string;
  /** The change must be rejected. */
  readonly isBlocker?: boolean;
  /** The tasks would wait, which the forecast of a plan reports too. */
  readonly isWaiting?: boolean;
}

/** A volume of a service, with the first slot that uses it and the copies that are not stale. */
export interface UsedVolume {
  readonly claim: VolumeClaim;
  readonly task: SlotSpec;
  readonly copies: readonly Volume[];
}

/** Names with a slot template are expanded for at most this many slots. */
const SLOTS_MAX = 64;

export const mountsOf = ({ spec }: Service): readonly Mount[] => spec.task.container.mounts ?? [];

export const isTemplated = ({ source }: Mount): boolean => source?.includes('{{') === true;

/** The volumes that some of the mounts of a service refer to, in all of its slots. */
export function usedVolumes(index: VolumeIndex, service: Service, mounts = mountsOf(service)): UsedVolume[] {
  const spec = { ...service.spec.task, container: { ...service.spec.task.container, mounts: [...mounts] } };
  const slots =
    mounts.some(isTemplated) || service.foundData !== undefined
      ? Math.min(SLOTS_MAX, Math.max(1, concurrentTasks(service)))
      : 1;
  const used = new Map<string, UsedVolume>();
  for (let slot = 1; slot <= slots; slot += 1) {
    const task = { spec, slot: isGlobal(service) ? 0 : slot };
    for (const claim of claimsOf(service, task).filter(({ name }) => !used.has(name))) {
      const copies = index.copiesFor(service, task, claim).filter(({ stale }) => stale === undefined);
      used.set(claim.name, { claim, task, copies });
    }
  }
  return [...used.values()];
}

/** Returns the name to show. A node template stays unexpanded, because the task has no node yet. */
export const displayName = ({ name, isPerNode, mount }: VolumeClaim): string =>
  isPerNode ? (mount.source ?? name) : name;

export function volumeTitle(claim: VolumeClaim): string {
  return `${claim.mount.type === 'bind' ? 'directory' : 'volume'} ${displayName(claim)}`;
}

export const isBoundTo = ({ users = [] }: Volume, { spec }: Service): boolean =>
  users.some(({ service }) => service === spec.name);

export const startedTasks = ({ tx }: VolumeIndex, { id }: Service): Task[] =>
  tx
    .tasksByService(id)
    .filter(({ startedAtMs, status }) => startedAtMs !== undefined || status.state === 'running');

export function warning(code: string, { spec }: Service, text: string): VolumeWarning {
  return { code: `volume_${code}`, message: `${spec.name}: ${text}` };
}
