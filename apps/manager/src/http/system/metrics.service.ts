import { statfs } from 'node:fs/promises';

import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import type { HealthView } from '@skep/contract';
import { certificateExpiryMs, type ControlPlane, type ControlPlaneStatus } from '@skep/controlplane';
import { Mutex } from '@skep/io/concurrency';
import { ERROR_CODES, isFromFuture, type Clock } from '@skep/kernel';
import { usedCertificates } from '@skep/orchestrator';
import type { SetReports } from '@skep/orchestrator';
import { caRotationProgress } from '@skep/orchestrator/admin/cluster/ca-rotation';
import type { ReadTx } from '@skep/store';
import { Counter, Histogram, Registry, collectDefaultMetrics } from 'prom-client';

import type { Principal } from '../../access/principal.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { CLOCK, CONFIG, CONTROL_PLANE } from '../../core/tokens.ts';
import { HealthService } from '../../health/health.service.ts';
import { SocketAdapter } from '../../ws/socket-adapter.ts';
import { clusterSamples } from './cluster-samples.ts';
import { GaugeSet, type Sample } from './gauges.ts';
import { replicationSamples } from './replication-samples.ts';
import { firstByName } from './series-limit.ts';
import { FAILURE_REASONS, FailureWatch } from './task-failures.ts';
import { UsageMetricsService } from './usage-metrics.service.ts';
import { metricsStateOf, seesSeries } from './visible-metrics.ts';

const DISK_STATES = ['ok', 'slow', 'full'] as const satisfies readonly ControlPlaneStatus['disk'][];

/**
 * Exports Prometheus metrics of this manager and of the cluster. Cluster metrics are omitted without a leader, because
 * they would be stale.
 */
