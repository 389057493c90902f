import { z } from 'zod';

import { Int64, Uint64 } from './meta.ts';

const NumberList = z
  .string()
  .regex(/^\d{1,4}(-\d{1,4})?(,\d{1,4}(-\d{1,4})?)*$/, 'must be a list of numbers, such as 0-2,5')
  .max(1024);

/** How much of one disk may be used in a second. */
export const DiskLimit = z.strictObject({
  kind: z.enum(['readBytes', 'writeBytes', 'readOperations', 'writeOperations']),
  /** The disk's device file, such as `/dev/sda`. */
  path: z.string().regex(/^\//, 'must be an absolute path').max(4096),
  perSecond: Uint64,
});
export type DiskLimit = z.infer<typeof DiskLimit>;

/** Weights and finer limits: how a container shares what its node has. They open nothing to it. */
export const ContainerTuning = z.strictObject({
  /** Weight against other containers when processors are short; 1024 is the usual one. */
  cpuShares: z.int().min(2).max(262_144).optional(),
  /** The processors it may run on, such as `0-2,5`. */
  cpuset: NumberList.optional(),
  /** Microseconds of processor time (`quota`) in each stretch of `period`. */
  cpuPeriodMicros: z.int().min(1000).max(1_000_000).optional(),
  cpuQuotaMicros: z.int().min(1000).max(Number.MAX_SAFE_INTEGER).optional(),
  /** Memory and swap together; -1: no limit on swap. */
  memorySwapBytes: Int64.refine((bytes) => bytes >= -1, 'must be -1 or a size').optional(),
  memorySwappiness: z.int().min(0).max(100).optional(),
  /** Whom the kernel ends first when memory is short: 1000 first, -1000 never. */
  oomScoreAdj: z.int().min(-1000).max(1000).optional(),
  oomKillDisable: z.boolean().optional(),
  blkioWeight: z.int().min(10).max(1000).optional(),
  diskLimits: z.array(DiskLimit).max(256).optional(),
});
export type ContainerTuning = z.infer<typeof ContainerTuning>;
