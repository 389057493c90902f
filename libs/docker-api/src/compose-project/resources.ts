import { defined } from '@skep/kernel';
import type { ContainerTuning, DiskLimit, TaskSpec } from '@skep/model';

import { orOmit } from '../body.ts';
import type { HostConfig } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

const DISK_LIMITS = [
  ['BlkioDeviceReadBps', 'readBytes'],
  ['BlkioDeviceWriteBps', 'writeBytes'],
  ['BlkioDeviceReadIOps', 'readOperations'],
  ['BlkioDeviceWriteIOps', 'writeOperations'],
] as const;

/** Docker uses -1 for "no limit". */
const limitOf = (value: number | undefined): number | undefined =>
  value === undefined || value < 0 ? undefined : value;

export function resourcesOf({ container, report }: ProjectService): TaskSpec['resources'] {
  const host = container.HostConfig;
  const limits = { nanoCpus: host.NanoCpus, memoryBytes: host.Memory, pids: orOmit(limitOf(host.PidsLimit)) };
  if (host.MemoryReservation !== undefined) {
    report.difference(
      'has a memory reservation, and will start only on a node with that much unreserved memory; lower it if the task stays pending',
    );
  }
  return orOmit(
    defined({
      limits: orOmit(defined(limits)),
      reservations: orOmit(defined({ memoryBytes: host.MemoryReservation })),
    }),
  );
}

export function tuningOf(host: HostConfig): ContainerTuning | undefined {
  const diskLimits = DISK_LIMITS.flatMap(([field, kind]) =>
    (host[field] ?? []).map(({ Path, Rate }): DiskLimit => ({ kind, path: Path, perSecond: Rate })),
  );
  const isDefaultSwap = host.Memory === undefined || host.MemorySwap === 2 * host.Memory;
  return orOmit(
    defined<ContainerTuning>({
      cpuShares: host.CpuShares,
      cpuset: host.CpusetCpus,
      cpuPeriodMicros: host.CpuPeriod,
      cpuQuotaMicros: limitOf(host.CpuQuota),
      memorySwapBytes: isDefaultSwap ? undefined : host.MemorySwap,
      memorySwappiness: limitOf(host.MemorySwappiness),
      oomScoreAdj: host.OomScoreAdj,
      oomKillDisable: orOmit(host.OomKillDisable),
      blkioWeight: host.BlkioWeight,
      diskLimits: orOmit(diskLimits),
    }),
  );
}
