import { closest } from '@skep/kernel/closest';
import { parseBytes, parseDurationMs } from '@skep/kernel/units';

import { routesOf } from './route-labels.ts';
import type { ServiceSpec } from './service.ts';

const PREFIX = 'skep.autoscale';
const REPLICAS_MAX = 1000;
const WINDOW_MS_MAX = 3_600_000;
const PERCENT_MAX = 1000;

export const AUTOSCALE_METRICS = ['cpu', 'memory', 'requests'] as const;
export type AutoscaleMetric = (typeof AUTOSCALE_METRICS)[number];

export const AUTOSCALE_OPTIONS = ['min', 'max', ...AUTOSCALE_METRICS, 'up-window', 'down-window'] as const;
export type AutoscaleOption = (typeof AUTOSCALE_OPTIONS)[number];

export const AUTOSCALE_DEFAULTS = { min: '1', 'up-window': '30s', 'down-window': '5m' } as const;

export const autoscaleLabelOf = (option: AutoscaleOption): string => `${PREFIX}.${option}`;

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

/** A parsed value, or the reason why the text is invalid. */
type Parsed = number | string;

const quoted = (text: string): string => `"${text.slice(0, 64)}"`;
const decimalOf = (text: string): number => (/^(\d+(\.\d+)?|\.\d+)$/.test(text) ? Number(text) : Number.NaN);

function parseReplicas(text: string): Parsed {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  return count >= 1 && count <= REPLICAS_MAX
    ? count
    : `${quoted(text)} is not a valid replica count; use an integer from 1 to ${String(REPLICAS_MAX)}`;
}

function parseWindow(text: string): Parsed {
  const parsed = parseDurationMs(text);
  return parsed.ok && parsed.value <= WINDOW_MS_MAX
    ? Math.round(parsed.value)
    : `${quoted(text)} is not a valid window; use a duration from 0s to 1h, such as 5m`;
}

function parseRequests(text: string, spec: ServiceSpec): Parsed {
  const rate = decimalOf(text);
  if (!(rate >= 0.01 && rate <= 1e6)) {
    return `${quoted(text)} is not a valid rate; use the requests per second of one task, from 0.01 to 1000000`;
  }
  return routesOf(spec).length > 0
    ? rate
    : 'the ingress proxy counts the requests, but the service has no domain; add one, or scale by CPU or memory';
}

const RESOURCES = {
  cpu: {
    name: 'CPU',
    example: 'a number of CPUs from 0.01 to 1024, such as 0.5',
    of: (resources?: { readonly nanoCpus?: number | undefined }) => (resources?.nanoCpus ?? 0) / 1e9,
    parse: (text: string) => (decimalOf(text) >= 0.01 && decimalOf(text) <= 1024 ? Number(text) : undefined),
  },
  memory: {
    name: 'memory',
    example: 'a size of at least 1m, such as 256m',
    of: (resources?: { readonly memoryBytes?: number | undefined }) => resources?.memoryBytes ?? 0,
    parse: (text: string) => {
      const parsed = parseBytes(text);
      return parsed.ok && parsed.value >= 2 ** 20 && Number.isSafeInteger(parsed.value)
        ? parsed.value
        : undefined;
    },
  },
} as const;

/** Parses an absolute target, `N%` of the reservation or else of the limit, or `N%limit`. */
function parseResource(metric: keyof typeof RESOURCES, text: string, { task }: ServiceSpec): Parsed {
  const { name, example, of, parse } = RESOURCES[metric];
  const [, digits, ofLimit] = /^(\d+)%(limit)?$/.exec(text) ?? [];
  const limit = of(task.resources?.limits);
  const base = ofLimit === undefined ? of(task.resources?.reservations) || limit : limit;
  const percent = Number(digits);
  const isPercent = percent >= 1 && percent <= PERCENT_MAX;
  if (isPercent && base === 0) {
    const needed = ofLimit === undefined ? 'reservation or limit' : 'limit';
    return `${quoted(text)} needs a ${name} ${needed}; set one, or use ${example}`;
  }
  const value = isPercent ? (base * percent) / 100 : parse(text);
  if (value === undefined) {
    return `${quoted(text)} is not a valid target; use a percentage such as 70%, or ${example}`;
  }
  // Usage must exceed the target by the tolerance, and it cannot exceed the limit.
  return limit > 0 && value > limit * 0.900_001
    ? `${quoted(text)} is above 90% of the ${name} limit, so the service would never scale up; lower the target or raise the limit`
    : value;
}

const PARSERS: Readonly<Record<AutoscaleOption, (text: string, spec: ServiceSpec) => Parsed>> = {
  min: parseReplicas,
  max: parseReplicas,
  cpu: (text, spec) => parseResource('cpu', text, spec),
  memory: (text, spec) => parseResource('memory', text, spec),
  requests: parseRequests,
  'up-window': parseWindow,
  'down-window': parseWindow,
};

const invalid = (label: string, reason: string): ParsedAutoscale => ({ type: 'invalid', label, reason });

/** Parses the `skep.autoscale.*` labels of a service, and resolves percentages against its resources. */
export function parseAutoscale(spec: ServiceSpec): ParsedAutoscale {
  const labels = spec.labels ?? {};
  const given = Object.keys(labels).filter(isAutoscaleLabel).sort();
  if (given[0] === undefined) {
    return { type: 'off' };
  }
  const known = AUTOSCALE_OPTIONS.map(autoscaleLabelOf);
  const unknown = given.find((label) => !known.includes(label));
  if (unknown !== undefined) {
    const [similar] = closest(unknown, known);
    return invalid(unknown, `unknown label; use ${similar ?? `one of ${known.join(', ')}`}`);
  }
  if (spec.mode.type !== 'replicated') {
    return invalid(given[0], `a ${spec.mode.type} service cannot be autoscaled; use the replicated mode`);
  }
  const defaults: Partial<Record<AutoscaleOption, string>> = AUTOSCALE_DEFAULTS;
  const values: Partial<Record<AutoscaleOption, number>> = {};
  for (const option of AUTOSCALE_OPTIONS) {
    const text = labels[autoscaleLabelOf(option)] ?? defaults[option];
    const parsed = text === undefined ? undefined : PARSERS[option](text.trim(), spec);
    if (typeof parsed === 'string') {
      return invalid(autoscaleLabelOf(option), parsed);
    }
    Object.assign(values, { [option]: parsed });
  }
  return toPolicy(values);
}

function toPolicy(values: Partial<Record<AutoscaleOption, number>>): ParsedAutoscale {
  const { min = 1, max, 'up-window': upWindowMs = 0, 'down-window': downWindowMs = 0 } = values;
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
  const targets = AUTOSCALE_METRICS.flatMap((metric) => {
    const value = values[metric];
    return value === undefined ? [] : [{ metric, value }];
  });
  return targets.length === 0
    ? invalid(autoscaleLabelOf('cpu'), 'a target is required; set at least one of cpu, memory and requests')
    : { type: 'on', policy: { min, max, targets, upWindowMs, downWindowMs } };
}
