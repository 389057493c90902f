import type { BuildCacheRecord } from '../../api/build-api.ts';

/**
 * Chooses the least recently used records until at most `keepBytes` are left. Without `all`, records that share their
 * layer with an image are kept, because removing them frees no space.
 */
export function planCachePrune(
  records: readonly BuildCacheRecord[],
  wanted: {
    readonly all: boolean;
    readonly keepBytes: number;
    readonly isPrunable: (record: BuildCacheRecord) => boolean;
  },
): readonly BuildCacheRecord[] {
  let leftBytes = records.reduce((sum, record) => sum + record.sizeBytes, 0);
  const chosen: BuildCacheRecord[] = [];
  const oldestFirst = [...records].sort(
    (a, b) => a.lastUsedAtMs - b.lastUsedAtMs || a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1),
  );
  for (const record of oldestFirst) {
    if (wanted.keepBytes > 0 && leftBytes <= wanted.keepBytes) {
      break;
    }
    const mayGo = !record.isInUse && (wanted.all || !record.isShared) && wanted.isPrunable(record);
    if (mayGo) {
      chosen.push(record);
      leftBytes -= record.sizeBytes;
    }
  }
  return chosen;
}
