import type { RetainedTask } from '@skep/wire';

/** A service that uses more than this fraction of a limit loses its logs before the others do. */
const FAIR_SHARE = 0.1;

type Entry = Pick<RetainedTask, 'taskId' | 'service' | 'endedAtMs' | 'sizeBytes'>;

export interface EvictionLimits {
  readonly periodMs: number;
  readonly maxBytes: number;
  readonly maxTasks: number;
}

/**
 * Returns the IDs of the tasks whose logs must be deleted: those that have expired, then as many as the limits require.
 * The oldest go first, but a service that exceeds its fair share pays before the others.
 */
export function planEviction(entries: readonly Entry[], limits: EvictionLimits, nowMs: number): string[] {
  const { periodMs, maxBytes, maxTasks } = limits;
  const current = entries
    .filter(({ endedAtMs }) => periodMs > 0 && nowMs - endedAtMs < periodMs)
    .sort((a, b) => a.endedAtMs - b.endedAtMs);
  const withinSize = fit(current, maxBytes, ({ sizeBytes }) => sizeBytes);
  const kept = new Set(fit(withinSize, maxTasks, () => 1));
  return entries.filter((entry) => !kept.has(entry)).map(({ taskId }) => taskId);
}

interface Usage {
  /** Oldest first. */
  readonly entries: Entry[];
  cost: number;
}

/** Returns the entries that remain when their total cost is cut to `limit`. `entries` are oldest first. */
function fit(entries: readonly Entry[], limit: number, costOf: (entry: Entry) => number): readonly Entry[] {
  const sum = (some: readonly Entry[]): number => some.reduce((total, entry) => total + costOf(entry), 0);
  let excess = sum(entries) - limit;
  if (excess <= 0) {
    return entries;
  }
  const services = [...Map.groupBy(entries, ({ service }) => service).values()].map((own): Usage => ({
    entries: own,
    cost: sum(own),
  }));
  const evicted = new Set<Entry>();
  while (excess > 0) {
    const usage = nextToPay(services, limit, costOf);
    // An entry that alone exceeds the limit is always evicted, so the older ones of its service may stay.
    const index = usage?.entries.findIndex((entry) => costOf(entry) > limit) ?? -1;
    const [entry] = usage?.entries.splice(Math.max(0, index), 1) ?? [];
    if (usage === undefined || entry === undefined) {
      break;
    }
    evicted.add(entry);
    usage.cost -= costOf(entry);
    excess -= costOf(entry);
  }
  return entries.filter((entry) => !evicted.has(entry));
}

/**
 * Returns the largest service above the fair share, or else the service with the oldest entry. A service's last entry
 * does not count as excessive unless it takes more than half of the limit.
 */
function nextToPay(
  services: readonly Usage[],
  limit: number,
  costOf: (entry: Entry) => number,
): Usage | undefined {
  let largest: Usage | undefined;
  let oldest: Usage | undefined;
  for (const usage of services) {
    const [first] = usage.entries;
    if (first === undefined) {
      continue;
    }
    const isExcessive =
      usage.entries.length > 1 ? usage.cost > limit * FAIR_SHARE : costOf(first) > limit / 2;
    if (isExcessive && usage.cost > (largest?.cost ?? 0)) {
      largest = usage;
    }
    if (first.endedAtMs < (oldest?.entries[0]?.endedAtMs ?? Infinity)) {
      oldest = usage;
    }
  }
  return largest ?? oldest;
}
