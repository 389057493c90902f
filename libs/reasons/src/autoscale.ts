import type { AutoscaleDecision, AutoscaleStatus } from '@skep/model';

import type { Reason } from './explain.ts';

/** The states that need an operator. */
const PROBLEMS: ReadonlySet<string> = new Set([
  'atMaximum',
  'atQuota',
  'pending',
  'metricsMissing',
  'updatePaused',
  'invalid',
]);

const UNITS: Readonly<Record<string, readonly [unit: string, size: number]>> = {
  cpu: ['CPU', 1],
  memory: ['MiB', 2 ** 20],
  requests: ['req/s', 1],
};

export const isAutoscaleProblem = ({ state }: AutoscaleStatus): boolean => PROBLEMS.has(state);

/** Returns the explanation of an autoscaler's state, which need not be a problem. */
export function autoscaleReason(status: AutoscaleStatus): Reason {
  const { name, state, min, max, recommended, waitMs, silentNodes, error } = status;
  return {
    code: `autoscale.${state}`,
    params: {
      service: name,
      min: min?.toString(),
      max: max?.toString(),
      recommended: recommended?.toString(),
      seconds: waitMs === undefined ? undefined : String(Math.ceil(waitMs / 1000)),
      nodes: silentNodes?.join(', '),
      error,
    },
  };
}

export const autoscaleUnitOf = (metric: string): string => UNITS[metric]?.[0] ?? '';

/** Formats a value of a metric in its unit, without the unit. */
export function formatAutoscaleValue(metric: string, value: number): string {
  const scaled = value / (UNITS[metric]?.[1] ?? 1);
  return String(Number(scaled.toFixed(scaled >= 100 ? 0 : scaled >= 1 ? 2 : 3)));
}

/** Returns the event of a decision, without its target. */
export function autoscaleEventOf({
  from,
  to,
  metric,
  observed = 0,
  target = 0,
}: Omit<AutoscaleDecision, 'atMs'>): {
  readonly action: string;
  readonly severity: 'info';
  readonly attributes: Record<string, string>;
} {
  const numbers =
    metric === undefined
      ? {}
      : {
          metric,
          observed: formatAutoscaleValue(metric, observed),
          target: formatAutoscaleValue(metric, target),
          unit: autoscaleUnitOf(metric),
        };
  return {
    action: 'service.autoscaled',
    severity: 'info',
    attributes: { ...numbers, from: String(from), to: String(to) },
  };
}
