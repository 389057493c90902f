import type { PruneItem } from '@skep/contract';
import { defined } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';
import { DIVERGED_FROM_LABEL } from '@skep/model/replication';
import type { VolumeNeed } from '@skep/orchestrator';
import type { HostContainer, HostImage, ContainerReference, HostResponse, HostVolume } from '@skep/wire';

import type { NodeRef } from '../../agents/hosts.service.ts';
import { lookupNames, namesOf } from './image-names.ts';
import type { ImageNeed } from './prune-needs.ts';

type Kind = PruneItem['kind'];

export interface HostContent {
  readonly containers: readonly HostContainer[];
  readonly images: readonly HostImage[];
  readonly volumes: readonly HostVolume[];
  /** Present if the request needs the sizes of containers, logs or the build cache. */
  readonly usage?: HostResponse<'diskUsage'> | undefined;
}

export interface PruneOptions {
  readonly kinds: readonly Kind[];
  /** Also prune named volumes. */
  readonly withNamed: boolean;
  readonly keepLocalImages?: boolean;
  /** The tasks whose logs are kept. */
  readonly historyTaskIds: ReadonlySet<string>;
  /** Images that services reference. They are kept even on nodes without a task. */
  readonly serviceImages: readonly string[];
  readonly imageNeed: ImageNeed;
  readonly volumeNeed: VolumeNeed;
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
      !(options.keepLocalImages === true && isLocalOnly(image)) &&
      !namesOf(image).some((name) => referenced.has(name)) &&
      options.imageNeed(image) === undefined,
  );
  const volumes = content.volumes.filter(
    ({ name, driver, labels, usedBy, isAnonymous }) =>
      // The plugin could delete the data, which other nodes or clusters may use.
      !isPluginDriver(driver) &&
      // It has the only copy of the writes that a failover left behind.
      labels[DIVERGED_FROM_LABEL] === undefined &&
      isFree(usedBy) &&
      (isAnonymous || options.withNamed) &&
      options.volumeNeed(at.nodeId, name) === undefined,
  );
  const sizes = new Map(
    content.usage?.containers.map((each) => [each.id, each.writableBytes + each.logBytes]),
  );
  return [
    ...stopped.map(({ id, name }) =>
      defined<PruneItem>({ kind: 'container', ...at, id, name, freesBytes: sizes.get(id) }),
    ),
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
    ...cacheAndLogs(at, content, options, images.length > 0).filter(({ kind }) =>
      options.kinds.includes(kind),
    ),
  ];
}

function cacheAndLogs(
  at: NodeRef,
  { usage }: HostContent,
  { historyTaskIds }: PruneOptions,
  hasUnusedImages: boolean,
): PruneItem[] {
  const freesBytes = usage?.buildCache.reclaimableBytes ?? 0;
  const cache: PruneItem = { kind: 'buildCache', ...at, id: 'unused', name: 'unused entries', freesBytes };
  const logs = (usage?.retainedLogs ?? [])
    .filter(({ taskId }) => !historyTaskIds.has(taskId))
    .map(({ taskId: id, service, sizeBytes }): PruneItem => ({
      kind: 'logs',
      ...at,
      id,
      name: `${service}.${id}`,
      freesBytes: sizeBytes,
    }));
  // The layers of a removed image are freed only with the cache entries that share them.
  const holdsLayers = hasUnusedImages && (usage?.buildCache.count ?? 0) > 0;
  return freesBytes > 0 || holdsLayers ? [cache, ...logs] : logs;
}

export function isLocalOnly({ tags, digests, isInRegistry = digests.length > 0 }: HostImage): boolean {
  return tags.length > 0 && !isInRegistry;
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
