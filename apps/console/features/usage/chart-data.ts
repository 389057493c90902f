import type { UsageHistoryView, UsageMark } from '@skep/contract';

import { routes } from '../../navigation/routes.ts';
import { maxValue, type ChartData, type ChartLine, type ChartMark } from '../../ui/charts/chart-model.ts';

/** The polling interval matches the resolution of each time range. */
export const POLL_INTERVALS_MS = {
  '1h': 30_000,
  '6h': 300_000,
  '24h': 300_000,
  '7d': 1_800_000,
  '30d': 1_800_000,
};
export type Range = keyof typeof POLL_INTERVALS_MS;
/** At most the width of the narrowest chart in pixels. */
export const POINTS = 240;

const USAGE_CHARTS = [
  { name: 'cpu', unit: 'cpus', figures: ['cpusUsed', 'cpusThrottled'] },
  { name: 'memory', unit: 'bytes', figures: ['memoryUsedBytes'] },
  { name: 'network', unit: 'bytesPerSecond', figures: ['receivedBytesPerSecond', 'sentBytesPerSecond'] },
  { name: 'diskTraffic', unit: 'bytesPerSecond', figures: ['readBytesPerSecond', 'writtenBytesPerSecond'] },
  { name: 'disk', unit: 'bytes', figures: ['diskUsedBytes'] },
  {
    name: 'routeRequests',
    unit: 'perSecond',
    figures: ['requestsPerSecond', 'clientErrorsPerSecond', 'serverErrorsPerSecond'],
  },
  { name: 'routeLatency', unit: 'milliseconds', figures: ['latencyP50Ms', 'latencyP95Ms', 'latencyP99Ms'] },
] as const;

export const TRAFFIC_CHARTS = [
  { name: 'requests', unit: 'perSecond', figures: ['requestsPerSecond'] },
  { name: 'errors', unit: 'ratio', figures: ['serverErrorRatio'] },
  { name: 'latency', unit: 'milliseconds', figures: ['latencyP95Ms'] },
] as const;

type ChartSpec = (typeof USAGE_CHARTS | typeof TRAFFIC_CHARTS)[number];
type Figure = ChartSpec['figures'][number];

interface History
  extends
    Pick<UsageHistoryView, 'fromMs' | 'stepMs' | 'createdAtMs' | 'knownSinceMs'>,
    Partial<Pick<UsageHistoryView, 'target' | 'reserved' | 'limit'>> {
  readonly series: Partial<Record<Figure, Pick<ChartLine, 'avg' | 'max'>>>;
}

/** Shown only if it is ever above zero, because most services are never throttled. */
const HIDDEN_IF_ZERO: Figure = 'cpusThrottled';

/** Returns the number of leading steps in which the target did not exist. Two steps remain, so the axis has a length. */
function stepsBeforeCreation({
  series,
  fromMs,
  stepMs,
  createdAtMs = fromMs,
  knownSinceMs = createdAtMs,
}: History): number {
  const count = Object.values(series)[0]?.avg.length ?? 0;
  return Math.max(
    0,
    Math.min(count - 2, Math.floor((Math.min(createdAtMs, knownSinceMs) - fromMs) / stepMs)),
  );
}

/** Returns the charts for which the history has data. They start when the target was created, at the earliest. */
export function chartsOf(
  history: History,
  labelOf: (key: Figure | 'reserved' | 'limit' | 'capacity') => string,
  specs: readonly ChartSpec[] = USAGE_CHARTS,
): readonly { readonly name: ChartSpec['name']; readonly data: ChartData }[] {
  const { target, series, reserved, limit, stepMs } = history;
  const skipped = stepsBeforeCreation(history);
  const fromMs = history.fromMs + skipped * stepMs;
  const limitKey = target?.kind === 'node' || target?.kind === 'cluster' ? 'capacity' : 'limit';
  return specs.flatMap(({ name, unit, figures }) => {
    const lines = figures.flatMap((key) => {
      const { avg = [], max = [] } = series[key] ?? {};
      const isShown = key === HIDDEN_IF_ZERO ? maxValue([max]) > 0 : avg.length > 0;
      return isShown ? { key, label: labelOf(key), avg: avg.slice(skipped), max: max.slice(skipped) } : [];
    });
    const amount = name === 'cpu' ? 'cpus' : 'memoryBytes';
    const bounds =
      name !== 'cpu' && name !== 'memory'
        ? []
        : [
            { label: labelOf('reserved'), value: reserved?.[amount] },
            { label: labelOf(limitKey), value: limit?.[amount] },
          ].flatMap(({ label, value }) => (value === undefined ? [] : [{ label, value }]));
    return lines.length === 0 ? [] : [{ name, data: { fromMs, stepMs, unit, lines, bounds } }];
  });
}

/** All other events belong to updates. */
const GLYPHS: Readonly<Record<string, string>> = { 'task.oom': '✕', 'task.failed': '✕', 'node.down': '▼' };

/** Whether an event gets a mark. The start of a deployment has one, so its normal progress needs none. */
export function isMarked({ action, severity }: UsageMark): boolean {
  return !action.startsWith('rollout.') || severity !== 'info';
}

/** Converts an event to a chart mark with the console's usual glyph. `text` is the localized description. */
export function markOf(mark: UsageMark, text: string): ChartMark {
  const { atMs, action, severity, attributes } = mark;
  const tone = severity === 'error' ? 'bad' : severity === 'warning' ? 'warn' : 'go';
  const isRollback = action === 'rollout.rolled-back' || attributes?.['rollback'] === 'true';
  const glyph = GLYPHS[action] ?? (isRollback ? '↺' : '▲');
  return { atMs, isDeployment: mark.deployment !== undefined, glyph, tone, text, href: hrefOf(mark) };
}

/** Returns the link to a deployment, a service's events, a task or a node. */
function hrefOf({ target: { kind, id, name } = { kind: '' }, deployment }: UsageMark): string | undefined {
  const tab = deployment ? { tab: 'deployments', deployment: deployment.id } : { tab: 'events' };
  switch (kind) {
    case 'service':
      return name === undefined ? undefined : routes.service({ name, ...tab });
    case 'task':
      return id === undefined ? undefined : routes.task({ id });
    case 'node':
      return id === undefined ? undefined : routes.node({ name: name ?? id, id });
    default:
      return undefined;
  }
}
