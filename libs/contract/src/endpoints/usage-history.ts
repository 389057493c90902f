import { z } from 'zod';

import { endpoint } from '../endpoint.ts';
import { Ref, queryInt } from '../query.ts';
import { renamedFrom } from '../renamed-fields.ts';

const HOUR_MS = 3_600_000;
const UNITS_MS = { m: 60_000, h: HOUR_MS, d: 24 * HOUR_MS } as const;
/** The longest that anything is kept. */
export const USAGE_HISTORY_MAX_MS: number = 31 * UNITS_MS.d;

/** What charts are made of. Nodes have no reads and writes, services and tasks no disk in use. */
const USAGE_HISTORY_FIGURES = [
  'cpusUsed',
  'memoryUsedBytes',
  'diskUsedBytes',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
  'readBytesPerSecond',
  'writtenBytesPerSecond',
  /** Running tasks of a service that were measured, and what the largest of them used. */
  'tasks',
  'cpusUsedByLargest',
  'memoryUsedBytesByLargest',
  /** Processors that a service's tasks wanted besides those they used, and that their limits kept from them. */
  'cpusThrottled',
] as const;
export type UsageHistoryFigure = (typeof USAGE_HISTORY_FIGURES)[number];

/** One value a step; null where nothing is known. */
const Values = z.array(z.number().nonnegative().nullable());

const Amounts = z.object({ cpus: z.number().optional(), memoryBytes: z.number().optional() });

/** Something that explains a bend in a line. */
export const UsageMark = z.object({
  atMs: z.int(),
  /** The event's: `rollout.completed`, `rollout.rolled-back`, `node.down`; or `task.oom` and `task.failed`, of a task that ended so. */
  action: z.string(),
  severity: z.enum(['info', 'warning', 'error']),
  message: z.string(),
  /** What it happened to: a service, a node or a task. */
  target: z.object({ kind: z.string(), id: z.string().optional(), name: z.string().optional() }).optional(),
  /** As events have them: what it takes to say the same in another language. */
  attributes: z.record(z.string(), z.string()).optional(),
});
export type UsageMark = z.infer<typeof UsageMark>;

/** What it is now, left out where it is nothing, and what it should be. */
const Change = z.object({
  current: renamedFrom('now', z.number().optional()),
  recommended: renamedFrom('proposed', z.number()),
});

export const ResourceProposal = z.object({
  /** Of the largest task: what it stayed below for 95 % of the time, and its highest peak. */
  p95: renamedFrom('usual', z.number()),
  peak: z.number(),
  reservation: Change.optional(),
  limit: Change.optional(),
});
export type ResourceProposal = z.infer<typeof ResourceProposal>;

/** Of each task of a service, with the time whose use speaks for it. */
export const UsageProposal = z.object({
  fromMs: z.int(),
  untilMs: z.int(),
  cpus: ResourceProposal.optional(),
  memoryBytes: ResourceProposal.optional(),
});
export type UsageProposal = z.infer<typeof UsageProposal>;

export const UsageHistoryView = z.object({
  target: z.object({
    kind: z.enum(['cluster', 'node', 'service', 'task']),
    id: z.string(),
    name: z.string(),
  }),
  /** Beginning of the first step. The last one may be under way. */
  fromMs: z.int(),
  stepMs: z.int(),
  /** Beginning of the first step that anything is known of; left out when nothing is. */
  knownSinceMs: z.int().optional(),
  /** Average and peak of each step; figures that were never known in this time are left out. */
  series: z.partialRecord(z.enum(USAGE_HISTORY_FIGURES), z.object({ avg: Values, max: Values })),
  /** What the running tasks have reserved now, all together. */
  reserved: Amounts,
  /** What they may use: their limits together, where all have one; of nodes what the hosts have. */
  limit: Amounts,
  /** The oldest first; of many the newest. */
  annotations: renamedFrom('marks', z.array(UsageMark)),
  /** Of services whose use in the last day lies far from what they reserve, or at their limit. */
  recommendation: renamedFrom('proposal', UsageProposal.optional()),
});
export type UsageHistoryView = z.infer<typeof UsageHistoryView>;

/** `90m`, `24h`, `30d` in milliseconds. */
const Range = z
  .string()
  .regex(/^\d{1,5}[mhd]$/, 'must be a duration such as 90m, 24h or 30d')
  .transform((text) => Number(text.slice(0, -1)) * UNITS_MS[text.slice(-1) as keyof typeof UNITS_MS])
  .refine((ms) => ms >= UNITS_MS.m && ms <= USAGE_HISTORY_MAX_MS, 'must be from 1m to 31d');

const time = queryInt(0, 8_640_000_000_000_000).optional();

export const usageHistoryEndpoints = {
  getUsageHistory: endpoint({
    method: 'GET',
    path: '/usage/history',
    tag: 'usage',
    summary:
      'Get the resource usage of the cluster, a node, a service or a task over time, annotated with events',
    access: 'cluster.read',
    query: z
      .strictObject({
        /** One of these by name or id; without any it is the cluster. */
        node: Ref.optional(),
        service: Ref.optional(),
        task: Ref.optional(),
        /** The time until now, 1h when absent; or two times. */
        range: Range.optional(),
        sinceMs: time,
        untilMs: time,
        /** Values of each line, at most. */
        points: queryInt(1, 500).optional(),
      })
      .refine(
        ({ node, service, task }) => [node, service, task].filter((ref) => ref !== undefined).length < 2,
        {
          path: ['service'],
          message: 'specify only one of node, service and task',
        },
      )
      .refine(({ range, sinceMs, untilMs }) => range === undefined || (sinceMs ?? untilMs) === undefined, {
        path: ['range'],
        message: 'specify either range, or sinceMs and untilMs',
      })
      .refine(({ sinceMs, untilMs }) => sinceMs !== undefined || untilMs === undefined, {
        path: ['sinceMs'],
        message: 'is required with untilMs',
      }),
    response: UsageHistoryView,
  }),
};
