import type { NodeUsage, QueryOf, ServiceUsage, TaskUsage } from '@skep/contract';
import { SwarmError, formatBytes } from '@skep/kernel';

type Value = string | number | undefined;
type ContainerMetric = NonNullable<NonNullable<QueryOf<'listTaskUsage'>>['sort']>;

/** A table column. An unknown value is shown as a dash and sorts last. */
export interface Column<T> {
  readonly title: string;
  readonly value: (item: T) => Value;
  readonly cell?: (item: T) => string | undefined;
  /** The metric by which the managers sort tasks, since the list can be very long. */
  readonly metric?: ContainerMetric;
}

const UNKNOWN = '-';

/** Returns the `--sort` name of a column: `memory-reserved` for MEMORY RESERVED. */
function columnName(title: string): string {
  return title.toLowerCase().replaceAll(' ', '-');
}

export function cellOf<T>({ value, cell }: Column<T>, item: T): string {
  const plain = value(item);
  return plain === undefined ? UNKNOWN : (cell?.(item) ?? String(plain));
}

/** Finds a column by its `--sort` name. @throws SwarmError `invalid_argument` that lists the columns. */
export function findColumn<T>(columns: readonly Column<T>[], name: string): Column<T> {
  const column = columns.find(({ title }) => columnName(title) === name.toLowerCase());
  if (column === undefined) {
    const names = columns.map(({ title }) => columnName(title)).join(', ');
    throw new SwarmError('invalid_argument', `--sort "${name}": use one of ${names}`);
  }
  return column;
}

/** Sorts numbers in descending order and text in ascending order. */
export function sortByColumn<T>(items: readonly T[], columns: readonly Column<T>[], name: string): T[] {
  const { value } = findColumn(columns, name);
  return [...items].sort((a, b) => compare(value(a), value(b)));
}

function compare(a: Value, b: Value): number {
  if (a === undefined || b === undefined) {
    return Number(a === undefined) - Number(b === undefined);
  }
  return typeof a === 'number' && typeof b === 'number'
    ? b - a
    : String(a).localeCompare(String(b), 'en', { numeric: true });
}

function rate<T>(title: string, value: (item: T) => number | undefined): Column<T> {
  return { title, value, cell: (item) => `${formatBytes(Math.round(value(item) ?? 0))}/s` };
}

/** Formats `1.5 GiB / 4 GiB`, or only the usage if there is no capacity. */
function formatUsage(used = 0, size: number | undefined): string {
  return size === undefined ? formatBytes(used) : `${formatBytes(used)} / ${formatBytes(size)}`;
}

function percent(part: number): string {
  return `${(part * 100).toFixed(1)} %`;
}

function reservedPercent({ memoryReservedBytes, memoryTotalBytes }: NodeUsage): number {
  return memoryTotalBytes === 0 ? 0 : Math.round((memoryReservedBytes / memoryTotalBytes) * 100);
}

function cpuFraction({ usage }: NodeUsage): number | undefined {
  return usage?.cpusUsed === undefined || usage.cpus === undefined ? undefined : usage.cpusUsed / usage.cpus;
}

export const NODE_COLUMNS: readonly Column<NodeUsage>[] = [
  { title: 'NODE', value: ({ name }) => name },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'TASKS', value: ({ tasks }) => tasks },
  { title: 'CPU', value: cpuFraction, cell: (node) => percent(cpuFraction(node) ?? 0) },
  { title: 'LOAD', value: ({ usage }) => usage?.load1, cell: ({ usage }) => usage?.load1?.toFixed(2) },
  {
    title: 'MEMORY',
    value: ({ usage }) => usage?.memoryUsedBytes,
    cell: ({ usage }) => formatUsage(usage?.memoryUsedBytes, usage?.memoryBytes),
  },
  {
    title: 'DISK',
    value: ({ usage }) => usage?.diskUsedBytes,
    cell: ({ usage }) => formatUsage(usage?.diskUsedBytes, usage?.diskBytes),
  },
  rate('RECEIVED', ({ usage }) => usage?.receivedBytesPerSecond),
  rate('SENT', ({ usage }) => usage?.sentBytesPerSecond),
  {
    title: 'MEMORY RESERVED',
    value: reservedPercent,
    cell: (node) => `${String(reservedPercent(node))} %`,
  },
];

/** The part that service and task rows share. */
interface WithUsage {
  readonly usage?: ServiceUsage['usage'];
}

/** As in `docker stats`, 100 % is one CPU. */
const CPU: Column<WithUsage> = {
  title: 'CPU',
  metric: 'cpusUsed',
  value: ({ usage }) => usage?.cpusUsed,
  cell: ({ usage }) => percent(usage?.cpusUsed ?? 0),
};

const COUNTER_COLUMNS: readonly Column<WithUsage>[] = [
  rateColumn('RECEIVED', 'receivedBytesPerSecond'),
  rateColumn('SENT', 'sentBytesPerSecond'),
  rateColumn('READ', 'readBytesPerSecond'),
  rateColumn('WRITTEN', 'writtenBytesPerSecond'),
  { title: 'PIDS', metric: 'pids', value: ({ usage }) => usage?.pids },
];

function rateColumn(title: string, metric: ContainerMetric): Column<WithUsage> {
  return { ...rate(title, ({ usage }: WithUsage) => usage?.[metric]), metric };
}

export const SERVICE_COLUMNS: readonly Column<ServiceUsage>[] = [
  { title: 'SERVICE', value: ({ name }) => name },
  { title: 'TASKS', value: ({ tasks }) => tasks },
  CPU,
  {
    title: 'MEMORY',
    value: ({ usage }) => usage?.memoryUsedBytes,
    cell: ({ usage }) => formatBytes(usage?.memoryUsedBytes ?? 0),
  },
  ...COUNTER_COLUMNS,
];

export const TASK_COLUMNS: readonly Column<TaskUsage>[] = [
  { title: 'TASK', value: ({ name }) => name },
  { title: 'NODE', value: ({ nodeName }) => nodeName },
  CPU,
  {
    title: 'MEMORY',
    metric: 'memoryUsedBytes',
    value: ({ usage }) => usage?.memoryUsedBytes,
    cell: ({ usage, memoryLimitBytes }) => formatUsage(usage?.memoryUsedBytes, memoryLimitBytes),
  },
  ...COUNTER_COLUMNS,
];
