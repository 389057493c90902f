import { z } from 'zod';

import { endpoint } from '../endpoint.ts';
import { Ref } from '../query.ts';

/** Averages of one time after another, the newest last; null where nothing is known. */
const Line = z.array(z.number().nonnegative().nullable());

export const UsageTrend = z.object({
  id: z.string(),
  name: z.string(),
  cpusUsed: Line,
  memoryUsedBytes: Line,
});
export type UsageTrend = z.infer<typeof UsageTrend>;

export const UsageTrendsView = z.object({
  /** Beginning of the first of the times, and the length of each. The last one is under way. */
  fromMs: z.int(),
  stepMs: z.int(),
  /** What is not known at all is left out. */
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
    query: z
      .strictObject({
        /** 1,000 nodes or services at most; of tasks the 12 that differ most from the others of their service. */
        of: z.enum(['cluster', 'nodes', 'services', 'tasks']),
        /** Whose tasks, by name or id. */
        service: Ref.optional(),
      })
      .refine((query) => (query.of === 'tasks') === (query.service !== undefined), {
        path: ['service'],
        message: 'is required with of=tasks, and not allowed otherwise',
      }),
    response: UsageTrendsView,
  }),
};
