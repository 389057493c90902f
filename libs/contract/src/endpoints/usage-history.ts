import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryList, Ref, queryInt } from '../schemas/query.ts';

const HOUR_MS = 3_600_000;
const UNITS_MS = { m: 60_000, h: HOUR_MS, d: 24 * HOUR_MS } as const;
/** The retention of usage history. */
export const USAGE_HISTORY_MAX_MS: number = 31 * UNITS_MS.d;

/** The recorded metrics. Nodes have no disk reads and writes, and services and tasks have no disk usage. */
const USAGE_HISTORY_METRICS = [
  'cpusUsed',
  'memoryUsedBytes',
  'diskUsedBytes',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
  'readBytesPerSecond',
  'writtenBytesPerSecond',
  /** The number of measured running tasks of a service, and the usage of the largest one. */
  'tasks',
  'cpusUsedByLargest',
  'memoryUsedBytesByLargest',
  /** The additional CPUs that a service's tasks would have used without their limits. */
  'cpusThrottled',
  /** Routes have only these. A percentile covers all responses of its step, so its average and peak are equal. */
  'requestsPerSecond',
  'clientErrorsPerSecond',
  'serverErrorsPerSecond',
  'latencyP50Ms',
  'latencyP95Ms',
  'latencyP99Ms',
] as const;
export type UsageHistoryFigure = (typeof USAGE_HISTORY_METRICS)[number];

/** One value per step, or null where there is no data. */
const Values = z.array(z.number().nonnegative().nullable());

const Series = z.object({ avg: Values, max: Values });

const Amounts = z.object({ cpus: z.number().optional(), memoryBytes: z.number().optional() });

/** An event that annotates a chart. */
export const UsageMark = z.object({
  atMs: z.int(),
  /**
   * An event action (`rollout.completed`, `rollout.rolled-back`, `node.down`), or `task.oom` or `task.failed` for a
   * task exit.
   */
  action: z.string(),
  severity: z.enum(['info', 'warning', 'error']),
  message: z.string(),
  /** The affected service, node or task. */
  target: z.object({ kind: z.string(), id: z.string().optional(), name: z.string().optional() }).optional(),
  /** The event's attributes, from which the message can be translated. */
  attributes: z.record(z.string(), z.string()).optional(),
  /**
   * The deployment that the event belongs to, while it is retained. `name` is the deployed stack or service, and
   * `revision` the number in its history. `release` is that of a service's revision in its stack.
   */
  deployment: z
    .object({
      id: z.string(),
      name: z.string(),
      revision: z.int().optional(),
      release: z.string().optional(),
    })
    .optional(),
});
export type UsageMark = z.infer<typeof UsageMark>;

/** The current value, absent if unset, and the recommended value. */
const Change = z.object({
  current: z.number().optional(),
  recommended: z.number(),
});

export const ResourceProposal = z.object({
  /** The 95th percentile and the peak of the largest task. */
  p95: z.number(),
  peak: z.number(),
  reservation: Change.optional(),
  limit: Change.optional(),
});
export type ResourceProposal = z.infer<typeof ResourceProposal>;

/** The recommended resources per task of a service, and the period that they are based on. */
export const UsageProposal = z.object({
  fromMs: z.int(),
  untilMs: z.int(),
  cpus: ResourceProposal.optional(),
  memoryBytes: ResourceProposal.optional(),
});
export type UsageProposal = z.infer<typeof UsageProposal>;

export const UsageHistoryView = z.object({
  target: z.object({
    kind: z.enum(['cluster', 'node', 'service', 'task', 'route']),
    id: z.string(),
    name: z.string(),
  }),
  /** The start of the first step. The last step may be incomplete. */
  fromMs: z.int(),
  stepMs: z.int(),
  /** The creation time of the target. Steps before it have no data because the target did not exist. */
  createdAtMs: z.int().optional(),
  /** The start of the first step with data. Absent if there is none. */
  knownSinceMs: z.int().optional(),
  /** The average and peak of each step. Metrics without data in the range are omitted. */
  series: z.partialRecord(z.enum(USAGE_HISTORY_METRICS), Series),
  /** For a route: the latency of all responses in the range. */
  percentiles: z
    .object({ latencyP50Ms: z.number(), latencyP95Ms: z.number(), latencyP99Ms: z.number() })
    .optional(),
  /** The sum of the current reservations of the running tasks. */
  reserved: Amounts,
  /** The sum of the tasks' limits, if all have one. For nodes, the capacity of the hosts. */
  limit: Amounts,
  /** Oldest first. If there are too many, only the newest are included. */
  annotations: z.array(UsageMark),
  /** Set for a service whose usage in the last day is far from its reservation or at its limit. */
  recommendation: UsageProposal.optional(),
});
export type UsageHistoryView = z.infer<typeof UsageHistoryView>;

/** `serverErrorRatio` is the share of requests with a 5xx response, from 0 to 1. */
const TrafficFigure = z.enum(['requestsPerSecond', 'serverErrorRatio', 'latencyP95Ms']);

export const TrafficHistoryView = z.object({
  /** The number of summed routes. Passthrough routes are excluded, because the proxy cannot see their requests. */
  routeCount: z.int(),
  fromMs: z.int(),
  stepMs: z.int(),
  /** The creation time of the oldest service. */
  createdAtMs: z.int(),
  /** Metrics without data in the range are omitted. A step without requests has no error ratio and no latency. */
  series: z.partialRecord(TrafficFigure, Series),
  /** The figures of the newest minute with samples, whatever the range. Empty if it is over three minutes old. */
  current: z.partialRecord(TrafficFigure, z.number()),
  annotations: z.array(UsageMark),
});
export type TrafficHistoryView = z.infer<typeof TrafficHistoryView>;

/** Parses `90m`, `24h` or `30d` to milliseconds. */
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
      'Get the usage of the cluster, a node, a service, a task or a route over time, annotated with events',
    access: 'cluster.read',
    scope: 'cluster',
    query: z
      .strictObject({
        /** At most one target, by name or ID. Defaults to the cluster. */
        node: Ref.optional(),
        service: Ref.optional(),
        task: Ref.optional(),
        /** The ID of a route, as in `listRouteUsage`. */
        route: Ref.optional(),
        /** A period that ends now (default 1h). Alternatively, use `sinceMs` and `untilMs`. */
        range: Range.optional(),
        sinceMs: time,
        untilMs: time,
        /** The maximum number of values per series. */
        points: queryInt(1, 500).optional(),
      })
      .refine(
        ({ node, service, task, route }) =>
          [node, service, task, route].filter((ref) => ref !== undefined).length < 2,
        {
          path: ['service'],
          message: 'specify only one of node, service, task and route',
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
  getTrafficHistory: endpoint({
    method: 'GET',
    path: '/usage/traffic',
    tag: 'usage',
    summary: 'Get the request rate, error rate and latency of all routes of some services over time',
    access: 'service.read',
    scope: 'project',
    query: z.strictObject({
      /** Names or IDs. */
      service: QueryList.pipe(z.array(Ref).min(1).max(100)),
      /** A period that ends now (default 1h). */
      range: Range.optional(),
      /** The maximum number of values per series. */
      points: queryInt(1, 500).optional(),
    }),
    response: TrafficHistoryView,
  }),
};
