import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import { parseMessage } from '@skep/contract';
import { type ControlPlane } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';

import { CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { findingMetrics } from './finding-metrics.ts';
import { usageMetrics, UsageMetrics } from './usage-metrics.ts';

/** The route on which followers fetch the usage metrics, which only the leader has. */
export const USAGE_METRICS_PATH = '/internal/v1/usage-metrics';
/** Well below Prometheus's scrape timeout of 10 s, so that a slow leader does not fail the scrape. */
const RESPONSE_TIMEOUT_MS = 3_000;

/** Provides the leader's metrics of resource usage and findings on any manager. */
@Injectable()
export class UsageMetricsService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(FindingsService) private readonly findings: FindingsService,
  ) {}

  /** Returns the metrics that this manager holds. */
  local(): UsageMetrics[] {
    const usage = this.controlPlane.view((tx) => usageMetrics(tx, this.controlPlane.usage()));
    return [...usage, ...findingMetrics(this.findings.report())];
  }

  /** Returns the leader's metrics, or none if it times out or its version lacks them. */
  async metrics(): Promise<readonly UsageMetrics[]> {
    const { isLeader, leader } = this.controlPlane.status();
    if (isLeader || leader === undefined) {
      return isLeader ? this.local() : findingMetrics(this.findings.report());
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
