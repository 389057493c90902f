import { z } from 'zod';

/** A change of the replica count by the autoscaler. */
export const AutoscaleDecision = z.strictObject({
  atMs: z.int(),
  from: z.int().nonnegative(),
  to: z.int().nonnegative(),
  /** `cpu`, `memory` or `requests`. Absent, like the two values, if the count was only moved into the range. */
  metric: z.string().optional(),
  /** The average per task: CPUs, bytes, or requests per second. */
  observed: z.number().optional(),
  target: z.number().optional(),
});
export type AutoscaleDecision = z.infer<typeof AutoscaleDecision>;

export const AutoscaleMetricStatus = z.strictObject({
  /** `cpu`, `memory` or `requests`. */
  metric: z.string(),
  /** Per task: CPUs, bytes, or requests per second. */
  target: z.number(),
  /** The average per task. Absent without any sample. */
  observed: z.number().optional(),
  /** False if a task or a proxy has no current sample. The service then does not scale down. */
  isComplete: z.boolean(),
});
export type AutoscaleMetricStatus = z.infer<typeof AutoscaleMetricStatus>;

/** The autoscaler's current view of a service. The leader computes it on request. */
export const AutoscaleStatus = z.strictObject({
  /** The ID and the name of the service. */
  id: z.string(),
  name: z.string(),
  /**
   * `stable`, `measuring`, `scalingUp`, `scalingDown`, `atMinimum`, `atMaximum`, `atQuota`, `pending`, `metricsMissing`,
   * `updating`, `updatePaused`, `paused`, `invalid` or `unsupported`. Later versions may add states.
   */
  state: z.string(),
  replicas: z.int().nonnegative(),
  /** The range and the windows are absent in the state `invalid`. */
  min: z.int().optional(),
  max: z.int().optional(),
  upWindowMs: z.int().optional(),
  downWindowMs: z.int().optional(),
  metrics: z.array(AutoscaleMetricStatus),
  /** The replica count that the current metrics call for, before the range and the windows apply. */
  recommended: z.int().optional(),
  /** In the states `scalingUp` and `scalingDown`: the rest of the stabilisation window. */
  waitMs: z.int().optional(),
  /** In the state `metricsMissing`: the names of up to 10 nodes that send no metrics. */
  silentNodes: z.array(z.string()).optional(),
  /** In the state `invalid`: the label and the reason. */
  error: z.string().optional(),
  lastDecision: AutoscaleDecision.optional(),
});
export type AutoscaleStatus = z.infer<typeof AutoscaleStatus>;
