import { z } from 'zod';

import { ObservedCondition } from '@skep/model';

/** All conditions that an agent observes. Sent at the start of each session and after each change. */
export const ConditionReport = z.strictObject({
  t: z.literal('conditions'),
  conditions: z
    .array(ObservedCondition.refine(({ params = {} }) => Object.keys(params).length <= 16))
    .max(16),
});
export type ConditionReport = z.infer<typeof ConditionReport>;
