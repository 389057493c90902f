import type { DiskUsageRow, PruneItem } from '@skep/contract';

import type { NodeRef } from '../../agents/hosts.service.ts';
import type { HostContent } from './prune-plan.ts';

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0);

/** Returns the disk usage of a node by kind. `plan` is its prune plan with all options. Each byte counts once. */
export function diskUsageOf(
  at: NodeRef,
  { images, volumes, usage }: HostContent,
  plan: readonly PruneItem[],
): DiskUsageRow[] {
  if (usage === undefined) {
    return [];
  }
  const { containers, buildCache, retainedLogs } = usage;
  const planned = (kind: PruneItem['kind']): PruneItem[] => plan.filter((item) => item.kind === kind);
  const row = (kind: PruneItem['kind'], count: number, sizes: readonly number[]): DiskUsageRow => ({
    ...at,
    kind,
    count,
    sizeBytes: sum(sizes),
    reclaimableBytes: sum(planned(kind).map(({ freesBytes = 0 }) => freesBytes)),
  });
  const layers = new Map(
    images.flatMap((image) => image.layers).map((layer) => [layer.digest, layer.sizeBytes]),
  );
  // The log of a container is freed with it, but counts as a log.
  const prunedIds = new Set(planned('container').map(({ id }) => id));
  const prunedLogBytes = sum(
    containers.filter(({ id }) => prunedIds.has(id)).map(({ logBytes }) => logBytes),
  );
  const logSizes = [
    ...containers.map(({ logBytes }) => logBytes),
    ...retainedLogs.map(({ sizeBytes }) => sizeBytes),
  ];
  const containerRow = row(
    'container',
    containers.length,
    containers.map(({ writableBytes }) => writableBytes),
  );
  const logRow = row('logs', logSizes.length, logSizes);
  const unmeasured = volumes.filter(
    ({ sizeBytes, mountedFrom }) => (sizeBytes ?? mountedFrom) === undefined,
  ).length;
  return [
    row('image', images.length, [...layers.values()]),
    { ...containerRow, reclaimableBytes: containerRow.reclaimableBytes - prunedLogBytes },
    {
      ...row(
        'volume',
        volumes.length,
        volumes.map(({ sizeBytes = 0 }) => sizeBytes),
      ),
      ...(unmeasured === 0 ? {} : { unmeasured }),
    },
    row('buildCache', buildCache.count, [buildCache.sizeBytes]),
    { ...logRow, reclaimableBytes: logRow.reclaimableBytes + prunedLogBytes },
  ];
}
