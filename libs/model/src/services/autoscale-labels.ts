import { ok, type Result } from '@skep/kernel/errors';

import { settingValue, valueProblem } from '../settings/labels.ts';
import { invalid as invalidValue, quoted, type Usage } from '../settings/value-types.ts';
import { routesOf } from './route-labels.ts';
import type { ServiceSpec } from './service.ts';

const PREFIX = 'skep.autoscale';

export const AUTOSCALE_METRICS = ['cpu', 'memory', 'requests'] as const;
export type AutoscaleMetric = (typeof AUTOSCALE_METRICS)[number];

export const AUTOSCALE_OPTIONS = ['min', 'max', ...AUTOSCALE_METRICS, 'up-window', 'down-window'] as const;
export type AutoscaleOption = (typeof AUTOSCALE_OPTIONS)[number];

export const autoscaleLabelOf = <O extends AutoscaleOption>(option: O) => `${PREFIX}.${option}` as const;

export const isAutoscaleLabel = (label: string): boolean =>
  label === PREFIX || label.startsWith(`${PREFIX}.`);

/** Whether a spec has any autoscaling label, valid or not. */
export const hasAutoscaleLabels = ({ labels = {} }: Pick<ServiceSpec, 'labels'>): boolean =>
  Object.keys(labels).some(isAutoscaleLabel);

export interface AutoscaleTarget {
  readonly metric: AutoscaleMetric;
  /** Per task: CPUs, bytes, or requests per second. */
  readonly value: number;
}

export interface AutoscalePolicy {
  readonly min: number;
  readonly max: number;
  readonly targets: readonly AutoscaleTarget[];
  readonly upWindowMs: number;
  readonly downWindowMs: number;
}

export interface AutoscaleProblem {
  readonly label: string;
  readonly reason: string;
}

export type ParsedAutoscale =
  | { readonly type: 'off' }
  | { readonly type: 'on'; readonly policy: AutoscalePolicy }
  | ({ readonly type: 'invalid' } & AutoscaleProblem);

const RESOURCES = {
  cpu: { name: 'CPU', field: 'nanoCpus', unit: 1e9 },
  memory: { name: 'memory', field: 'memoryBytes', unit: 1 },
} as const;

/** Returns the absolute target per task, if the service can reach it. */
function resolveTarget(metric: AutoscaleMetric, usage: Usage, spec: ServiceSpec): Result<number> {
  if (metric === 'requests') {
    return routesOf(spec).length > 0
      ? ok(Number(usage))
      : invalidValue(
          'the ingress proxy counts the requests, but the service has no domain; add one, or scale by CPU or memory',
        );
  }
  const { name, field, unit } = RESOURCES[metric];
  const { limits, reservations } = spec.task.resources ?? {};
  const [limit = 0, reserved = 0] = [limits, reservations].map((each) => (each?.[field] ?? 0) / unit);
  const isOfLimit = typeof usage !== 'number' && usage.isOfLimit;
  const base = isOfLimit ? limit : reserved || limit;
  const value = typeof usage === 'number' ? usage : (base * usage.percent) / 100;
  const text = quoted(String(spec.labels?.[autoscaleLabelOf(metric)]));
  if (value === 0) {
    const needed = isOfLimit ? 'limit' : 'reservation or limit';
    return invalidValue(`${text} needs a ${name} ${needed}; set one, or use an absolute target`);
  }
  // Usage must exceed the target by the tolerance, and it cannot exceed the limit.
  return limit > 0 && value > limit * 0.900_001
    ? invalidValue(
        `${text} is above 90% of the ${name} limit, so the service would never scale up; lower the target or raise the limit`,
      )
    : ok(value);
}

const invalid = (label: string, reason: string): ParsedAutoscale => ({ type: 'invalid', label, reason });

/** Parses the `skep.autoscale.*` labels of a service, and resolves percentages against its resources. */
export function parseAutoscale(spec: ServiceSpec): ParsedAutoscale {
  const { labels = {}, mode } = spec;
  const given = Object.keys(labels).filter(isAutoscaleLabel).sort();
  if (given[0] === undefined) {
    return { type: 'off' };
  }
  for (const label of given) {
    const problem = valueProblem(label, labels[label] ?? '');
    if (problem !== undefined) {
      return invalid(label, problem);
    }
  }
  return mode.type === 'replicated'
    ? toPolicy(spec)
    : invalid(given[0], `a ${mode.type} service cannot be autoscaled; use the replicated mode`);
}

function toPolicy(spec: ServiceSpec): ParsedAutoscale {
  const min = settingValue(spec.labels, 'skep.autoscale.min');
  const max = settingValue(spec.labels, 'skep.autoscale.max');
  if (max === undefined) {
    return invalid(
      autoscaleLabelOf('max'),
      'a maximum is required; set the highest replica count, such as 10',
    );
  }
  if (min > max) {
    const reason = `the minimum ${String(min)} is above the maximum ${String(max)}; lower it, or raise the maximum`;
    return invalid(autoscaleLabelOf('min'), reason);
  }
  const targets: AutoscaleTarget[] = [];
  for (const metric of AUTOSCALE_METRICS) {
    const usage = settingValue(spec.labels, autoscaleLabelOf(metric));
    const target = usage === undefined ? undefined : resolveTarget(metric, usage, spec);
    if (target?.ok === false) {
      return invalid(autoscaleLabelOf(metric), target.error.message);
    }
    targets.push(...(target === undefined ? [] : [{ metric, value: target.value }]));
  }
  const upWindowMs = settingValue(spec.labels, 'skep.autoscale.up-window');
  const downWindowMs = settingValue(spec.labels, 'skep.autoscale.down-window');
  return targets.length === 0
    ? invalid(autoscaleLabelOf('cpu'), 'a target is required; set at least one of cpu, memory and requests')
    : { type: 'on', policy: { min, max, targets, upWindowMs, downWindowMs } };
}
