import { Counter, Gauge, type Histogram, type Registry } from 'prom-client';

import { LatencyMetric } from './latency-metric.ts';
import type { UsageMetrics } from './usage-metrics.ts';

const NODE = ['node', 'node_id'] as const;
const TASK = ['service', 'task', 'task_id', 'node'] as const;
const ROUTE = ['service', 'domain'] as const;
const VOLUME_SET = ['volume', 'set_id'] as const;

/**
 * The metrics that are collected on each scrape: help text, then labels. Names and units follow Prometheus conventions.
 * They are documented in docs/reference/metrics.md.
 */
const GAUGES = {
  skep_nodes: ['Number of nodes in the cluster.', 'role', 'state', 'availability'],
  skep_node_condition: [
    'Whether a ready node has the condition (1 if it does).',
    'node',
    'node_id',
    'condition',
  ],
  skep_node_up: ['Whether the node is ready (1) or not (0).', 'node', 'node_id'],
  skep_node_disconnected: ['1 while only other nodes reach the node.', 'node', 'node_id'],
  skep_node_failover_held: ['1 while the node is down and its failover is on hold.', 'node', 'node_id'],
  skep_node_certificate_expiry_timestamp_seconds: [
    'Expiry of the node certificate, in seconds since the Unix epoch.',
    'node',
    'node_id',
  ],
  skep_ca_certificate_expiry_timestamp_seconds: [
    'Expiry of the cluster CA certificate, in seconds since the Unix epoch.',
  ],
  skep_ca_rotation_pending_nodes: ['Nodes that have not completed the current phase of a CA rotation.'],
  skep_certificate_expiry_timestamp_seconds: [
    'Expiry of a TLS certificate that a domain uses, in seconds since the Unix epoch.',
    'certificate',
    'source',
  ],
  skep_certificate_state: [
    'The state of a TLS certificate that a domain uses, and the reason of its last failure. Always 1.',
    'certificate',
    'source',
    'state',
    'reason',
  ],
  skep_service_replicas_wanted: ['Desired number of tasks of the service.', 'service'],
  skep_service_replicas_running: ['Number of running tasks of the service.', 'service'],
  skep_services_short: ['Number of services with fewer running tasks than desired.'],
  skep_service_updates: ['Number of services by the state of their last update.', 'state'],
  skep_tasks: ['Number of tasks by state, including the task history and excluding one-off tasks.', 'state'],
  skep_store_objects: ['Number of objects in the replicated store.', 'kind'],
  skep_backup_last_success_timestamp_seconds: [
    'Time of the last successful scheduled backup, in seconds since the Unix epoch.',
  ],
  skep_backup_failures: ['Number of scheduled backups that failed since the last successful one.'],
  skep_backup_problems: ['Number of backup problems in all schedules and destinations.', 'kind'],
  skep_backup_overdue: [
    'Whether a scheduled backup is overdue (1) or not (0). The stack is empty for the cluster.',
    'stack',
  ],
  skep_volume_standbys_wanted: ['Desired number of standbys of the replicated volume.', ...VOLUME_SET],
  skep_volume_standbys: ['Number of standbys of the replicated volume by state.', ...VOLUME_SET, 'state'],
  skep_volume_standby_lag_seconds: [
    'Age of the state of the standby, in seconds. Only the leader reports it.',
    ...VOLUME_SET,
    'node',
  ],
  skep_manager_ready: [
    'Whether this manager has a leader and accepts changes (1) or not (0), as in /readyz.',
  ],
  skep_managers: ['Number of managers in the Raft group.'],
  skep_managers_reachable: ['Number of managers that the leader can reach.'],
  skep_raft_has_leader: ['Whether this manager has a leader (1) or not (0).'],
  skep_raft_is_leader: ['Whether this manager is the leader (1) or not (0).'],
  skep_raft_term: ['Current Raft term.'],
  skep_raft_commit_index: ['Committed log index.'],
  skep_raft_applied_index: ['Applied log index.'],
  skep_raft_disk: ['State of the Raft log disk (1 for the current state).', 'state'],
  skep_raft_log_entries: ['Number of Raft log entries since the last snapshot.'],
  skep_raft_slowest_write_seconds: ['Duration of the slowest of the last 100 Raft log writes, in seconds.'],
  skep_data_filesystem_avail_bytes: ['Available space on the data filesystem of this manager, in bytes.'],
  skep_data_filesystem_size_bytes: ['Size of the data filesystem of this manager, in bytes.'],
  skep_history_database_up: ['Whether the history database is reachable (1) or not (0).'],
  skep_node_cpu_seconds_total: ['Total busy CPU time of the node, in seconds.', ...NODE],
  skep_node_cpus: ['Number of CPUs of the node.', ...NODE],
  skep_node_load1: ['1-minute load average of the node.', ...NODE],
  skep_node_load5: ['5-minute load average of the node.', ...NODE],
  skep_node_load15: ['15-minute load average of the node.', ...NODE],
  skep_node_memory_size_bytes: ['Total memory of the node, in bytes.', ...NODE],
  skep_node_memory_avail_bytes: ['Available memory of the node, in bytes.', ...NODE],
  skep_node_filesystem_size_bytes: [
    'Size of the filesystem that stores images, containers and volumes, in bytes.',
    ...NODE,
  ],
  skep_node_filesystem_avail_bytes: [
    'Available space on the filesystem that stores images, containers and volumes, in bytes.',
    ...NODE,
  ],
  skep_node_filesystem_files: [
    'Total inodes of the filesystem that stores images, containers and volumes.',
    ...NODE,
  ],
  skep_node_filesystem_files_free: [
    'Free inodes of the filesystem that stores images, containers and volumes.',
    ...NODE,
  ],
  skep_node_network_receive_bytes_total: ['Total network bytes received by the node.', ...NODE],
  skep_node_network_transmit_bytes_total: ['Total network bytes sent by the node.', ...NODE],
  skep_task_cpu_seconds_total: ['Total CPU time of the task, in seconds.', ...TASK],
  skep_task_cpu_throttled_seconds_total: [
    'Total time that the task was throttled by its CPU limit, in seconds.',
    ...TASK,
  ],
  skep_task_memory_bytes: ['Memory usage of the task, excluding reclaimable cache, in bytes.', ...TASK],
  skep_task_memory_limit_bytes: ['Memory limit of the task, in bytes.', ...TASK],
  skep_task_network_receive_bytes_total: ['Total network bytes received by the task.', ...TASK],
  skep_task_network_transmit_bytes_total: ['Total network bytes sent by the task.', ...TASK],
  skep_task_disk_read_bytes_total: ['Total bytes read from disk by the task.', ...TASK],
  skep_task_disk_written_bytes_total: ['Total bytes written to disk by the task.', ...TASK],
  skep_task_processes: ['Number of processes and threads of the task.', ...TASK],
  skep_task_oom_kills_total: ['Total processes of the task killed by the OOM killer.', ...TASK],
  skep_task_denied_connections_total: [
    'Total connections from or to the task that network isolation denied.',
    ...TASK,
  ],
  skep_route_requests_total: [
    'Total requests to the route on all proxy nodes, since the leader was elected.',
    ...ROUTE,
  ],
  skep_route_client_errors_total: ['Total responses of the route with a 4xx status.', ...ROUTE],
  skep_route_server_errors_total: ['Total responses of the route with a 5xx status.', ...ROUTE],
  skep_route_latency_seconds: [
    'Mean time to the response headers of recent requests to the route, in seconds.',
    ...ROUTE,
  ],
  skep_findings: ['Number of findings.', 'severity'],
  skep_finding: [
    'Always 1, for each finding above the severity info.',
    'check',
    'code',
    'severity',
    'kind',
    'name',
    'stack',
  ],
  skep_build_info: ['Always 1, labelled with the version of this manager.', 'version'],
  skep_ws_clients: ['Open WebSockets.'],
} as const satisfies Readonly<Record<string, readonly [help: string, ...labels: string[]]>>;

