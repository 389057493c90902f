import { isAnonymousVolumeName, volumeIdOf, retainedSpecs, type Volume, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { goodStackRevisions } from '../tasks/good-stack-revisions.ts';
import { overlappingTransfer } from './transfer-plan.ts';
import { VolumeIndex } from './volume-index.ts';

/** Returns why no prune may remove a volume of a node, or undefined if no service needs it. */
export type VolumeNeed = (nodeId: string, name: string) => string | undefined;

/**
 * Protects the volumes that services mount or would mount after a rollback, whether or not they have tasks.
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
    return sources.some((source) => matches(source, name))
      ? 'a service or its rollback mounts this volume'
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

/** Returns the volumes of a node that hold the data of a service. A removed service binds none. */
export function boundVolumes(tx: ReadTx, nodeId: string): { name: string; services: string[] }[] {
  const index = new VolumeIndex(tx);
  return tx
    .find('volume', 'node', nodeId)
    .map((copy) => ({ name: copy.name, services: boundServiceNames(index, copy) }))
    .filter(({ services }) => services.length > 0);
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
