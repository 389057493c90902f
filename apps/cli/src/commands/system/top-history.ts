import type { Client, QueryOf, ResourceProposal, UsageHistoryFigure, UsageHistoryView } from '@skep/contract';
import { SwarmError, formatBytes, parseDurationMs } from '@skep/kernel';

import { ignoreNotFound } from '../../connection/errors.ts';
import { note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { cellOf, sortByColumn, type Column } from './top-columns.ts';
import { listRoutes, trafficColumns } from './top-routes.ts';

const MINUTE_MS = 60_000;
/** The retention of usage history. */
const MINUTES_MAX = 31 * 24 * 60;
/** Maximum width of a sparkline. */
const POINTS = 30;
/** Each row costs one request. */
const ROWS_MAX = 100;
const REQUEST_BATCH_SIZE = 8;

type Target = Pick<QueryOf<'getUsageHistory'>, 'node' | 'service' | 'task' | 'route'>;

interface HistoryRequest {
  readonly names: readonly string[];
  readonly sort: string | undefined;
  readonly since: string;
}

/**
 * Runs `swarm top --since`: prints the usage history of each node, service, task or route. @throws SwarmError
 * `invalid_argument`
 */
export async function showHistory(
  client: Client,
  kind: string,
  { names, sort, since }: HistoryRequest,
  options: ListOptions,
): Promise<void> {
  const range = parseRange(since);
  const targets = await targetsOf(client, kind, names);
  if (targets.length > ROWS_MAX) {
    note(
      `showing the first ${String(ROWS_MAX)} of ${String(targets.length)} ${kind}; specify names to see others`,
    );
  }
  const found = await fetchHistories(client, targets.slice(0, ROWS_MAX), range);
  const columns = columnsOf(kind);
  const items = sortByColumn(found, columns, sort ?? (kind === 'routes' ? 'requests' : 'cpu-average'));
  const header = columns.map(({ title }) => title);
  const row = (item: UsageHistoryView): string[] => columns.map((column) => cellOf(column, item));
  const { format = 'table', quiet } = options;
  printList({ items, header, row, id: ({ target }) => target.name }, options);
  if (format === 'table' && quiet !== true) {
    items.flatMap(formatRecommendation).forEach(print);
  }
}

/** Converts a duration to the API's range, in minutes. */
export function parseRange(since: string): string {
  const parsed = parseDurationMs(since);
  const minutes = parsed.ok ? Math.round(parsed.value / MINUTE_MS) : 0;
  if (minutes < 1 || minutes > MINUTES_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `invalid --since "${since}"; use a duration from 1m to 31d, such as 24h`,
    );
  }
  return `${String(minutes)}m`;
}

async function targetsOf(client: Client, kind: string, names: readonly string[]): Promise<Target[]> {
  const query = names.length === 0 ? {} : { name: [...names] };
  switch (kind) {
    case 'nodes':
      return (await client.call('listNodeUsage', { query })).items.map(({ id }) => ({ node: id }));
    case 'services':
      return (await client.call('listServiceUsage', { query })).items.map(({ id }) => ({ service: id }));
    case 'tasks':
      return (await client.call('listTaskUsage', { query })).items.map(({ id }) => ({ task: id }));
    case 'routes':
      return (await listRoutes(client, names)).map(({ id }) => ({ route: id }));
    default:
      throw new SwarmError('invalid_argument', `swarm top "${kind}": use nodes, services, tasks or routes`);
  }
}

/** Skips the objects that were removed in the meantime. */
async function fetchHistories(
  client: Client,
  targets: readonly Target[],
  range: string,
): Promise<UsageHistoryView[]> {
  const found: UsageHistoryView[] = [];
  for (let first = 0; first < targets.length; first += REQUEST_BATCH_SIZE) {
    const responses = targets
      .slice(first, first + REQUEST_BATCH_SIZE)
      .map((target) =>
        client.call('getUsageHistory', { query: { ...target, range, points: POINTS } }).catch(ignoreNotFound),
      );
    found.push(...(await Promise.all(responses)).filter((response) => response !== undefined));
  }
  return found;
}

const TITLES = { nodes: 'NODE', services: 'SERVICE', tasks: 'TASK' } as const;