type GaugeName = keyof typeof GAUGES;

export interface Sample {
  readonly name: GaugeName;
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Gauges whose values are all replaced on each scrape. */
export class GaugeSet {
  readonly #gauges: ReadonlyMap<string, Gauge | Counter>;
  readonly #latency = new LatencyMetric();

  constructor(registers: Registry[]) {
    registers.forEach((registry) => registry.registerMetric(this.#latency as unknown as Histogram));
    const rows = Object.entries(GAUGES) as [GaugeName, readonly [string, ...string[]]][];
    this.#gauges = new Map(
      rows.map(([name, [help, ...labelNames]]) => {
        const Kind = name.endsWith('_total') ? Counter : Gauge;
        return [name, new Kind({ name, help, labelNames, registers })];
      }),
    );
  }

  replace(samples: Iterable<Sample>, usage: readonly UsageMetrics[] = []): void {
    this.#latency.replace(usage);
    for (const gauge of this.#gauges.values()) {
      gauge.reset();
    }
    for (const [name, [, ...labelNames]] of Object.entries(GAUGES)) {
      if (labelNames.length === 0) {
        // A reset leaves 0 in a gauge without labels. Unknown values must be absent instead.
        this.#gauges.get(name)?.remove();
      }
    }
    for (const { name, labels = {}, value } of samples) {
      this.#set(name, labels, value);
    }
    for (const { labels, values } of usage) {
      for (const [name, value] of Object.entries(values)) {
        this.#set(name, labels, value);
      }
    }
  }

  /** Ignores unknown metrics, which a leader of another version may report. */
  #set(name: string, labels: Readonly<Record<string, string>>, value: number): void {
    const gauge = this.#gauges.get(name);
    if (gauge instanceof Gauge) {
      gauge.set(labels, value);
    } else {
      gauge?.inc(labels, value);
    }
  }
}
