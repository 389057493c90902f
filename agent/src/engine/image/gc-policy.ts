import type { StatsFs } from 'node:fs';

import { isWithinLast } from '@skep/kernel';

import type { BuildCacheRecord } from '../api/build-api.ts';
import type { ImageNeeds } from '../api/shared-images.ts';

export interface GcSettings {
  /** Disk usage at which collection starts. 0 disables all collection. */
  readonly highPercent: number;
  /** Disk usage at which collection stops. */
  readonly lowPercent: number;
  /** Images that were used within this time are kept. */
  readonly minAgeMs: number;
  /** Obsolete images and build cache that were not used within this time are removed at any disk usage. 0 keeps them. */
  readonly maxAgeMs: number;
}

export const GC_DEFAULTS: GcSettings = {
  highPercent: 90,
  lowPercent: 80,
  minAgeMs: 10 * 60_000,
  maxAgeMs: 7 * 86_400_000,
};

/** The share of the build cache that is removed before the disk is measured again. */
const CACHE_BATCH_SHARE = 0.1;

/** The longest build. A stack is deployed after its last build, so its first image may wait this long to be needed. */
const DEPLOY_GRACE_MS = 86_400_000;

/** An image that no container uses and no operation has pinned. */
export interface UnusedImage {
  readonly id: string;
  /** Who assigned each tag: the build of a stack, another build through a manager, or a user. */
  readonly tags: readonly ('stack' | 'cluster' | 'user')[];
  /** It was built, loaded or committed without a name, so users refer to it by ID. */
  readonly isAnonymous: boolean;
  /** A registry has it, and has the repository of each of its tags. */
  readonly isInRegistry: boolean;
  /** It came from another node, and no registry is known to have it. */
  readonly isFromPeer: boolean;
  readonly lastUsedAtMs: number;
}

/** Returns the disk usage in percent, as df(1) computes it. */
export function usedPercent(disk: Pick<StatsFs, 'blocks' | 'bfree' | 'bavail'>): number {
  const used = disk.blocks - disk.bfree;
  const total = used + disk.bavail;
  return total === 0 ? 0 : (used / total) * 100;
}

/** Returns 0 for file systems without a fixed number of inodes, such as btrfs. */
export function usedInodesPercent({ files, ffree }: Pick<StatsFs, 'files' | 'ffree'>): number {
  return files === 0 ? 0 : (1 - ffree / files) * 100;
}

/** Returns the needs of a host outside a swarm. It keeps the images of a former cluster, which may be restored. */
export function standaloneNeeds(images: readonly UnusedImage[]): ImageNeeds {
  const idsOf = (test: (image: UnusedImage) => boolean): Set<string> =>
    new Set(images.filter(test).map(({ id }) => id));
  return {
    spare: idsOf(({ isInRegistry, isFromPeer, tags }) => !isFromPeer && (isInRegistry || tags.length === 0)),
    unneeded: idsOf(({ isFromPeer, tags }) => !isFromPeer && tags.length === 0),
    superseded: new Set(),
  };
}

/** Whether a tag, or the fact that it never had one, shows that a user may still want an image. */
export function isKeptByUser({ tags, isAnonymous }: UnusedImage): boolean {
  return isAnonymous || tags.includes('user');
}

export function isObsolete(image: UnusedImage, { unneeded, superseded }: ImageNeeds): boolean {
  const { id, tags } = image;
  return !isKeptByUser(image) && unneeded.has(id) && (!tags.includes('cluster') || superseded.has(id));
}

/** A time in the future has not expired: the clock may have been reset. */
export function hasExpired(
  { lastUsedAtMs }: { readonly lastUsedAtMs: number },
  { nowMs, maxAgeMs }: { readonly nowMs: number; readonly maxAgeMs: number },
): boolean {
  return nowMs - lastUsedAtMs >= maxAgeMs;
}

type Removal = { readonly imageId: string } | { readonly cacheIds: readonly string[] };

/**
 * Selects what to remove next from a disk that is too full: obsolete images, then build cache, then images that can be
 * pulled again, of which those that a service needs come last. Within each group the least recently used comes first.
 * @param needs undefined if the leader has not responded. Any image may then be the last copy that a service has.
 */
export function nextToCollect(
  { images, cache }: { readonly images: readonly UnusedImage[]; readonly cache: readonly BuildCacheRecord[] },
  needs: ImageNeeds | undefined,
  limits: { readonly nowMs: number; readonly minAgeMs: number },
): Removal | undefined {
  const idle = oldestFirst(images).filter(
    ({ lastUsedAtMs }) => !isWithinLast(limits.minAgeMs, lastUsedAtMs, limits.nowMs),
  );
  const mayAwaitDeploy = ({ id, tags, lastUsedAtMs }: UnusedImage): boolean =>
    tags.length > 0 && needs?.superseded.has(id) !== true && limits.nowMs - lastUsedAtMs < DEPLOY_GRACE_MS;
  const obsolete = needs && idle.find((image) => isObsolete(image, needs) && !mayAwaitDeploy(image));
  if (obsolete !== undefined) {
    return { imageId: obsolete.id };
  }
  // Removing a record that shares its layer with an image frees nothing.
  const records = oldestFirst(cache.filter(({ isInUse, isShared }) => !isInUse && !isShared));
  if (records.length > 0) {
    return { cacheIds: records.slice(0, Math.ceil(records.length * CACHE_BATCH_SHARE)).map(({ id }) => id) };
  }
  const spare = idle.filter(({ id, isAnonymous }) => !isAnonymous && needs?.spare.has(id) === true);
  const chosen = spare.find(({ id }) => needs?.unneeded.has(id)) ?? spare[0];
  return chosen && { imageId: chosen.id };
}

function oldestFirst<T extends { readonly id: string; readonly lastUsedAtMs: number }>(
  items: readonly T[],
): T[] {
  return items.toSorted((a, b) => a.lastUsedAtMs - b.lastUsedAtMs || (a.id < b.id ? -1 : 1));
}
