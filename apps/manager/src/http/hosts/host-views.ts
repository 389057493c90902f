import type { ContainerView, HostUserView, ImageView, VolumeView } from '@skep/contract';
import { defined } from '@skep/kernel';
import { imagesOf, originServiceIdOf } from '@skep/model';
import type { ReadTx } from '@skep/store';
import type { HostContainer, HostImage, ContainerReference, HostVolume } from '@skep/wire';

import type { NodeRef } from '../../agents/hosts.service.ts';
import { lookupNames, namesOf } from './image-names.ts';
import { ambiguousTags, type ImagesOfNode } from './image-resolution.ts';
import { seesContainer } from './visible-objects.ts';

export function toContainerView(at: NodeRef, container: HostContainer): ContainerView {
  const { taskId, error, startedAtMs, finishedAtMs, health, labels, ...rest } = container;
  const project = labels['com.docker.compose.project'];
  return defined({
    ...rest,
    ...at,
    labels,
    error: error === '' ? undefined : error,
    startedAtMs: startedAtMs === 0 ? undefined : startedAtMs,
    finishedAtMs: finishedAtMs === 0 ? undefined : finishedAtMs,
    health: health === 'none' ? undefined : health,
    task:
      taskId === undefined
        ? undefined
        : {
            id: taskId,
            serviceId: labels['com.docker.swarm.service.id'] ?? '',
            serviceName: labels['com.docker.swarm.service.name'] ?? '',
          },
    compose:
      project === undefined ? undefined : { project, service: labels['com.docker.compose.service'] ?? '' },
  });
}

export function kindOf({ task, compose }: ContainerView): 'task' | 'compose' | 'plain' {
  return task !== undefined ? 'task' : compose !== undefined ? 'compose' : 'plain';
}

function toUserView(tx: ReadTx, user: ContainerReference): HostUserView {
  const task = user.taskId === undefined ? undefined : tx.get('task', user.taskId);
  return defined({ ...user, serviceId: task && originServiceIdOf(task), serviceName: task?.serviceName });
}

export function toVolumeView(tx: ReadTx, at: NodeRef, volume: HostVolume): VolumeView {
  const usedBy = volume.usedBy.filter((user) => seesContainer(tx, user)).map((user) => toUserView(tx, user));
  return defined({ ...volume, ...at, usedBy, isUnused: volume.usedBy.length === 0 });
}

/** Returns one row per image, with the nodes that have it. */
export function toImageViews(tx: ReadTx, found: readonly ImagesOfNode[]): ImageView[] {
  const byId = new Map<
    string,
    { image: HostImage; readonly nodes: ImageView['nodes']; readonly names: Set<string> }
  >();
  for (const { at, response } of found) {
    for (const image of response) {
      const entry = byId.get(image.id) ?? { image, nodes: [], names: new Set() };
      const usedBy = image.usedBy.map((user) => toUserView(tx, user));
      entry.nodes.push({ ...at, tags: image.tags, usedBy });
      namesOf(image).forEach((name) => entry.names.add(name));
      entry.image = {
        ...entry.image,
        tags: union(entry.image.tags, image.tags),
        digests: union(entry.image.digests, image.digests),
        isInRegistry: isInRegistry(entry.image) || isInRegistry(image),
      };
      byId.set(image.id, entry);
    }
  }
  const ambiguous = ambiguousTags(found);
  const all = new Map(tx.list('service').map(({ id, spec }) => [id, { id, name: spec.name }]));
  const servicesByImage = Map.groupBy(
    tx.list('service').flatMap(({ id, spec }) =>
      imagesOf(spec.task.container)
        .flatMap(lookupNames)
        .map((name) => ({ id, name })),
    ),
    ({ name }) => name,
  );
  return [...byId.values()].map(({ image, nodes, names }) => {
    const { layers, usedBy: _usedBy, manifest: _manifest, ...rest } = image;
    const running = nodes.flatMap(({ usedBy }) => usedBy.flatMap(({ serviceId }) => serviceId ?? []));
    const referencing = [...names].flatMap((name) => servicesByImage.get(name) ?? []);
    const services = [...new Set([...running, ...referencing.map(({ id }) => id)])]
      .flatMap((id) => all.get(id) ?? [])
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    return {
      ...rest,
      sizeBytes: layers.reduce((sum, layer) => sum + layer.sizeBytes, 0),
      nodes,
      services,
      isUnused: services.length === 0 && nodes.every(({ usedBy }) => usedBy.length === 0),
      isInRegistry: isInRegistry(image),
      ambiguousTags: image.tags.filter((tag) => ambiguous.has(tag)),
    };
  });
}

const isInRegistry = (image: HostImage): boolean => image.isInRegistry ?? image.digests.length > 0;

function union(some: readonly string[], others: readonly string[]): string[] {
  return [...new Set([...some, ...others])].sort();
}
