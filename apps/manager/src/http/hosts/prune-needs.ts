import { hasNeededDigest, neededImages } from '@skep/controlplane';
import { unpackTexts } from '@skep/controlplane/stacks';
import { imagesOf, liveSpecs, retainedSpecs } from '@skep/model';
import { goodStackRevisions } from '@skep/orchestrator';
import { describeSchedule } from '@skep/orchestrator/features/schedules/schedule';
import type { ReadTx } from '@skep/store';
import type { HostImage } from '@skep/wire';

import { lookupNames, namesOf } from './image-names.ts';

/** Returns what needs an image that no registry has, such as `service web`; undefined when it may be removed. */
export type ImageNeed = (image: HostImage) => string | undefined;

/** Counts services without tasks, their earlier revisions, and the kept revisions of stacks. */
export function imageNeeds(tx: ReadTx): ImageNeed {
  const services = tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true);
  const users = new Map<string, string>();
  for (const { image } of goodStackRevisions(tx).flatMap((revision) => revision.services)) {
    lookupNames(image).forEach((name) => users.set(name, 'a rollback of a stack'));
  }
  for (const spec of services.flatMap(retainedSpecs)) {
    for (const name of imagesOf(spec.task.container).flatMap(lookupNames)) {
      users.set(name, `a rollback of service ${spec.name}`);
    }
  }
  for (const spec of services.flatMap(liveSpecs)) {
    for (const name of imagesOf(spec.task.container).flatMap(lookupNames)) {
      users.set(name, `service ${spec.name}`);
    }
  }
  const { mentions } = neededImages(tx, (packed) => unpackTexts(packed).whole);
  return (image) => {
    const { manifest, digests, isInRegistry = digests.length > 0 } = image;
    if (isInRegistry && (manifest === undefined || digests.some((name) => name.endsWith(`@${manifest}`)))) {
      return undefined;
    }
    // A push compresses local layers, so the registry cannot serve the digest from before the push.
    const names = namesOf(isInRegistry ? { tags: [], digests: [], manifest } : image);
    const [user] = names.flatMap((name) => users.get(name) ?? []);
    const isInRevision = manifest !== undefined && mentions.has(manifest);
    return user ?? (isInRevision ? 'a rollback of a stack' : undefined);
  };
}

/** Like {@link imageNeeds}. Unlike a removal by name, a prune also keeps a registry's image whose digest a revision has. */
export function pruneImageNeeds(tx: ReadTx): ImageNeed {
  const needOf = imageNeeds(tx);
  const needs = neededImages(tx, () => '');
  return (image) =>
    needOf(image) ?? (hasNeededDigest(needs, image) ? 'a service or its rollback' : undefined);
}

/** Returns the IDs of the tasks in the task history and in the run history of scheduled jobs. */
export function historyTaskIds(tx: ReadTx): Set<string> {
  const runs = tx
    .list('service')
    .flatMap((service) => (service.schedule === undefined ? [] : describeSchedule(tx, service).runs));
  return new Set([...tx.list('task'), ...runs.flatMap(({ tasks = [] }) => tasks)].map(({ id }) => id));
}

/** Whether removing a name or id deletes this image, and not only one of its names. */
export function isDeletedBy(image: HostImage, ref: string): boolean {
  if (/^(?:sha256:)?[0-9a-f]+$/.test(ref) && image.id.startsWith(`sha256:${ref.replace('sha256:', '')}`)) {
    return true;
  }
  const names = namesOf(image);
  return image.tags.length <= 1 && lookupNames(ref).some((name) => names.includes(name));
}
