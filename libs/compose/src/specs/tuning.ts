import { defined } from '@skep/kernel';
import type { ContainerTuning, DiskLimit } from '@skep/model';

import type { ComposeService } from '../shape/compose-file.ts';

/** Converts the cgroup tuning keys. For most of them, 0 means unset. */
export function toTuning(service: ComposeService): ContainerTuning | undefined {
  const nonZero = (value: number | undefined): number | undefined => (value === 0 ? undefined : value);
  const { blkio_config: io } = service;
  const limits = DISK_LIMITS.flatMap(([key, kind]) =>
    (io?.[key] ?? []).map(({ path = '', rate = 0 }): DiskLimit => ({ kind, path, perSecond: rate })),
  );
  const tuning = defined<ContainerTuning>({
    cpuShares: nonZero(service.cpu_shares),
    cpuset: service.cpuset === '' ? undefined : service.cpuset,
    cpuPeriodMicros: nonZero(service.cpu_period),
    cpuQuotaMicros: service.cpu_quota === -1 ? undefined : nonZero(service.cpu_quota),
    memorySwapBytes: nonZero(service.memswap_limit),
    memorySwappiness: service.mem_swappiness === -1 ? undefined : service.mem_swappiness,
    oomScoreAdj: nonZero(service.oom_score_adj),
    oomKillDisable: service.oom_kill_disable === true ? true : undefined,
    blkioWeight: nonZero(io?.weight),
    diskLimits: limits.length === 0 ? undefined : limits,
  });
  return Object.keys(tuning).length === 0 ? undefined : tuning;
}

export const DISK_LIMITS = [
  ['device_read_bps', 'readBytes'],
  ['device_write_bps', 'writeBytes'],
  ['device_read_iops', 'readOperations'],
  ['device_write_iops', 'writeOperations'],
] as const;
