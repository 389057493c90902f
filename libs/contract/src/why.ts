import { z } from 'zod';

import { TaskState } from '@skep/model';

import { renamedFrom } from './renamed-fields.ts';

/** What is wrong, since when, and what to do, in the language of the request (`Accept-Language`: en or fr). */
export const WhyView = z.strictObject({
  /** Stable, for programs. */
  code: z.string(),
  headline: z.string(),
  sinceMs: z.int().optional(),
  /** The next step; `command` does it, with words in capitals to fill in. */
  next: z.string(),
  command: z.string().optional(),
});
export type WhyView = z.infer<typeof WhyView>;

/** Absent while all is well. */
export const whyShape = { why: WhyView.optional() };

export const ExplainView = z.strictObject({
  /** What was asked about. */
  name: z.string(),
  ...whyShape,
  /** The task that shows why. */
  taskId: z.string().optional(),
  exit: z.strictObject({ code: z.int(), meaning: z.string().optional() }).optional(),
  /** In the engine's own words. */
  error: z.string().optional(),
  /** The attempts in the task's place, the oldest first. */
  chain: z.array(
    z.strictObject({ taskId: z.string(), atMs: z.int(), state: TaskState, headline: z.string().optional() }),
  ),
  /** The last lines of the task, for those who may read logs. */
  lines: z.array(z.string()),
  /** Of a task that waits for a node: what each one lacks. */
  placement: z
    .strictObject({
      nodes: z.array(
        z.strictObject({
          id: z.string(),
          name: z.string(),
          reasons: renamedFrom('lacks', z.array(z.string())),
        }),
      ),
      /** The smallest single change after which a node would take it. */
      change: z.string().optional(),
    })
    .optional(),
});
export type ExplainView = z.infer<typeof ExplainView>;
