import type { ImageView, PruneItem } from '@skep/contract';
import { DEFAULT_PROJECT, isAnonymousVolumeName, localImageNameOf } from '@skep/model';
import { canSee, canSeeUnowned, isFiltered, projectOf, type ReadTx } from '@skep/store';
import type { ContainerReference, HostVolume } from '@skep/wire';

/** The name of a task's container starts with that of its service. A standalone container belongs to the default project. */
export function seesContainer(
  tx: ReadTx,
  { name, taskId }: Pick<ContainerReference, 'name' | 'taskId'>,
): boolean {
  return taskId === undefined
    ? canSee(tx, '')
    : tx.get('task', taskId) !== undefined || canSee(tx, name.split('.')[0] ?? '');
}

/** An anonymous volume belongs to the containers that use it. */
export function seesVolume(tx: ReadTx, { name, isAnonymous, usedBy }: HostVolume): boolean {
  if (!isAnonymous) {
    return canSee(tx, name);
  }
  return usedBy.length === 0 ? canSeeUnowned(tx) : usedBy.some((user) => seesContainer(tx, user));
}

/** Whether an image was built for a project that the view shows. */
function isOwnTag(tx: ReadTx, tag: string): boolean {
  const name = localImageNameOf(tag);
  return projectOf(tx, name) !== DEFAULT_PROJECT && canSee(tx, name);
}

/** Returns an image as a reader sees it, or nothing. An unused image shows what another project has run. */
export function visibleImage(tx: ReadTx, image: ImageView): ImageView[] {
  if (!isFiltered(tx)) {
    return [image];
  }
  const nodes = image.nodes.map((node) => ({
    ...node,
    usedBy: node.usedBy.filter((user) => seesContainer(tx, user)),
  }));
  const services = image.services.filter(({ id }) => tx.get('service', id) !== undefined);
  const isUsed = services.length > 0 || nodes.some(({ usedBy }) => usedBy.length > 0);
  const isVisible =
    isUsed || image.tags.some((tag) => isOwnTag(tx, tag)) || (image.isUnused && canSeeUnowned(tx));
  const isShown = (tag: string): boolean => {
    const name = localImageNameOf(tag);
    return projectOf(tx, name) === DEFAULT_PROJECT || canSee(tx, name);
  };
  const tagsOf = <T extends { readonly tags: string[] }>(each: T): T => ({
    ...each,
    tags: each.tags.filter(isShown),
  });
  return isVisible
    ? [tagsOf({ ...image, digests: image.digests.filter(isShown), nodes: nodes.map(tagsOf), services })]
    : [];
}

export function seesPruneItem(tx: ReadTx, { kind, name }: Pick<PruneItem, 'kind' | 'name'>): boolean {
  switch (kind) {
    case 'container':
      return canSee(tx, '');
    case 'logs':
      return canSee(tx, name);
    case 'volume':
      return isAnonymousVolumeName(name) ? canSeeUnowned(tx) : canSee(tx, name);
    case 'image':
    case 'buildCache':
      return canSeeUnowned(tx);
  }
}
