import { z } from 'zod';

import { TaskState } from '@skep/model';

/** A problem with its start time and remedy, in the language of the request (`Accept-Language`: en or fr). */
export const WhyView = z.strictObject({
  /** A stable, machine-readable code. */
  code: z.string(),
  headline: z.string(),
  sinceMs: z.int().optional(),
  /** The remedy. `command` performs it, and may have uppercase placeholders. */
  next: z.string(),
  command: z.string().optional(),
});
export type WhyView = z.infer<typeof WhyView>;

/** `why` is absent while the object is healthy. */
export const whyShape = { why: WhyView.optional() };

export const ExplainView = z.strictObject({
  /** The name of the diagnosed object. */
  name: z.string(),
  ...whyShape,
  /** The state of a service or task that is not running normally, such as `starting`. */
  state: z.string().optional(),
  /** The task that shows the cause. */
  taskId: z.string().optional(),
  exit: z.strictObject({ code: z.int(), meaning: z.string().optional() }).optional(),
  /** The engine's raw error. */
  error: z.string().optional(),
  /** The attempts in the task's slot, oldest first. */
  chain: z.array(
    z.strictObject({ taskId: z.string(), atMs: z.int(), state: TaskState, headline: z.string().optional() }),
  ),
  /** The task's last log lines, if the caller may read logs. */
  lines: z.array(z.string()),
  /** For a pending task, the reasons why each node cannot run it. */
  placement: z
    .strictObject({
      nodes: z.array(
        z.strictObject({
          id: z.string(),
          name: z.string(),
          reasons: z.array(z.string()),
        }),
      ),
      /** The smallest single change that would make the task schedulable. */
      change: z.string().optional(),
    })
    .optional(),
});
export type ExplainView = z.infer<typeof ExplainView>;