function columnsOf(kind: string): readonly Column<UsageHistoryView>[] {
  if (kind === 'routes') {
    return [
      { title: 'DOMAIN', value: ({ target }) => target.name },
      ...trafficColumns(averageOf, ({ percentiles }) => percentiles),
      {
        title: 'P95 HISTORY',
        value: ({ percentiles }) => percentiles?.latencyP95Ms,
        cell: ({ series }) => sparkline(series.latencyP95Ms?.avg ?? []),
      },
    ];
  }
  return [
    { title: TITLES[kind as keyof typeof TITLES], value: ({ target }) => target.name },
    ...metricColumns('CPU', 'cpusUsed', (value, item) => `${(cpuShare(value, item) * 100).toFixed(1)} %`),
    ...metricColumns('MEMORY', 'memoryUsedBytes', (value) => formatBytes(Math.round(value))),
  ];
}

/** As in `swarm top`, 100 % is all CPUs of a node, but one CPU for a service or task. */
function cpuShare(cpus: number, { target, limit }: UsageHistoryView): number {
  return target.kind === 'node' ? cpus / (limit.cpus ?? 1) : cpus;
}

function averageOf({ series }: UsageHistoryView, name: UsageHistoryFigure): number | undefined {
  const values = series[name]?.avg.filter((value) => value !== null) ?? [];
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length;
}

function metricColumns(
  title: string,
  name: 'cpusUsed' | 'memoryUsedBytes',
  format: (value: number, item: UsageHistoryView) => string,
): Column<UsageHistoryView>[] {
  const average = (item: UsageHistoryView): number | undefined => averageOf(item, name);
  const peak = ({ series }: UsageHistoryView): number | undefined => {
    const values = series[name]?.max.filter((value) => value !== null) ?? [];
    return values.length === 0 ? undefined : Math.max(...values);
  };
  return [
    { title, value: average, cell: ({ series }) => sparkline(series[name]?.avg ?? []) },
    { title: `${title} AVERAGE`, value: average, cell: (item) => format(average(item) ?? 0, item) },
    { title: `${title} PEAK`, value: peak, cell: (item) => format(peak(item) ?? 0, item) },
  ];
}

const BARS = '▁▂▃▄▅▆▇█';

/** Renders one bar per value, scaled from zero to the maximum. A missing value is a dot. */
export function sparkline(values: readonly (number | null)[]): string {
  const max = Math.max(...values.map((value) => value ?? 0));
  return values
    .map((value) =>
      value === null
        ? '·'
        : BARS.charAt(max === 0 ? 0 : Math.min(BARS.length - 1, Math.floor((value / max) * BARS.length))),
    )
    .join('');
}

/** Formats a service's resource recommendation, its basis, and the command that applies it. */
export function formatRecommendation({ target, recommendation }: UsageHistoryView): string[] {
  if (recommendation === undefined) {
    return [];
  }
  const { cpus, memoryBytes } = recommendation;
  const lines = [
    ...describeResource('CPUs', cpus, String, 'cpu'),
    ...describeResource('memory', memoryBytes, formatBytes, 'memory'),
  ];
  const flags = [...flagsOf('cpu', cpus), ...flagsOf('memory', memoryBytes)];
  return [
    '',
    `Recommendation for ${target.name}, based on its busiest task in the last 24 hours:`,
    ...lines.map((line) => `  ${line}`),
    `  swarm service update ${flags.join(' ')} ${target.name}`,
  ];
}

function describeResource(
  name: string,
  recommendation: ResourceProposal | undefined,
  format: (value: number) => string,
  kind: 'cpu' | 'memory',
): string[] {
  if (recommendation === undefined) {
    return [];
  }
  const { p95, peak, reservation, limit } = recommendation;
  const shown = (value: number): string =>
    format(kind === 'cpu' ? Number(value.toFixed(2)) : Math.round(value));
  const used = `95th percentile ${shown(p95)}, peak ${shown(peak)}`;
  const changes = [
    ...(reservation === undefined
      ? []
      : [`reserve ${shown(reservation.recommended)} instead of ${shown(reservation.current ?? 0)}`]),
    ...(limit === undefined
      ? []
      : [`limit to ${shown(limit.recommended)} instead of ${shown(limit.current ?? 0)}`]),
  ];
  return [`${name}: ${changes.join(', ')}; ${used}`];
}

function flagsOf(kind: 'cpu' | 'memory', recommendation: ResourceProposal | undefined): string[] {
  const valueOf = (value: number): string =>
    kind === 'cpu' ? String(value) : `${String(Math.ceil(value / 2 ** 20))}m`;
  return [
    ...(recommendation?.reservation === undefined
      ? []
      : [`--reserve-${kind} ${valueOf(recommendation.reservation.recommended)}`]),
    ...(recommendation?.limit === undefined
      ? []
      : [`--limit-${kind} ${valueOf(recommendation.limit.recommended)}`]),
  ];
}
