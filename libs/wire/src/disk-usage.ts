import { z } from 'zod';

import { RetainedTask } from './retained-logs.ts';

/** Only for agents with the gate `diskUsage`. */
export const DISK_REQUESTS = [
  z.strictObject({ ask: z.literal('diskUsage') }),
  /** Removes the entries that no build uses and that share no layer with an image. */
  z.strictObject({ ask: z.literal('pruneBuildCache') }),
  z.strictObject({ ask: z.literal('removeRetainedLogs'), taskId: z.string().min(1).max(256) }),
] as const;

export const DISK_RESPONSES = {
  /** The sizes that the lists of containers, images and volumes lack. */
  diskUsage: z.object({
    containers: z.array(z.object({ id: z.string(), writableBytes: z.number(), logBytes: z.number() })),
    /** The sizes exclude layers that belong to an image. */
    buildCache: z.object({ count: z.int(), sizeBytes: z.number(), reclaimableBytes: z.number() }),
    retainedLogs: z.array(RetainedTask.pick({ taskId: true, service: true, sizeBytes: true })),
  }),
  pruneBuildCache: z.null(),
  removeRetainedLogs: z.null(),
} as const;
