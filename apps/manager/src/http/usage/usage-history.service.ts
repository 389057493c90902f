import { Inject, Injectable } from '@nestjs/common';
import {
  USAGE_HISTORY_MAX_MS,
  type RequestOf,
  type TrafficHistoryView,
  type UsageHistoryView,
} from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import {
  USAGE_METRICS,
  UsageReplica,
  isLatencyBucket,
  type UsageMetric,
  type UsageSteps,
} from '@skep/controlplane/usage-history';
import { SwarmError, defined, errorMessage, type Clock } from '@skep/kernel';
import { routeIdOf } from '@skep/model';
import { servedRoutesOf } from '@skep/orchestrator';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import type { Logger } from 'pino';

import { CLOCK, CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { UsageHours } from '../../history/usage-hours.ts';
import { latencyHistory } from './latency-history.ts';
import { recommendationFacts } from './recommendation-facts.ts';
import { recommendResources } from './recommendation.ts';
import { currentTraffic, sumRoutes, trafficSeries } from './traffic-history.ts';
import { UsageAnnotations, type Span } from './usage-annotations.ts';
import { targetOf, type UsageTarget } from './usage-target.ts';

const RANGE_MS = 3_600_000;
/** Enough to show an hour and a day at their stored resolution. */
const POINTS = 150;
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** Samples reach every manager within this time. */
const CURRENT_MS = 3 * MINUTE_MS;
/** Step lengths that suit a time axis. */
const STEPS_MS = [0.5, 1, 2, 5, 10, 20, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * MINUTE_MS);

type Query = RequestOf<'getUsageHistory'>['query'];

/** Serves usage history queries on any manager. */
@Injectable()
export class UsageHistoryService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(UsageReplica) private readonly replica: UsageReplica,
    @Inject(UsageHours) private readonly hours: UsageHours,
    @Inject(UsageAnnotations) private readonly marks: UsageAnnotations,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async get(query: Query): Promise<UsageHistoryView> {
    const span = spanOf(query, this.clock.nowMs());
    const target = this.controlPlane.view((tx) => targetOf(tx, query, this.controlPlane.nodeId));
    const { kind, id, name } = target;
    const found = await this.#read(target, span);
    const steps = found && downsample(found, span, query.points ?? POINTS);
    return defined({
      target: { kind, id, name },
      createdAtMs: target.createdAtMs,
      ...lines(target, steps ?? { first: span.fromMs, stepMs: 1 }),
      reserved: target.reserved,
      limit: target.limit,
      annotations: await this.marks.of(target, span),
      recommendation: kind === 'service' ? this.#recommend(id) : undefined,
    });
  }

  /** Sums the histories of the HTTP routes of some services. */
  async traffic(query: RequestOf<'getTrafficHistory'>['query']): Promise<TrafficHistoryView> {
    const nowMs = this.clock.nowMs();
    const span = spanOf({ range: query.range }, nowMs);
    const { services, tasks } = this.controlPlane.view((tx) => {
      const found = [...new Set(query.service.map((ref) => resolveService(tx, ref)))];
      return { services: found, tasks: found.flatMap(({ id }) => tx.tasksByService(id)) };
    });
    const keys = services.flatMap((service) =>
      servedRoutesOf(service)
        .filter(({ protocol }) => protocol !== 'passthrough')
        .map(({ name }) => routeIdOf(service.id, name)),
    );
    const sumOf = async (period: Span): Promise<UsageSteps | undefined> => {
      const routes: UsageSteps[] = [];
      // One query at a time, so that a large stack does not take all database connections.
      for (const key of keys) {
        const steps = await this.#read({ kind: 'route', key }, period);
        routes.push(...(steps === undefined ? [] : [steps]));
      }
      // After a database error, a route has the shorter steps of the last day.
      const stepMs = Math.max(...routes.map((steps) => steps.stepMs));
      return sumRoutes(routes.map((steps) => steps.merged(stepMs / steps.stepMs)));
    };
    const sum = await sumOf(span);
    const steps = sum && downsample(sum, span, query.points ?? POINTS);
    return {
      routeCount: keys.length,
      fromMs: steps === undefined ? span.fromMs : steps.first * steps.stepMs,
      stepMs: steps?.stepMs ?? MINUTE_MS,
      createdAtMs: Math.min(...services.map(({ createdAtMs }) => createdAtMs)),
      series: trafficSeries(steps),
      current: currentTraffic(await sumOf({ fromMs: nowMs - CURRENT_MS, untilMs: nowMs })),
      annotations: await this.marks.ofServices(services, tasks, span),
    };
  }

  /** Always uses the last day, regardless of the requested range. */
  #recommend(serviceId: string): UsageHistoryView['recommendation'] {
    const untilMs = this.clock.nowMs();
    const fromMs = untilMs - DAY_MS;
    const steps = this.replica.history.read('service', serviceId, { fromMs, untilMs, nowMs: untilMs });
    const facts = this.controlPlane.view((tx) => recommendationFacts(tx, serviceId, fromMs));
    if (steps === undefined || facts === undefined) {
      return undefined;
    }
    const line = (name: UsageMetric): { avg: (number | null)[]; max: (number | null)[] } => {
      const metric = USAGE_METRICS.service.findIndex((each) => each === name);
      return { avg: steps.column(metric, 0), max: steps.column(metric, 1) };
    };
    const day = {
      fromMs,
      untilMs,
      cpus: line('cpusUsedByLargest'),
      memoryBytes: line('memoryUsedBytesByLargest'),
    };
    return recommendResources(day, facts);
  }

  /** Reads the last day from memory, and longer ranges by the hour from the database. */
  async #read({ kind, key }: Pick<UsageTarget, 'kind' | 'key'>, span: Span): Promise<UsageSteps | undefined> {
    const nowMs = this.clock.nowMs();
    const recent = this.replica.history.read(kind, key, { ...span, nowMs });
    if (kind === 'task' || span.fromMs >= nowMs - DAY_MS - RANGE_MS) {
      return recent;
    }
    const hours = await this.hours.read(kind, key, span).catch((error: unknown) => {
      this.logger.warn(
        { err: errorMessage(error) },
        'failed to read usage history from the database; showing only the last day',
      );
      return undefined;
    });
    if (hours === undefined) {
      return recent;
    }
    if (recent !== undefined) {
      hours.fillGaps(recent.merged(hours.stepMs / recent.stepMs));
    }
    return hours;
  }
}

