import { z } from 'zod';

/** The latest attempt of one step. It outlasts its task. */
export const PreStartAttempt = z.strictObject({
  /** The position in the list of steps, from 1. */
  step: z.int().positive(),
  /** The task whose log is the step's output. */
  taskId: z.string(),
  state: z.enum(['running', 'succeeded', 'failed']),
  startedAtMs: z.int(),
  endedAtMs: z.int().optional(),
  exitCode: z.int().optional(),
});
export type PreStartAttempt = z.infer<typeof PreStartAttempt>;

/** The run of the `pre_start` steps of a release. No task of the release starts until it has succeeded. */
export const PreStartRun = z.strictObject({
  /** The spec version that requested the run, or its latest retry. */
  specVersion: z.int().nonnegative(),
  /** A run is pending until the service's dependencies are met. */
  state: z.enum(['pending', 'running', 'succeeded', 'failed']),
  startedAtMs: z.int().optional(),
  endedAtMs: z.int().optional(),
  steps: z.array(PreStartAttempt),
  /** Why the run failed, or why it makes no progress. */
  message: z.string().optional(),
  /** How often nodes have rejected the current step for a cause that may heal, such as a missing image. */
  rejections: z.int().positive().optional(),
  /** Until when such a step is retried. Absent if the update rolls back instead. */
  retryUntilMs: z.int().optional(),
  /** The release was rolled back, or replaced by one without steps. The run holds nothing back, and is not retried. */
  isAbandoned: z.literal(true).optional(),
});
export type PreStartRun = z.infer<typeof PreStartRun>;