@Injectable()
export class MetricsService implements OnApplicationShutdown {
  readonly #registry = new Registry();
  readonly #gauges: GaugeSet;
  readonly #scraping = new Mutex();
  readonly #requests: Histogram<'operation' | 'status'>;
  readonly #errors: Counter<'code'>;
  readonly #failures: FailureWatch;
  readonly #stopListening: () => void;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(HealthService) private readonly health: HealthService,
    @Inject(SocketAdapter) private readonly sockets: SocketAdapter,
    @Inject(UsageMetricsService) private readonly usage: UsageMetricsService,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    const registers = [this.#registry];
    collectDefaultMetrics({ register: this.#registry });
    this.#gauges = new GaugeSet(registers);
    this.#requests = new Histogram({
      name: 'skep_http_request_seconds',
      help: 'Duration of API requests, in seconds.',
      labelNames: ['operation', 'status'],
      buckets: [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5],
      registers,
    });
    this.#errors = new Counter({
      name: 'skep_http_refusals_total',
      help: 'Total API requests that failed, by error code.',
      labelNames: ['code'],
      registers,
    });
    ERROR_CODES.forEach((code) => {
      this.#errors.inc({ code }, 0);
    });
    const failures = new Counter({
      name: 'skep_task_failures_total',
      help: 'Total tasks that failed or were rejected by their node since this manager started, by reason.',
      labelNames: ['reason'],
      registers,
    });
    FAILURE_REASONS.forEach((reason) => {
      failures.inc({ reason }, 0);
    });
    const startedAtMs = clock.nowMs();
    this.#failures = new FailureWatch(controlPlane, {
      sinceMs: () => (isFromFuture(startedAtMs, clock.nowMs()) ? 0 : startedAtMs),
      onFailure: (reason) => {
        failures.inc({ reason });
      },
    });
    const changes = new Counter({
      name: 'skep_raft_leader_changes_total',
      help: 'Total leader changes seen by this manager since it started.',
      registers,
    });
    let last = controlPlane.status().leader?.nodeId;
    this.#stopListening = controlPlane.onStatus(({ leader }) => {
      if (leader !== undefined && leader.nodeId !== last) {
        changes.inc();
        last = leader.nodeId;
      }
    });
  }

  onApplicationShutdown(): void {
    this.#failures.close();
    this.#stopListening();
  }

  observe(operation: string, status: number, seconds: number): void {
    this.#requests.observe({ operation, status: String(status) }, seconds);
  }

  countError(code: string): void {
    this.#errors.inc({ code });
  }

  /** Returns the metrics of the cluster, and of the projects that the principal may read. */
  async text(principal: Principal, selected?: string): Promise<string> {
    const [disk, usage, reports] = await Promise.all([
      this.#diskSamples(),
      this.usage.metrics(),
      this.controlPlane.setReports(),
    ]);
    // All scrapes fill the same gauges.
    return this.#scraping.run(() => {
      this.#failures.poll();
      const health = this.health.view();
      this.controlPlane.view((complete) => {
        const tx = metricsStateOf(complete, principal, selected);
        const samples = [
          ...this.#managerSamples(health),
          ...disk,
          ...this.#clusterSamples(tx, health, reports),
        ];
        this.#gauges.replace(
          samples,
          usage.filter(({ labels }) => seesSeries(tx, labels)),
        );
      });
      return this.#registry.metrics();
    });
  }

  #clusterSamples(tx: ReadTx, { quorum, managers }: HealthView, reports: SetReports): Sample[] {
    if (!quorum) {
      return [];
    }
    const samples = [
      ...clusterSamples(tx, this.clock.nowMs()),
      ...certificateSamples(tx, this.clock.nowMs()),
      ...replicationSamples(tx, reports),
      ...caSamples(tx.cluster()?.ca.certificatePem ?? ''),
      {
        name: 'skep_ca_rotation_pending_nodes' as const,
        value: caRotationProgress(tx).filter(({ state }) => state !== 'done').length,
      },
    ];
    return [
      ...samples,
      { name: 'skep_managers_reachable', value: managers.filter(({ reachable }) => reachable).length },
    ];
  }

  #managerSamples({ build, deps, quorum, managers }: HealthView): Sample[] {
    const status = this.controlPlane.status();
    const samples: Sample[] = [
      { name: 'skep_build_info', labels: { version: build }, value: 1 },
      { name: 'skep_manager_ready', value: Number(this.health.notReadyReason() === undefined) },
      { name: 'skep_managers', value: managers.length },
      { name: 'skep_raft_has_leader', value: Number(quorum) },
      { name: 'skep_raft_is_leader', value: Number(status.isLeader) },
      { name: 'skep_raft_term', value: status.term },
      { name: 'skep_raft_commit_index', value: status.commitRev },
      { name: 'skep_raft_applied_index', value: status.appliedRev },
      { name: 'skep_raft_log_entries', value: status.log.entries },
      { name: 'skep_raft_slowest_write_seconds', value: (status.log.slowestWriteMs ?? 0) / 1000 },
      { name: 'skep_ws_clients', value: this.sockets.count },
    ];
    for (const state of DISK_STATES) {
      samples.push({ name: 'skep_raft_disk', labels: { state }, value: Number(status.disk === state) });
    }
    if (deps.db !== 'off') {
      samples.push({ name: 'skep_history_database_up', value: Number(deps.db !== 'down') });
    }
    return samples;
  }

  async #diskSamples(): Promise<Sample[]> {
    try {
      const { bavail, blocks, bsize } = await statfs(this.config.dataRoot);
      return [
        { name: 'skep_data_filesystem_avail_bytes', value: bavail * bsize },
        { name: 'skep_data_filesystem_size_bytes', value: blocks * bsize },
      ];
    } catch {
      // A disk failure must not fail the scrape.
      return [];
    }
  }
}

function caSamples(certificatePem: string): Sample[] {
  const expiryMs = certificateExpiryMs(certificatePem);
  return expiryMs === undefined
    ? []
    : [{ name: 'skep_ca_certificate_expiry_timestamp_seconds', value: expiryMs / 1000 }];
}

/** Returns the metrics of the TLS certificates that domains use. */
function certificateSamples(tx: ReadTx, nowMs: number): Sample[] {
  return firstByName(usedCertificates(tx, nowMs), ({ name }) => name).flatMap((certificate): Sample[] => {
    const { name, source, state, failure, notAfterMs } = certificate;
    const labels = { certificate: name, source };
    const reason = failure?.code.replace('certificate.', '') ?? '';
    const status: Sample = { name: 'skep_certificate_state', labels: { ...labels, state, reason }, value: 1 };
    return notAfterMs === undefined
      ? [status]
      : [status, { name: 'skep_certificate_expiry_timestamp_seconds', labels, value: notAfterMs / 1000 }];
  });
}
