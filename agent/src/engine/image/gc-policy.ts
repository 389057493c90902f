import { isWithinLast } from '@skep/kernel';

import type { StatsFs } from 'node:fs';

/** A candidate for garbage collection. */
export interface CollectableImage {
  readonly id: string;
  /** A container uses it, or an operation has pinned it. */
  readonly isInUse: boolean;
  /** It has no tag. */
  readonly isDangling: boolean;
  /** It can be pulled again from a registry. */
  readonly isFetchable: boolean;
  /** Whether the cluster can spare the local copy. Undefined if unknown. */
  readonly isSpare?: boolean | undefined;
  /** When it was last pulled, tagged or used by a container. */
  readonly lastUsedAtMs: number;
}

export interface Watermarks {
  /** Disk usage at which collection starts. 0 disables collection. */
  readonly highPercent: number;
  /** Disk usage at which collection stops. */
  readonly lowPercent: number;
  /** Images that were used within this time are kept. */
  readonly minAgeMs: number;
}

/** Returns the disk usage in percent, as df(1) computes it. */
export function usedPercent(disk: Pick<StatsFs, 'blocks' | 'bfree' | 'bavail'>): number {
  const used = disk.blocks - disk.bfree;
  const total = used + disk.bavail;
  return total === 0 ? 0 : (used / total) * 100;
}

/**
 * Selects the next image to collect: dangling images first, then the least recently used. Skips images that are in use
 * or were used recently. An image is eligible only if the cluster can spare it or, without a response from the
 * cluster, if it is dangling or in a registry.
 */
export function nextToCollect(
  images: readonly CollectableImage[],
  limits: { readonly nowMs: number; readonly minAgeMs: number },
): CollectableImage | undefined {
  return images
    .filter(
      (image) =>
        !image.isInUse &&
        (image.isSpare ?? (image.isFetchable || image.isDangling)) &&
        !isWithinLast(limits.minAgeMs, image.lastUsedAtMs, limits.nowMs),
    )
    .sort(
      (a, b) =>
        Number(b.isDangling) - Number(a.isDangling) ||
        a.lastUsedAtMs - b.lastUsedAtMs ||
        (a.id < b.id ? -1 : 1),
    )[0];
}
