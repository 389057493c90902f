import { z } from 'zod';

import { DENIALS_MAX, WireDenial } from './isolation.ts';

/**
 * The metrics of a task, in wire order. The list is append-only: a reader ignores extra values, and treats those that
 * the writer omits as unknown. `...Total` are counters since the container started.
 */
export const TASK_METRICS = [
  'cpuSecondsTotal',
  /** Time that the container was throttled by its CPU limit. */
  'throttledSecondsTotal',
  /** Excludes inactive page cache, as in `docker stats`. */
  'memoryBytes',
  'receivedBytesTotal',
  'sentBytesTotal',
  'readBytesTotal',
  'writtenBytesTotal',
  'pids',
  'oomKillsTotal',
  /** The recently used page cache, which is part of `memoryBytes`. */
  'activeCacheBytes',
  /** Connections from or to the task that a network policy or the isolation of projects has denied. */
  'deniedConnectionsTotal',
] as const;

/** The metrics of a node, with the same rules. `...Total` are counters since boot. */
export const HOST_METRICS = [
  /** The node's monotonic clock at the time of the sample, for computing rates. */
  'atSeconds',
  'cpuSecondsTotal',
  'cpus',
  'load1',
  'load5',
  'load15',
  'memoryBytes',
  'memoryFreeBytes',
  /** The file system that holds images, containers and volumes. */
  'diskBytes',
  'diskFreeBytes',
  'files',
  'filesFree',
  /** Traffic on the host's external interfaces. */
  'receivedBytesTotal',
  'sentBytesTotal',
] as const;

/** The metrics of a route on one node, with the same rules. `...Total` are counters since the proxy last reloaded. */
export const ROUTE_METRICS = [
  'requestsTotal',
  'clientErrorsTotal',
  'serverErrorsTotal',
  /** The mean time to the response headers, over the last 1,024 requests. */
  'latencyMs',
  /** Requests for which no connection to a task could be opened. */
  'connectErrorsTotal',
  /** The tasks' port. The counters restart when it changes. */
  'port',
  /** Requests in progress, including WebSocket connections. */
  'openRequests',
] as const;

/** Metric values by name. A missing value is unknown. */
export type Metrics<Name extends string> = Partial<Readonly<Record<Name, number>>>;
export type TaskMetrics = Metrics<(typeof TASK_METRICS)[number]>;
export type RouteMetrics = Metrics<(typeof ROUTE_METRICS)[number]>;
export type HostMetrics = Metrics<(typeof HOST_METRICS)[number]>;

/** One sample of a node and its tasks. The values are packed, because hundreds of nodes send this periodically. */
export const UsageReport = z.strictObject({
  t: z.literal('usage'),
  host: z.instanceof(Uint8Array),
  taskIds: z.array(z.string().max(64)).max(10_000),
  /** One fixed-width row per task, in the order of `taskIds`. */
  tasks: z.instanceof(Uint8Array),
  /** One row per route that has had requests. Only from nodes that run the proxy. */
  routes: z
    .strictObject({ ids: z.array(z.string().max(64)).max(10_000), rows: z.instanceof(Uint8Array) })
    .optional(),
  /** The latency histogram of each route with responses since the previous report. Needs `latencyHistograms`. */
  latency: z
    .array(z.tuple([z.string().max(64), z.array(z.int().nonnegative()).max(64).readonly()]))
    .max(10_000)
    .optional(),
  /** Needs `isolation`. */
  denials: z.array(WireDenial).max(DENIALS_MAX).optional(),
});
export type UsageReport = z.infer<typeof UsageReport>;

const VALUE_BYTES = 8;

/** Packs metrics as consecutive little-endian 64-bit floats. An unknown value is NaN. */
export function packMetrics<Name extends string>(
  names: readonly Name[],
  rows: readonly Metrics<Name>[],
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(rows.length * names.length * VALUE_BYTES);
  const view = new DataView(bytes.buffer);
  let offset = 0;
  for (const row of rows) {
    for (const name of names) {
      view.setFloat64(offset, row[name] ?? Number.NaN, true);
      offset += VALUE_BYTES;
    }
  }
  return bytes;
}

/** Decodes row `index` of `count` rows from {@link packMetrics}. The writer may have had more or fewer names. */
export function unpackMetrics<Name extends string>(
  names: readonly Name[],
  bytes: Uint8Array,
  { index, count }: { readonly index: number; readonly count: number } = { index: 0, count: 1 },
): Metrics<Name> {
  const width = Math.floor(bytes.byteLength / VALUE_BYTES / count);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const metrics: Partial<Record<Name, number>> = {};
  let offset = index * width * VALUE_BYTES;
  const end = offset + Math.min(width, names.length) * VALUE_BYTES;
  for (const name of names) {
    // Negated, because the width is NaN if there are no rows.
    if (!(offset < end)) {
      break;
    }
    const value = view.getFloat64(offset, true);
    if (Number.isFinite(value) && value >= 0) {
      metrics[name] = value;
    }
    offset += VALUE_BYTES;
  }
  return metrics;
}
