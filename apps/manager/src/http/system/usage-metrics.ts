import type { UsageView } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import type { ReadTx } from '@skep/store';
import { z } from 'zod';

import { nodeName, taskName } from '../../core/lookup.ts';
import { measureRoutes } from '../domains/route-usage.ts';
import { isRunning } from '../usage/current-usage.ts';
import { firstByName } from './series-limit.ts';

/** Metric names by usage field. They are documented in docs/reference/metrics.md. */
const NODE_METRICS = {
  cpuSecondsTotal: 'skep_node_cpu_seconds_total',
  cpus: 'skep_node_cpus',
  load1: 'skep_node_load1',
  load5: 'skep_node_load5',
  load15: 'skep_node_load15',
  memoryBytes: 'skep_node_memory_size_bytes',
  memoryFreeBytes: 'skep_node_memory_avail_bytes',
  diskBytes: 'skep_node_filesystem_size_bytes',
  diskFreeBytes: 'skep_node_filesystem_avail_bytes',
  files: 'skep_node_filesystem_files',
  filesFree: 'skep_node_filesystem_files_free',
  receivedBytesTotal: 'skep_node_network_receive_bytes_total',
  sentBytesTotal: 'skep_node_network_transmit_bytes_total',
} as const;

const TASK_METRICS = {
  cpuSecondsTotal: 'skep_task_cpu_seconds_total',
  throttledSecondsTotal: 'skep_task_cpu_throttled_seconds_total',
  memoryBytes: 'skep_task_memory_bytes',
  memoryLimitBytes: 'skep_task_memory_limit_bytes',
  receivedBytesTotal: 'skep_task_network_receive_bytes_total',
  sentBytesTotal: 'skep_task_network_transmit_bytes_total',
  readBytesTotal: 'skep_task_disk_read_bytes_total',
  writtenBytesTotal: 'skep_task_disk_written_bytes_total',
  pids: 'skep_task_processes',
  oomKillsTotal: 'skep_task_oom_kills_total',
  deniedConnectionsTotal: 'skep_task_denied_connections_total',
} as const;

const ROUTE_METRICS = {
  requestsTotal: 'skep_route_requests_total',
  clientErrorsTotal: 'skep_route_client_errors_total',
  serverErrorsTotal: 'skep_route_server_errors_total',
  latencySeconds: 'skep_route_latency_seconds',
} as const;

/** The metrics of one node, task or route. Unknown values are absent. */
export const UsageMetrics = z.object({
  labels: z.record(z.string(), z.string()),
  values: z.record(z.string(), z.number()),
  latency: z.array(z.number()).readonly().optional(),
});
export type UsageMetrics = z.infer<typeof UsageMetrics>;

/** Returns the resource usage of nodes and tasks, and the traffic of routes, as Prometheus metrics. */
export function usageMetrics(tx: ReadTx, usage: UsageView): UsageMetrics[] {
  const nodes = firstByName(tx.list('node'), nodeName).map((node) => ({
    labels: { node: nodeName(node), node_id: node.id },
    values: named(usage.node(node.id)?.figures, NODE_METRICS),
  }));
  const tasks = firstByName(tx.list('task').filter(isRunning), taskName).map((task) => {
    const node = tx.get('node', task.nodeId ?? '');
    const figures = usage.task(task.nodeId ?? '', task.id)?.figures;
    const memoryLimitBytes = task.spec.resources?.limits?.memoryBytes ?? 0;
    return {
      labels: {
        service: task.serviceName,
        task: taskName(task),
        task_id: task.id,
        node: node === undefined ? '' : nodeName(node),
      },
      values: named(
        figures && defined({ ...figures, memoryLimitBytes: memoryLimitBytes || undefined }),
        TASK_METRICS,
      ),
    };
  });
  const routes = firstByName(measureRoutes(tx, usage), ({ domain }) => domain).map(
    ({ domain, service, traffic }) => ({
      labels: { service: service?.name ?? '', domain },
      latency: traffic?.latencyTotals,
      values: named(
        traffic && {
          ...traffic.totals,
          latencySeconds: traffic.latencyMs === undefined ? undefined : traffic.latencyMs / 1000,
        },
        ROUTE_METRICS,
      ),
    }),
  );
  return [...nodes, ...tasks, ...routes].filter(({ values }) => Object.keys(values).length > 0);
}

function named(
  figures: Readonly<Record<string, number | undefined>> | undefined,
  names: Readonly<Record<string, string>>,
): Record<string, number> {
  return Object.fromEntries(
    Object.entries(figures ?? {}).flatMap(([key, value]) => {
      const name = names[key];
      return name === undefined || value === undefined ? [] : [[name, value]];
    }),
  );
}
