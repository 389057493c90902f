import type { BuildCacheRecord, CachePruneOptions } from '../../api/build-api.ts';

/**
 * Chooses the least recently used records until at most `keepBytes` are left. Without `all`, records that share their
 * layer with an image are kept, because removing them frees no space.
 */
export function planCachePrune(
  records: readonly BuildCacheRecord[],
  options: Required<CachePruneOptions>,
): readonly BuildCacheRecord[] {
  let remainingBytes = records.reduce((sum, record) => sum + record.sizeBytes, 0);
  const chosen: BuildCacheRecord[] = [];
  const oldestFirst = [...records].sort(
    (a, b) => a.lastUsedAtMs - b.lastUsedAtMs || a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1),
  );
  for (const record of oldestFirst) {
    if (options.keepBytes > 0 && remainingBytes <= options.keepBytes) {
      break;
    }
    const isEligible = !record.isInUse && (options.all || !record.isShared) && options.isPrunable(record);
    if (isEligible) {
      chosen.push(record);
      remainingBytes -= record.sizeBytes;
    }
  }
  return chosen;
}
