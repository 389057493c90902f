import { isPluginDriver } from '@skep/model';
import { DIVERGED_FROM_LABEL } from '@skep/model/replication';

import type { VolumeApi } from '../../api/volume-api.ts';

type PruneOptions = NonNullable<Parameters<VolumeApi['prune']>[0]>;

/** Removes unused volumes. It keeps those of plugins, and those that hold the writes of a former primary. */
export async function pruneVolumes(
  volumes: Pick<VolumeApi, 'list' | 'inspect' | 'remove' | 'sizeBytes'>,
  { all = false, isPrunable }: PruneOptions,
): ReturnType<VolumeApi['prune']> {
  const names: string[] = [];
  let reclaimedBytes = 0;
  for (const { name, driver, labels, isAnonymous } of await volumes.list()) {
    if (isPluginDriver(driver) || labels[DIVERGED_FROM_LABEL] !== undefined || (!isAnonymous && !all)) {
      continue;
    }
    // Again, because each removal takes time.
    const volume = await volumes.inspect(name).catch(() => undefined);
    if (volume?.usedBy.length === 0 && isPrunable?.(volume) !== false) {
      reclaimedBytes += await volumes.sizeBytes(name);
      await volumes.remove(name);
      names.push(name);
    }
  }
  return { names, reclaimedBytes };
}
