import { z } from 'zod';

const TaskIds = z.array(z.string().max(64)).max(10_000);

/** Requests or renews the leases of tasks. */
export const LeaseRequest = z.strictObject({
  t: z.literal('renewLeases'),
  /** On the node's monotonic clock. The leader only echoes it. */
  sentAtMs: z.int(),
  taskIds: TaskIds,
  /** Requests extended leases. The node shortens them again before it opens its next session. */
  isExtended: z.boolean(),
});
export type LeaseRequest = z.infer<typeof LeaseRequest>;

/** A leader that cannot confirm its leadership sends no response. */
export const LeaseResponse = z.strictObject({
  t: z.literal('leases'),
  sentAtMs: z.int(),
  granted: TaskIds,
  /** The node must stop these tasks at once. */
  refused: TaskIds,
  isExtended: z.boolean(),
  /** False while tasks that this leader does not know may still run. Then only running tasks may use the leases. */
  mayStart: z.boolean(),
});
export type LeaseResponse = z.infer<typeof LeaseResponse>;
