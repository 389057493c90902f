import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import { parseMessage } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { HealthReport } from '@skep/health';
import { withTimeout } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import { FindingSeverity } from '@skep/model';

import { UNFILTERED_CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { usageMetrics, UsageMetrics } from './usage-metrics.ts';

/** Only the most severe findings get a series. The totals include all of them. */
const FINDING_SERIES_MAX = 200;

/** The route on which followers fetch the usage metrics, which only the leader has. */
export const USAGE_METRICS_PATH = '/internal/v1/usage-metrics';
/** Well below Prometheus's scrape timeout of 10 s, so that a slow leader does not fail the scrape. */
const RESPONSE_TIMEOUT_MS = 3_000;

/** Provides the leader's metrics of resource usage and findings on any manager. */
@Injectable()
export class UsageMetricsService {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(FindingsService) private readonly findings: FindingsService,
  ) {}

  /** Returns the metrics that this manager holds. */
  async local(): Promise<UsageMetrics[]> {
    const usage = this.controlPlane.view((tx) => usageMetrics(tx, this.controlPlane.usage()));
    return [...usage, ...findingMetrics(await this.findings.report())];
  }

  /** Returns the leader's metrics, or none if it times out or its version lacks them. */
  async metrics(): Promise<readonly UsageMetrics[]> {
    const { isLeader, leader } = this.controlPlane.status();
    if (isLeader || leader === undefined) {
      return isLeader ? this.local() : findingMetrics(await this.findings.report());
    }
    try {
      const request = this.controlPlane.forward({ method: 'GET', path: USAGE_METRICS_PATH, headers: {} });
      const response = await withTimeout(request, RESPONSE_TIMEOUT_MS, 'the request to the leader timed out');
      return response.status === 200
        ? parseMessage(UsageMetrics.array(), response.body, 'response from the leader')
        : [];
    } catch (error: unknown) {
      this.logger.debug({ err: errorMessage(error) }, 'failed to get resource usage from the leader');
      return [];
    }
  }
}

/** Without a leader, only the findings about the managers are current, so the totals are absent. */
function findingMetrics({ findings, isFrozen }: HealthReport): UsageMetrics[] {
  const current = findings.filter(
    ({ check, severity }) => severity !== 'info' && (!isFrozen || check === 'managers'),
  );
  return [
    ...(isFrozen ? [] : FindingSeverity.options).map((severity) => ({
      labels: { severity },
      values: { skep_findings: findings.filter((each) => each.severity === severity).length },
    })),
    ...current
      .slice(0, FINDING_SERIES_MAX)
      .map(({ check, severity, reason, subject: { kind, name, stack = '' } }) => ({
        labels: { check, code: reason.code, severity, kind, name, stack },
        values: { skep_finding: 1 },
      })),
  ];
}
