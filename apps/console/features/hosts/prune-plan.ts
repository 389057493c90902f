import type { PruneItem } from '@skep/contract';

/** Maximum number of items in one prune request. */
export const PRUNE_ITEMS_MAX = 1000;

export interface PruneGroup {
  readonly kind: PruneItem['kind'];
  readonly items: readonly PruneItem[];
  readonly freesBytes: number;
}

export const KINDS = ['container', 'image', 'volume', 'buildCache', 'logs'] as const;

export function groupPlan(items: readonly PruneItem[]): readonly PruneGroup[] {
  return KINDS.flatMap((kind) => {
    const ofKind = items
      .filter((item) => item.kind === kind)
      .toSorted((a, b) => (b.freesBytes ?? 0) - (a.freesBytes ?? 0) || (a.name < b.name ? -1 : 1));
    const freesBytes = ofKind.reduce((sum, item) => sum + (item.freesBytes ?? 0), 0);
    return ofKind.length === 0 ? [] : [{ kind, items: ofKind, freesBytes }];
  });
}

/** Splits items into batches within the request limit. Containers come before the images and volumes that they use. */
export function toBatches(items: readonly PruneItem[]): readonly (readonly PruneItem[])[] {
  const ordered = KINDS.flatMap((kind) => items.filter((item) => item.kind === kind));
  return Array.from({ length: Math.ceil(ordered.length / PRUNE_ITEMS_MAX) }, (_, at) =>
    ordered.slice(at * PRUNE_ITEMS_MAX, (at + 1) * PRUNE_ITEMS_MAX),
  );
}
