import { chainIds, type ImageHistory, type StoredImage } from '@skep/oci';

import { cacheKey } from '../cache/cache-key.ts';
import type { Layer, StepResult } from '../cache/step-result.ts';

/** Tools recognize the format of a history entry by this comment. */
const HISTORY_COMMENT = 'buildkit.dockerfile.v0';

/** The file system of a stage after some of its steps. */
export interface Snapshot {
  /** Identifies the layers and the steps that produced them. */
  readonly key: string;
  readonly layers: readonly Layer[];
  readonly baseHistory: readonly ImageHistory[];
  /** The entries and results that this build added to the base image. */
  readonly history: readonly ImageHistory[];
  readonly results: readonly StepResult[];
}

export const SCRATCH: Snapshot = { key: cacheKey(), layers: [], baseHistory: [], history: [], results: [] };

export function layersOf({ manifest, config }: Pick<StoredImage, 'manifest' | 'config'>): readonly Layer[] {
  return manifest.layers.flatMap(({ mediaType, digest, size }, index) => {
    const diffId = config.diffIds[index];
    return diffId === undefined ? [] : [{ diffId, digest, mediaType, size }];
  });
}

export function diffIdsOf(layers: readonly Layer[]): readonly string[] {
  return layers.map(({ diffId }) => diffId);
}

export function topChainId(layers: readonly Layer[]): string {
  return chainIds(diffIdsOf(layers)).at(-1) ?? '';
}

export function snapshotOf(image: StoredImage): Snapshot {
  const { history, diffIds, created } = image.config;
  // Docker rejects an image whose history and layers differ in number, unless it has no history at all.
  const length = diffIds.length - history.filter(({ isEmptyLayer }) => !isEmptyLayer).length;
  const filler = { created, createdBy: '', author: '', comment: '', isEmptyLayer: false };
  const baseHistory = [...history, ...Array.from({ length }, () => filler)];
  return { ...SCRATCH, key: cacheKey(diffIds), layers: layersOf(image), baseHistory };
}

/** Adds a step. One without a layer takes the time of the previous entry, so a cached build gives the same image. */
export function withStep(snapshot: Snapshot, createdBy: string | undefined, result?: StepResult): Snapshot {
  if (createdBy === undefined) {
    return snapshot;
  }
  const previous = snapshot.history.at(-1) ?? snapshot.baseHistory.at(-1);
  const created = result === undefined ? (previous?.created ?? '') : formatTime(result.createdAtMs);
  const entry = {
    created,
    createdBy,
    author: '',
    comment: HISTORY_COMMENT,
    isEmptyLayer: result === undefined,
  };
  const next = { ...snapshot, history: [...snapshot.history, entry] };
  return result === undefined
    ? next
    : {
        ...next,
        key: cacheKey(result.contentKey, result.layer.diffId),
        layers: [...snapshot.layers, result.layer],
        results: [...snapshot.results, result],
      };
}

export function formatTime(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z');
}
