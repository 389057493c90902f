import { EMPTY_HISTOGRAM } from '@skep/wire';

const MINUTE_MS = 60_000;

const TRAFFIC = ['receivedBytesPerSecond', 'sentBytesPerSecond'] as const;
const CONTAINERS = [
  'cpusUsed',
  'memoryUsedBytes',
  ...TRAFFIC,
  'readBytesPerSecond',
  'writtenBytesPerSecond',
] as const;
const HOSTS = ['cpusUsed', 'memoryUsedBytes', ...TRAFFIC, 'diskUsedBytes'] as const;

type LatencyBucket = `latency${number}`;

/** Responses per second by latency. Unlike percentiles, these rates can be averaged over longer steps. */
const LATENCY_BUCKETS = EMPTY_HISTOGRAM.map((_, bucket) => `latency${String(bucket)}` as LatencyBucket);

export function isLatencyBucket(name: UsageMetric): name is LatencyBucket {
  return name.startsWith('latency');
}

/**
 * The metrics of each kind, in storage order. Only append names: managers of different versions exchange these rows.
 */
export const USAGE_METRICS = {
  cluster: HOSTS,
  node: HOSTS,
  service: [
    ...CONTAINERS,
    /** The number of running tasks in the sums. */
    'tasks',
    /** The usage of the largest task. */
    'cpusUsedByLargest',
    'memoryUsedBytesByLargest',
    /** CPU time that the limits of the tasks withheld, in CPUs. */
    'cpusThrottled',
  ],
  task: CONTAINERS,
  route: ['requestsPerSecond', 'clientErrorsPerSecond', 'serverErrorsPerSecond', ...LATENCY_BUCKETS],
} as const;

export type UsageKind = keyof typeof USAGE_METRICS;
export type UsageMetric = (typeof USAGE_METRICS)[UsageKind][number];

/** A ring buffer of steps. Each step has the average and the peak of every metric. */
export interface Resolution {
  readonly stepMs: number;
  readonly steps: number;
}

/** Slightly more than an hour and a day. */
const DEFAULT_RESOLUTIONS: readonly [Resolution, Resolution] = [
  { stepMs: MINUTE_MS / 2, steps: 128 },
  { stepMs: 10 * MINUTE_MS, steps: 150 },
];
/** Tasks are numerous, and routes have many metrics. */
const LOW_RESOLUTIONS: readonly [Resolution, Resolution] = [
  { stepMs: MINUTE_MS, steps: 64 },
  { stepMs: 30 * MINUTE_MS, steps: 50 },
];

export const RESOLUTIONS: Readonly<Record<UsageKind, readonly [Resolution, Resolution]>> = {
  cluster: DEFAULT_RESOLUTIONS,
  node: DEFAULT_RESOLUTIONS,
  service: DEFAULT_RESOLUTIONS,
  task: LOW_RESOLUTIONS,
  route: LOW_RESOLUTIONS,
};

/** Average and peak. */
export const LANES = 2;
