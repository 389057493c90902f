import type { NodeUsage } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { HostMetrics } from '@skep/wire';

import type { Measured } from '../../cluster/dispatcher/nodes/usage-cache.ts';

/** Converts the latest report of a node to the metrics that the API and the history use. */
export function hostUsage(measured: Measured<HostMetrics>): NodeUsage['usage'] {
  const { figures, perSecond } = measured;
  const { cpus, load1, load5, load15, memoryBytes, diskBytes, files } = figures;
  return defined({
    atMs: measured.atMs,
    intervalMs: measured.everyMs,
    cpus,
    cpusUsed: perSecond.cpuSecondsTotal,
    load1,
    load5,
    load15,
    memoryBytes,
    memoryUsedBytes: used(memoryBytes, figures.memoryFreeBytes),
    diskBytes,
    diskUsedBytes: used(diskBytes, figures.diskFreeBytes),
    files,
    filesUsed: used(files, figures.filesFree),
    receivedBytesPerSecond: perSecond.receivedBytesTotal,
    sentBytesPerSecond: perSecond.sentBytesTotal,
  });
}

function used(size: number | undefined, free: number | undefined): number | undefined {
  return size === undefined || free === undefined ? undefined : Math.max(0, size - free);
}
