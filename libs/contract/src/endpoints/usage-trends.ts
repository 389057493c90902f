import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref } from '../schemas/query.ts';

/** The average of each step, oldest first, or null where there is no data. */
const Series = z.array(z.number().nonnegative().nullable());

export const UsageTrend = z.object({
  id: z.string(),
  name: z.string(),
  cpusUsed: Series,
  memoryUsedBytes: Series,
});
export type UsageTrend = z.infer<typeof UsageTrend>;

export const UsageTrendsView = z.object({
  /** The start of the first step, and the step length. The last step is incomplete. */
  fromMs: z.int(),
  stepMs: z.int(),
  /** Objects without any data are omitted. */
  items: z.array(UsageTrend),
});
export type UsageTrendsView = z.infer<typeof UsageTrendsView>;

export const usageTrendEndpoints = {
  listUsageTrends: endpoint({
    method: 'GET',
    path: '/usage/trends',
    tag: 'usage',
    summary:
      'List a few samples of the last hour of resource usage for nodes, services or the tasks of a service',
    access: 'cluster.read',
    scope: 'cluster',
    query: z
      .strictObject({
        /**
         * Returns at most 1,000 nodes or services, or the 12 tasks that deviate most from the rest of their service.
         */
        of: z.enum(['cluster', 'nodes', 'services', 'tasks']),
        /** The service of the tasks, by name or ID. */
        service: Ref.optional(),
      })
      .refine((query) => (query.of === 'tasks') === (query.service !== undefined), {
        path: ['service'],
        message: 'is required with of=tasks, and not allowed otherwise',
      }),
    response: UsageTrendsView,
  }),
};
