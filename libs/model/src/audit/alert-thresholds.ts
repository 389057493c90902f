import { z } from 'zod';

const isPercent = (value: number): boolean => value >= 10 && value <= 100;
const PercentOrOff = z
  .int()
  .refine(
    (value) => value === 0 || isPercent(value),
    'must be a percentage from 10 to 100, or 0 to turn the alert off',
  );

/** The usage at which resource alerts fire. */
export const AlertThresholds = z.strictObject({
  cpuPercent: PercentOrOff,
  memoryPercent: PercentOrOff,
  /** Applies to bytes and to inodes. */
  diskPercent: z.int().refine(isPercent, 'must be a percentage from 10 to 100'),
  /** Relative to the limit of a task. */
  serviceCpuPercent: PercentOrOff,
  serviceMemoryPercent: PercentOrOff,
  /** How long the usage must stay above the threshold. */
  durationMs: z.int().min(10_000, 'must be at least 10 seconds').max(86_400_000, 'must be at most 24 hours'),
});
export type AlertThresholds = z.infer<typeof AlertThresholds>;
