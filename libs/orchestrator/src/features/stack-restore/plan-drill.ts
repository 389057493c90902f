// Plans the restore drill of a backup: which copies belong together, where they go, and how they are checked.
import { defined, isDeepEqual } from '@skep/kernel';
import {
  DISPOSABLE_LABEL,
  normalizeHostPath,
  pinnedDigestOf,
  type Mount,
  type Service,
  type TaskSpec,
  type Volume,
} from '@skep/model';
import { parseBackupCheck, type BackupCheck } from '@skep/model/backup-hooks';
import { foundMountsOf } from '@skep/model/found-data';
import type { ReadTx } from '@skep/store';

import type { PayloadKind } from '../../core/commands/payload-versions.ts';
import { claimsOf } from '../../core/tasks/claims.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { imageDigestOf } from '../images/image-digests.ts';
import type { BackedUpVolume } from '../volumes/volume-restore.ts';
import { dataDirectoriesIn, isHarmlessBind, withoutHostAccess } from './isolation.ts';
import { savedData } from './saved-data.ts';

/** A disposable volume binds no task and is not backed up. */
export const SCRATCH_LABELS = { [DISPOSABLE_LABEL]: 'true' };

/** A slot that used some copies. `service.spec` is the revision that wrote them. */
export interface DrillSlot<C> {
  readonly service: Service;
  readonly slot: number;
  readonly origin: Pick<Volume, 'nodeId' | 'nodeName'>;
  readonly copies: C[];
}

/** Copies that must be on one node at the same time. */
export interface DrillGroup<C> {
  readonly copies: readonly C[];
  readonly slots: readonly DrillSlot<C>[];
}

/** Groups the copies of one backup by the tasks that used them. Replicas that share all their volumes count once. */
export function drillGroups<C extends BackedUpVolume>(saved: ReadTx, copies: readonly C[]): DrillGroup<C>[] {
  const slots = new Map<string, DrillSlot<C>>();
  for (const { volume: origin, uses, copy } of savedData(saved, copies)) {
    for (const { service, slot } of uses) {
      const key = `${service.id}/${String(slot)}/${origin.nodeId}`;
      if (copy !== undefined) {
        slots.set(key, { service, slot, origin, copies: [...(slots.get(key)?.copies ?? []), copy] });
      }
    }
  }
  const groups = new Map(copies.map((copy): [C, DrillGroup<C>] => [copy, { copies: [copy], slots: [] }]));
  for (const slot of slots.values()) {
    const parts = [...new Set(slot.copies.flatMap((copy) => groups.get(copy) ?? []))];
    const others = parts
      .flatMap((part) => part.slots)
      .filter((other) => other.service.id !== slot.service.id || !isDeepEqual(other.copies, slot.copies));
    const group = { copies: parts.flatMap((part) => part.copies), slots: [...others, slot] };
    group.copies.forEach((copy) => groups.set(copy, group));
  }
  return [...new Set(groups.values())];
}

/** The command comes from the current service, so that a corrected check applies to existing backups. */
export function checkOf(tx: ReadTx, { service }: DrillSlot<unknown>): BackupCheck | undefined {
  const spec = tx.byName('service', service.spec.name)?.spec;
  return parseBackupCheck({ ...spec?.labels, ...spec?.task.container.labels });
}

/**
 * Returns the nodes to try, best first. The data goes only where its services may run, and preferably not to the disk of
 * the live data.
 */
export function drillNodes(tx: ReadTx, { copies, slots }: DrillGroup<BackedUpVolume>): string[] {
  const tasks = slots.flatMap(({ service }) => tx.byName('service', service.spec.name)?.spec.task ?? []);
  const live = new Set(
    tx
      .list('volume')
      .filter(({ name, stale }) => stale === undefined && copies.some((copy) => copy.name === name))
      .map(({ nodeId }) => nodeId),
  );
  return tx
    .list('node')
    .filter((node) => node.status.state === 'ready' && node.spec.availability === 'active')
    .filter((node) => tasks.every((task) => matchesPlacement(node, task)))
    .map(({ id }) => ({ id, isLive: live.has(id), load: tx.tasksByNode(id).length }))
    .sort((a, b) => Number(a.isLive) - Number(b.isLive) || a.load - b.load || (a.id < b.id ? -1 : 1))
    .filter(({ isLive }, rank) => isLive || rank === 0)
    .map(({ id }) => id);
}

/**
 * Returns the task of a check: the revision that wrote the data, on scratch volumes and without a network. `scratch` maps
 * the names of the copies to those volumes.
 * @throws SwarmError `failed_precondition` if a volume, secret or config of that revision is unavailable.
 */
export function checkTaskOf(
  tx: ReadTx,
  saved: ReadTx,
  slot: DrillSlot<unknown>,
  scratch: ReadonlyMap<string, string>,
): TaskSpec {
  const { container, resources } = slot.service.spec.task;
  const digest = pinnedDigestOf(container.image) === undefined ? imageDigestOf(slot.service) : undefined;
  const currentId = (kind: PayloadKind, id: string, name: string): string => {
    const payload = tx.get(kind, id) ?? tx.byName(kind, name);
    if (payload === undefined || !isDeepEqual(payload.data, saved.get(kind, id)?.data)) {
      throw precondition(`${kind} ${name} was changed or removed after the backup`);
    }
    return payload.id;
  };
  const mounts = [
    ...new Set([...(container.mounts ?? []), ...foundMountsOf(container.mounts, slot.service.foundData)]),
  ];
  return defined<TaskSpec>({
    resources: resources?.limits && { limits: resources.limits },
    networks: [{ target: 'none' }],
    container: defined({
      ...withoutHostAccess(container),
      image: digest === undefined ? container.image : `${container.image}@${digest}`,
      mounts:
        mounts.length === 0 ? undefined : mounts.flatMap((mount) => scratchMount(tx, mount, slot, scratch)),
      secrets: container.secrets?.map((each) => ({
        ...each,
        secretId: currentId('secret', each.secretId, each.secretName),
      })),
      configs: container.configs?.map((each) => ({
        ...each,
        configId: currentId('config', each.configId, each.configName),
      })),
    }),
  });
}

function scratchMount(
  tx: ReadTx,
  mount: Mount,
  { service, slot, origin }: DrillSlot<unknown>,
  scratch: ReadonlyMap<string, string>,
): Mount | [] {
  const { type, source = '', target, readOnly } = mount;
  const spec = { container: { image: '', mounts: [mount] } };
  const claim = claimsOf(service, { spec, slot }, { id: origin.nodeId, hostname: origin.nodeName }).find(
    (each) => each.mount === mount,
  );
  const volume = claim && scratch.get(claim.name);
  if (claim !== undefined && volume !== undefined) {
    const subpath =
      type === 'bind'
        ? normalizeHostPath(source).slice(claim.name.length + 1) || undefined
        : mount.volume?.subpath;
    return defined<Mount>({
      type: 'volume',
      source: volume,
      target,
      readOnly,
      volume: defined({ noCopy: true, labels: SCRATCH_LABELS, subpath }),
    });
  }
  if (claim?.storage === 'local' && claim.isFound !== true && !isShared(tx, claim.name)) {
    throw precondition(`the backup has no intact copy of ${claim.name}`);
  }
  if (type === 'volume') {
    return { type, target };
  }
  return type === 'tmpfs' || isHarmlessBind(mount, dataDirectoriesIn(tx)) ? mount : [];
}

const isShared = (tx: ReadTx, volume: string): boolean =>
  tx.find('volume', 'name', volume).some(({ observed }) => observed?.storage === 'network');
