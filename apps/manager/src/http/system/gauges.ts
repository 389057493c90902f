import { Counter, Gauge, type Registry } from 'prom-client';

import type { UsageMetrics } from '../usage/usage-metrics.ts';

const NODE = ['node', 'node_id'] as const;
const TASK = ['service', 'task', 'task_id', 'node'] as const;

/**
 * What is read at each scrape: help text, then labels. Names and units as Prometheus has them; docs/operations/monitoring.md explains
 * each to its readers.
 */
const GAUGES = {
  skep_nodes: ['Nodes of the cluster.', 'role', 'state', 'availability'],
  skep_node_condition: ['1 while a ready node has the condition.', 'node', 'node_id', 'condition'],
  skep_node_up: ['1 for a node that is ready, else 0.', 'node', 'node_id'],
  skep_node_certificate_expiry_timestamp_seconds: [
    'When the certificate of a node ends, in seconds since 1970.',
    'node',
    'node_id',
  ],
  skep_ca_certificate_expiry_timestamp_seconds: [
    'When the certificate of the cluster itself ends, in seconds since 1970.',
  ],
  skep_service_replicas_wanted: ['Tasks that a service should run.', 'service'],
  skep_service_replicas_running: ['Tasks that a service runs.', 'service'],
  skep_services_short: ['Services that run fewer tasks than they should.'],
  skep_service_updates: ['Services by the state of their last update.', 'state'],
  skep_tasks: ['Tasks by state, ended ones that are still kept included.', 'state'],
  skep_store_objects: ['Objects in the replicated store.', 'kind'],
  skep_backup_last_success_timestamp_seconds: [
    'When the last good backup of the schedule was made, in seconds since 1970.',
  ],
  skep_backup_failures: ['Backups of the schedule that failed since the last good one.'],
  skep_manager_ready: ['1 while this manager knows a leader and can take changes, as /readyz.'],
  skep_managers: ['Managers that take part in Raft.'],
  skep_managers_reachable: ['Managers that the leader reaches.'],
  skep_raft_has_leader: ['1 while this manager knows a leader.'],
  skep_raft_is_leader: ['1 on the leader.'],
  skep_raft_term: ['Raft term.'],
  skep_raft_commit_index: ['Committed log index.'],
  skep_raft_applied_index: ['Applied log index.'],
  skep_raft_disk: ['1 for the state that the disk of the Raft log is in.', 'state'],
  skep_raft_log_entries: ['Entries of the Raft log since its last snapshot.'],
  skep_raft_slowest_write_seconds: ['Time of the slowest of the last hundred writes of the Raft log.'],
  skep_data_filesystem_avail_bytes: ['Room left on the file system of the data of this manager.'],
  skep_data_filesystem_size_bytes: ['Size of the file system of the data of this manager.'],
  skep_history_database_up: ['1 while the history database answers.'],
  skep_node_cpu_seconds_total: ['Time that the processors of a node have worked.', ...NODE],
  skep_node_cpus: ['Processors of a node.', ...NODE],
  skep_node_load1: ['Load average of a node over 1 minute.', ...NODE],
  skep_node_load5: ['Load average of a node over 5 minutes.', ...NODE],
  skep_node_load15: ['Load average of a node over 15 minutes.', ...NODE],
  skep_node_memory_size_bytes: ['Memory of a node.', ...NODE],
  skep_node_memory_avail_bytes: ['Memory of a node that programs can still get.', ...NODE],
  skep_node_filesystem_size_bytes: ['Size of the file system of images, containers and volumes.', ...NODE],
  skep_node_filesystem_avail_bytes: ['Room left on that file system.', ...NODE],
  skep_node_filesystem_files: ['Files that this file system can hold.', ...NODE],
  skep_node_filesystem_files_free: ['Files that it can still take.', ...NODE],
  skep_node_network_receive_bytes_total: ['Bytes that a node has received.', ...NODE],
  skep_node_network_transmit_bytes_total: ['Bytes that a node has sent.', ...NODE],
  skep_task_cpu_seconds_total: ['Processor time of a task.', ...TASK],
  skep_task_cpu_throttled_seconds_total: ['Time that a task was held back by its limit of CPU.', ...TASK],
  skep_task_memory_bytes: ['Memory of a task, without cache that could go at once.', ...TASK],
  skep_task_memory_limit_bytes: ['Memory that a task may use.', ...TASK],
  skep_task_network_receive_bytes_total: ['Bytes that a task has received.', ...TASK],
  skep_task_network_transmit_bytes_total: ['Bytes that a task has sent.', ...TASK],
  skep_task_disk_read_bytes_total: ['Bytes that a task has read from disks.', ...TASK],
  skep_task_disk_written_bytes_total: ['Bytes that a task has written to disks.', ...TASK],
  skep_task_processes: ['Processes and threads of a task.', ...TASK],
  skep_task_oom_kills_total: ['Processes of a task that were killed for want of memory.', ...TASK],
  skep_build_info: ['Always 1, with the version of this manager.', 'version'],
  skep_ws_clients: ['Open WebSockets.'],
} as const satisfies Readonly<Record<string, readonly [help: string, ...labels: string[]]>>;

type GaugeName = keyof typeof GAUGES;

/** One value of a gauge. */
export interface Sample {
  readonly name: GaugeName;
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Gauges that show the samples of one moment and nothing of the moment before. */
export class GaugeSet {
  readonly #gauges: ReadonlyMap<string, Gauge | Counter>;

  constructor(registers: Registry[]) {
    const rows = Object.entries(GAUGES) as [GaugeName, readonly [string, ...string[]]][];
    this.#gauges = new Map(
      rows.map(([name, [help, ...labelNames]]) => {
        const Kind = name.endsWith('_total') ? Counter : Gauge;
        return [name, new Kind({ name, help, labelNames, registers })];
      }),
    );
  }

  show(samples: Iterable<Sample>, usage: readonly UsageMetrics[] = []): void {
    for (const gauge of this.#gauges.values()) {
      gauge.reset();
    }
    for (const [name, [, ...labelNames]] of Object.entries(GAUGES)) {
      if (labelNames.length === 0) {
        // A reset leaves 0 in a gauge without labels. What is not known is left out.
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

  /** A manager of another version may tell more than this one knows. */
  #set(name: string, labels: Readonly<Record<string, string>>, value: number): void {
    const gauge = this.#gauges.get(name);
    if (gauge instanceof Gauge) {
      gauge.set(labels, value);
    } else {
      gauge?.inc(labels, value);
    }
  }
}
