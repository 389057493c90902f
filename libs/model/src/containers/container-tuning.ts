import { z } from 'zod';

import { Int64, Uint64 } from '../base/meta.ts';

const NumberList = z
  .string()
  .regex(/^\d{1,4}(-\d{1,4})?(,\d{1,4}(-\d{1,4})?)*$/, 'must be a list of numbers, such as 0-2,5')
  .max(1024);

/** A block I/O throttle for one device. */
export const DiskLimit = z.strictObject({
  kind: z.enum(['readBytes', 'writeBytes', 'readOperations', 'writeOperations']),
  /** The block device, such as `/dev/sda`. */
  path: z.string().regex(/^\//, 'must be an absolute path').max(4096),
  perSecond: Uint64,
});
export type DiskLimit = z.infer<typeof DiskLimit>;

/** cgroup weights and fine-grained limits. None of them grants access to the host. */
export const ContainerTuning = z.strictObject({
  /** The relative CPU weight under contention. The default is 1024. */
  cpuShares: z.int().min(2).max(262_144).optional(),
  /** The allowed CPUs, such as `0-2,5`. */
  cpuset: NumberList.optional(),
  /** CFS bandwidth control: the container gets `cpuQuotaMicros` of CPU time in each period. */
  cpuPeriodMicros: z.int().min(1000).max(1_000_000).optional(),
  cpuQuotaMicros: z.int().min(1000).max(Number.MAX_SAFE_INTEGER).optional(),
  /** The limit of memory plus swap; -1 for unlimited swap. */
  memorySwapBytes: Int64.refine((bytes) => bytes >= -1, 'must be -1 or a size').optional(),
  memorySwappiness: z.int().min(0).max(100).optional(),
  /** The OOM killer's preference: 1000 is killed first, -1000 never. */
  oomScoreAdj: z.int().min(-1000).max(1000).optional(),
  oomKillDisable: z.boolean().optional(),
  blkioWeight: z.int().min(10).max(1000).optional(),
  diskLimits: z.array(DiskLimit).max(256).optional(),
});
export type ContainerTuning = z.infer<typeof ContainerTuning>;