/** @throws SwarmError `invalid_argument` */
function spanOf(
  { range = RANGE_MS, sinceMs, untilMs = Number.POSITIVE_INFINITY }: Query,
  nowMs: number,
): Span {
  const until = Math.min(untilMs, nowMs);
  const fromMs = sinceMs ?? until - range;
  const invalid = (path: string, message: string): SwarmError =>
    new SwarmError('invalid_argument', `${path}: ${message}`, {
      fields: [{ path, code: 'custom', message }],
    });
  if (fromMs >= until) {
    throw invalid('query.sinceMs', 'must be before untilMs, and in the past');
  }
  if (fromMs < nowMs - USAGE_HISTORY_MAX_MS - RANGE_MS) {
    throw invalid('query.sinceMs', 'must be within the retention period of 31 days');
  }
  return { fromMs, untilMs: until };
}

/** Downsamples to at most `points` steps. A partial first step may be dropped. */
function downsample(steps: UsageSteps, { fromMs, untilMs }: Span, points: number): UsageSteps {
  const minStepMs = (untilMs - fromMs) / points;
  const stepMs =
    STEPS_MS.find((length) => length >= minStepMs && length % steps.stepMs === 0) ??
    Math.ceil(minStepMs / DAY_MS) * DAY_MS;
  return steps.merged(stepMs / steps.stepMs).newest(points);
}

function lines(
  { kind }: UsageTarget,
  steps: UsageSteps | Pick<UsageSteps, 'first' | 'stepMs'>,
): Pick<UsageHistoryView, 'fromMs' | 'stepMs' | 'knownSinceMs' | 'series' | 'percentiles'> {
  const { first, stepMs } = steps;
  const latency = kind === 'route' && 'column' in steps ? latencyHistory(steps) : undefined;
  const series: UsageHistoryView['series'] = { ...latency?.series };
  let firstKnown = Number.POSITIVE_INFINITY;
  if ('column' in steps) {
    USAGE_METRICS[kind].forEach((name, metric) => {
      const avg = steps.column(metric, 0);
      const begin = avg.findIndex((value) => value !== null);
      if (begin >= 0 && !isLatencyBucket(name)) {
        firstKnown = Math.min(firstKnown, begin);
        series[name] = { avg, max: steps.column(metric, 1) };
      }
    });
  }
  return defined({
    fromMs: first * stepMs,
    stepMs,
    knownSinceMs: Number.isFinite(firstKnown) ? (first + firstKnown) * stepMs : undefined,
    series,
    percentiles: latency?.percentiles,
  });
}
