import type { Census } from './census.ts';

/** How far a figure may grow in a number of rounds, and what bounds it. */
type Allowance = readonly [name: RegExp, growth: number | ((rounds: number) => number), bound: string];

const HOSTS = 3;
const MANAGERS = 2;
/** The last ten revisions of a stack have three builds at most. */
const REVISION_IMAGES = 3 * HOSTS;

/** The first match applies. Any other count must not grow, and any other size by 1 MB at most. */
const ALLOWANCES: readonly Allowance[] = [
  [
    /swarmd heap/,
    (rounds) => 6 + Math.min(6, rounds / 10),
    'compiled code, buffers of events and retained logs',
  ],
  [/manager heap/, (rounds) => 12 + Math.min(20, rounds / 5), 'compiled code, buffers of records and deltas'],
  [/swarmd resident/, 50, 'heap, and free pages of the allocator'],
  [/manager resident/, 200, 'heap, 64 MiB of Raft log, 48 MiB of usage history'],
  [/threads$/, 12, 'thread pools'],
  [/descriptors$/, 24, 'thread pools and idle connections'],
  [/^processes: postgres/, 4 * MANAGERS, 'connection pool'],
  [/^conntrack/, 3000, 'timeouts of closed connections'],

  [/^store: (secret|config)$/, 2, 'last good revisions'],
  [/^store: deployment$/, 20, '20 per stack'],
  [/^store: jobRun$/, 20, '20 per job'],
  [/^store: session$/, 50, '50 per user'],
  [/^store: certificate$/, (rounds) => Math.ceil(rounds / 2), 'unused for 1 hour'],
  [/^Raft log entries/, 10_500, 'snapshot interval'],
  [/^data\/raft\/(wal|snapshots), MB/, 128 * MANAGERS, 'snapshot interval'],
  [/^data\/raft\/(wal|snapshots), files/, 8 * MANAGERS, 'snapshot interval'],
  [/^data\/raft\/usage, MB/, 48 * MANAGERS, 'usage history of 1 day'],
  [/^data\/raft\/usage, files/, 61 * MANAGERS, 'a checkpoint and 60 deltas'],

  [/^history: (audit_entry|cluster_event)/, (rounds) => 100 * rounds * MANAGERS, 'history retention'],
  [/^history: \w+_revision/, (rounds) => 10 * rounds * MANAGERS, 'history retention'],
  [/^history: usage_hour/, (rounds) => 100 + 4 * rounds * MANAGERS, 'usage history of 31 days'],
  [/^history: size/, (rounds) => 2 + 0.2 * rounds * MANAGERS, 'history retention'],
  [/^data\/postgres, MB/, (rounds) => (64 + 0.2 * rounds) * MANAGERS, 'history retention, 64 MB of WAL'],
  [/^data\/postgres, files/, 100, 'WAL segments, and maps of tables'],

  [/^engine: (Images|BuildCache)/, REVISION_IMAGES, 'stored stack revisions'],
  [/^data\/engine\/(l|content|records|builds), files/, 4 * REVISION_IMAGES, 'stored stack revisions'],
  [/^data\/engine\/retained-logs, files/, 3 * 1000 * HOSTS, '1,000 tasks per node'],
  [/^data\/engine\/retained-logs, MB/, HOSTS, '1,000 tasks per node'],
  [/^data\/cluster-builds, files/, 2 * 100, '100 builds per node'],
  [/^data\/network, MB/, 1.1 * HOSTS, 'journal of 1 MiB'],
  [/^data\/volumes\/\.transfers, files/, 2, 'empty directories of the first backup'],
  [/^data\/(engine|worker), MB/, 8 * HOSTS, 'SQLite reuses its pages and its WAL'],
  [/^data\/log, MB/, 33 * MANAGERS, 'log rotation'],
  [/^data\/log, files/, MANAGERS + HOSTS, 'log rotation of managers and proxies'],
  [/^metric series of the API/, 500, 'one per operation and status'],
  [/^metric series of usage/, 500, 'running tasks, which may have had no sample before'],
];

function limitOf(
  name: string,
  before: Census,
  rounds: number,
): { readonly limit: number; readonly bound: string } {
  const [, growth = name.endsWith(', MB') ? 1 : 0, bound = ''] =
    ALLOWANCES.find(([pattern]) => pattern.test(name)) ?? [];
  return { limit: (before.get(name) ?? 0) + (typeof growth === 'number' ? growth : growth(rounds)), bound };
}

const format = (value = 0): string => (Number.isInteger(value) ? String(value) : value.toFixed(1));

/** Describes each figure that is above its limit. */
export function excesses(before: Census, after: Census, rounds: number): string[] {
  return [...after].flatMap(([name, value]) => {
    const { limit } = limitOf(name, before, rounds);
    const isExceeded = name.endsWith(' PID') ? value !== limit : value > limit;
    return isExceeded
      ? `${name}: ${format(before.get(name))} before, ${format(value)} after, limit ${format(limit)}`
      : [];
  });
}

/** Formats the measurements as a table, and omits values near 0. `later` adds a second measurement and the limits. */
export function formatCensuses(
  before: Census,
  later?: { readonly after: Census; readonly rounds: number },
): string[] {
  const row = (name: string, ...cells: string[]): string =>
    name.padEnd(40) + cells.map((cell) => cell.padStart(10)).join('');
  const names = [
    ...new Set(
      [...before, ...(later?.after ?? [])].filter(([, value]) => value >= 0.05).map(([name]) => name),
    ),
  ].sort();
  if (later === undefined) {
    return names.map((name) => row(name, format(before.get(name))));
  }
  return [
    row('', 'before', 'after', 'limit'),
    ...names.map((name) => {
      const { limit, bound } = limitOf(name, before, later.rounds);
      return `${row(name, format(before.get(name)), format(later.after.get(name)), format(limit))}  ${bound}`.trimEnd();
    }),
  ];
}
