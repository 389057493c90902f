import { RETAINED_TASKS_MAX, type HostResponse } from '@skep/wire';

import type { BuildCacheRecord } from '../engine/api/build-api.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import type { RetainedLogs } from './retained-logs/retained-logs.ts';

const sizeOf = (records: readonly BuildCacheRecord[]): number =>
  records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

/** Measures the writable layers, logs and build cache of this node. */
export async function measureDiskUsage(
  engine: Pick<EngineApi, 'builds' | 'diskUsage'>,
  retainedLogs: Pick<RetainedLogs, 'list'> | undefined,
): Promise<HostResponse<'diskUsage'>> {
  const [{ containers }, cache, retained] = await Promise.all([
    engine.diskUsage({ skipVolumes: true }),
    engine.builds.cache(),
    retainedLogs?.list({ limit: RETAINED_TASKS_MAX }),
  ]);
  const unshared = cache.filter(({ isShared }) => !isShared);
  return {
    containers: [...containers],
    buildCache: {
      count: cache.length,
      sizeBytes: sizeOf(unshared),
      reclaimableBytes: sizeOf(unshared.filter(({ isInUse }) => !isInUse)),
    },
    retainedLogs:
      retained?.tasks.map(({ taskId, service, sizeBytes }) => ({ taskId, service, sizeBytes })) ?? [],
  };
}
