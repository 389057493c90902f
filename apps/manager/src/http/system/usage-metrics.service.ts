import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import { type ControlPlane } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';

import { CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { usageMetrics, type UsageMetrics } from './usage-metrics.ts';

/** Where managers ask the leader for the metrics that it alone has. */
export const USAGE_METRICS_PATH = '/internal/v1/usage-metrics';
/** Prometheus gives up after ten seconds; the other metrics shall not be lost with these. */
const ANSWER_MS = 3_000;

/** What nodes and tasks use, as metrics, on any manager. */
@Injectable()
export class UsageMetricsService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** What this manager knows itself. */
  own(): UsageMetrics[] {
    return this.controlPlane.view((tx) => usageMetrics(tx, this.controlPlane.usage()));
  }

  /** The leader's. Nothing when it does not answer in time, or is of a version that does not know them. */
  async metrics(): Promise<readonly UsageMetrics[]> {
    const { isLeader, leader } = this.controlPlane.status();
    if (isLeader || leader === undefined) {
      return isLeader ? this.own() : [];
    }
    try {
      const asked = this.controlPlane.forward({ method: 'GET', path: USAGE_METRICS_PATH, headers: {} });
      const answer = await withTimeout(asked, ANSWER_MS, 'the request to the leader timed out');
      return answer.status === 200
        ? (JSON.parse(Buffer.from(answer.body).toString('utf8')) as UsageMetrics[])
        : [];
    } catch (error: unknown) {
      this.logger.debug({ err: errorMessage(error) }, 'failed to get resource usage from the leader');
      return [];
    }
  }
}
