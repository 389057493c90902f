import {
  isAnonymousVolumeName,
  isNodeLocal,
  volumeIdOf,
  retainedSpecs,
  type Volume,
  type ServiceSpec,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { goodStackRevisions } from '../../core/revisions/good-stack-revisions.ts';
import { hasUsers, problemOf } from '../copies/copy-problems.ts';
import { mayHaveData } from '../copies/locate.ts';
import { overlappingTransfer } from '../copies/transfer-plan.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { isCopyLost } from '../copies/wait-reasons.ts';

/** Returns why no prune may remove a volume of a node, or undefined if no service needs it. */
export type VolumeNeed = (nodeId: string, name: string) => string | undefined;

/**
 * Protects the volumes that services mount or would mount after a rollback, whether or not they have tasks, and the only
 * copy of the data of a removed service.
 * @param copies - the stored copies of all volumes that the caller will check.
 */
export function volumeNeeds(tx: ReadTx, copies: readonly Volume[] = tx.list('volume')): VolumeNeed {
  return needsOf(tx, copies, mountedSources(tx));
}

function needsOf(tx: ReadTx, copies: readonly Volume[], sources: readonly string[]): VolumeNeed {
  const index = new VolumeIndex(tx);
  const boundTo = new Map(copies.map((copy) => [copy.id, boundServiceNames(index, copy)[0]]));
  return (nodeId, name) => {
    const service = boundTo.get(volumeIdOf(nodeId, name));
    if (service !== undefined) {
      return `service ${service} is bound to this volume`;
    }
    const volumes = [{ name, sourceName: name }];
    if (overlappingTransfer(index.activeTransfers(), { volumes, fromNodeId: nodeId }) !== undefined) {
      return 'this volume is being moved or restored';
    }
    if (sources.some((source) => matches(source, name))) {
      return 'a service or its rollback mounts this volume';
    }
    const copy = index.copyOn(nodeId, name);
    return copy !== undefined && isLeftByService(index, copy)
      ? 'this volume is the only copy of the data of a service'
      : undefined;
  };
}

/** Returns the names that a prune on a node must keep. Nodes do not report anonymous volumes, so the specs add names. */
export function neededVolumeNames(tx: ReadTx, nodeId: string): string[] {
  const copies = tx.find('volume', 'node', nodeId);
  const sources = mountedSources(tx);
  const need = needsOf(tx, copies, sources);
  const reported = copies.map(({ name }) => name);
  const literal = sources.filter((source) => !source.includes('{{'));
  return [...new Set([...reported, ...literal])].filter((name) => need(nodeId, name) !== undefined);
}

/**
 * Whether no other node has the data of a copy. A volume of the same name can hold other data, and a backup lacks the
 * later writes.
 */
export function isOnlyCopy(index: VolumeIndex, copy: Volume): boolean {
  const { id, name, observed } = copy;
  const hasSameData = (other: Volume): boolean =>
    other.id !== id &&
    other.observed?.hasData === true &&
    (observed?.lineage === undefined
      ? copy.stale !== undefined
      : other.observed.lineage?.dataId === observed.lineage.dataId) &&
    (other.stale ?? problemOf(index, other)) === undefined &&
    !isCopyLost(index.tx, other);
  if (
    !isNodeLocal(observed ?? { storage: 'local' }) ||
    !mayHaveData(copy) ||
    index.copies(name).some(hasSameData)
  ) {
    return false;
  }
  // The move of a stack gives the data another name.
  const mayBeRenamed = copy.stale?.reason === 'moved' && observed?.lineage !== undefined;
  return !(mayBeRenamed && index.tx.find('volume', 'node', copy.nodeId).some(hasSameData));
}

const isLeftByService = (index: VolumeIndex, copy: Volume): boolean =>
  hasUsers(copy) && isOnlyCopy(index, copy);

/** Returns why the removal of a copy requires `force`, if it does. */
export function removalRisk(index: VolumeIndex, copy: Volume): string | undefined {
  const services = boundServiceNames(index, copy);
  if (services.length > 0) {
    return `is in use by service ${services.join(', ')}`;
  }
  return isOnlyCopy(index, copy) ? 'is the only copy of its data' : undefined;
}

/** Returns the volumes of a node that hold the data of a service. The only copy of a removed one has no `services`. */
export function boundVolumes(tx: ReadTx, nodeId: string): { name: string; services: string[] }[] {
  const index = new VolumeIndex(tx);
  return tx.find('volume', 'node', nodeId).flatMap((copy) => {
    const services = boundServiceNames(index, copy);
    return services.length > 0 || isLeftByService(index, copy) ? { name: copy.name, services } : [];
  });
}

function boundServiceNames(index: VolumeIndex, copy: Volume): string[] {
  return index
    .boundServices(copy)
    .filter(({ pendingDelete }) => pendingDelete !== true)
    .map(({ spec }) => spec.name);
}

function mountedSources(tx: ReadTx): string[] {
  const sources = tx
    .list('service')
    .filter(({ pendingDelete }) => pendingDelete !== true)
    .flatMap(retainedSpecs)
    .flatMap(volumeSourcesOf);
  return [...new Set([...sources, ...goodStackRevisions(tx).flatMap(({ volumes }) => volumes)])];
}

export function volumeSourcesOf({ task }: ServiceSpec): string[] {
  return (task.container.mounts ?? []).flatMap(({ type, source }) =>
    type === 'volume' && source !== undefined ? source : [],
  );
}

/** A template is expanded per task, so only its prefix and suffix can be matched. It never names an anonymous volume. */
function matches(source: string, name: string): boolean {
  const template = source.indexOf('{{');
  return template < 0 || isAnonymousVolumeName(name)
    ? name === source
    : name.startsWith(source.slice(0, template)) && name.endsWith(source.slice(source.lastIndexOf('}}') + 2));
}
