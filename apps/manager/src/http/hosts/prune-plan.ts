import type { PruneItem } from '@skep/contract';
import type { HostContainer, HostImage, ContainerReference, HostVolume } from '@skep/wire';

import type { NodeRef } from '../../agents/hosts.service.ts';
import { lookupNames, namesOf } from './image-names.ts';
import type { ImageNeed } from './prune-needs.ts';

type Kind = PruneItem['kind'];

interface HostContent {
  readonly containers: readonly HostContainer[];
  readonly images: readonly HostImage[];
  readonly volumes: readonly HostVolume[];
}

export interface PruneOptions {
  readonly kinds: readonly Kind[];
  /** Also prune named volumes. */
  readonly withNamed: boolean;
  /** Images that services reference. They are kept even on nodes without a task. */
  readonly serviceImages: readonly string[];
  /** Volume sources in service specs. They are kept, so that a database scaled to zero keeps its data. */
  readonly serviceVolumes: readonly string[];
  readonly imageNeed: ImageNeed;
  /** The services that are bound to a volume on a node. */
  readonly boundServices: (nodeId: string, volume: string) => readonly string[];
}

/**
 * Returns the unused objects of a node in removal order: stopped containers, then the images and volumes that no other
 * container uses. Task containers are left to their services.
 */
export function planPruneOf(at: NodeRef, content: HostContent, options: PruneOptions): PruneItem[] {
  const stopped = options.kinds.includes('container') ? content.containers.filter(isLeftOver) : [];
  const removed = new Set(stopped.map(({ id }) => id));
  const isFree = (usedBy: readonly ContainerReference[]): boolean =>
    usedBy.every(({ containerId }) => removed.has(containerId));
  const referenced = new Set(options.serviceImages.flatMap(lookupNames));
  const images = content.images.filter(
    (image) =>
      isFree(image.usedBy) &&
      !namesOf(image).some((name) => referenced.has(name)) &&
      options.imageNeed(image) === undefined,
  );
  const volumes = content.volumes.filter(
    ({ name, usedBy, isAnonymous }) =>
      isFree(usedBy) &&
      options.boundServices(at.nodeId, name).length === 0 &&
      (isAnonymous || (options.withNamed && !isMounted(name, options.serviceVolumes))),
  );
  return [
    ...stopped.map(({ id, name }) => ({ kind: 'container' as const, ...at, id, name })),
    ...(options.kinds.includes('image') ? withFreedLayers(at, content.images, images) : []),
    ...(options.kinds.includes('volume')
      ? volumes.map(({ name, sizeBytes }): PruneItem => ({
          kind: 'volume',
          ...at,
          id: name,
          name,
          ...(sizeBytes === undefined ? {} : { freesBytes: sizeBytes }),
        }))
      : []),
  ];
}

/** A template is expanded per task, so only its prefix and suffix can be matched. */
function isMounted(name: string, sources: readonly string[]): boolean {
  return sources.some((source) => {
    const template = source.indexOf('{{');
    return template < 0
      ? name === source
      : name.startsWith(source.slice(0, template)) &&
          name.endsWith(source.slice(source.lastIndexOf('}}') + 2));
  });
}

function isLeftOver({ state, taskId }: HostContainer): boolean {
  return taskId === undefined && ['created', 'exited', 'dead'].includes(state);
}

/** A layer is freed with the last image that has it. */
function withFreedLayers(at: NodeRef, all: readonly HostImage[], removed: readonly HostImage[]): PruneItem[] {
  const users = new Map<string, number>();
  for (const { digest } of all.flatMap(({ layers }) => layers)) {
    users.set(digest, (users.get(digest) ?? 0) + 1);
  }
  return removed.map(({ id, tags, digests, layers }) => {
    let freesBytes = 0;
    for (const { digest, sizeBytes } of layers) {
      const remaining = (users.get(digest) ?? 0) - 1;
      users.set(digest, remaining);
      freesBytes += remaining === 0 ? sizeBytes : 0;
    }
    return { kind: 'image', ...at, id, name: tags[0] ?? digests[0] ?? id.slice(0, 19), freesBytes };
  });
}
