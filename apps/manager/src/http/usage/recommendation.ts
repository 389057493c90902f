import type { ResourceProposal, UsageProposal } from '@skep/contract';
import { defined } from '@skep/kernel';

const MIB = 2 ** 20;
/** The fraction of a day's steps that must have data. */
const COVERAGE_MIN = 0.9;
/** A service that fails more often in a day has no representative usage. */
const FAILURES_MAX = 3;
/** A change is recommended if the values differ by this factor and by the minimum difference. */
const RATIO_MIN = 2;
const DIFFERENCE_MIN = { cpus: 0.25, memoryBytes: 128 * MIB } as const;
/** Headroom for busier days. */
const RESERVE_FACTOR = 1.2;
const LIMIT_FACTOR = 1.5;
/** A limit is raised when the usage reaches this fraction of it. */
const LIMIT_THRESHOLD = 0.9;
/** CPU is compressible, so short peaks do not count. */
const PERCENTILE = 0.95;

type Values = readonly (number | null)[];
type Kind = 'cpus' | 'memoryBytes';

/** The averages and peaks of the largest task for each step of a day. Null is unknown. */
export interface DailyUsage {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly cpus: { readonly avg: Values; readonly max: Values };
  readonly memoryBytes: { readonly avg: Values; readonly max: Values };
}

export interface RecommendationFacts {
  /** The current values per task. Undefined is none. */
  readonly reserved: Readonly<Partial<Record<Kind, number | undefined>>>;
  readonly limit: Readonly<Partial<Record<Kind, number | undefined>>>;
  /** The number of tasks that failed during the day. */
  readonly failures: number;
  /** The highest memory limit at which one of them was OOM-killed. */
  readonly killedAtBytes: number;
  /** The capacity of the largest node, which bounds a recommendation. It is 0 if no node has reported. */
  readonly largestNode: Readonly<Record<Kind, number>>;
}

/** Recommends reservations and limits for a service whose usage of a day is far from its current ones. */
export function recommendResources(day: DailyUsage, facts: RecommendationFacts): UsageProposal | undefined {
  if (facts.failures > FAILURES_MAX) {
    return undefined;
  }
  const cpus = recommend('cpus', day.cpus, facts);
  const memoryBytes = recommend('memoryBytes', day.memoryBytes, facts);
  return cpus === undefined && memoryBytes === undefined
    ? undefined
    : defined({ fromMs: day.fromMs, untilMs: day.untilMs, cpus, memoryBytes });
}

function recommend(
  kind: Kind,
  { avg, max }: { readonly avg: Values; readonly max: Values },
  facts: RecommendationFacts,
): ResourceProposal | undefined {
  const averages = avg.filter((value) => value !== null).sort((a, b) => a - b);
  if (averages.length === 0 || averages.length < avg.length * COVERAGE_MIN) {
    return undefined;
  }
  const p95 = averages[Math.floor((averages.length - 1) * PERCENTILE)] ?? 0;
  const peak = Math.max(...max.map((value) => value ?? 0));
  // A task that lacks memory even briefly is killed, so the peak counts.
  const need = kind === 'cpus' ? p95 : Math.max(peak, facts.killedAtBytes);
  const reserved = facts.reserved[kind] ?? 0;
  const limit = facts.limit[kind] ?? 0;
  const capacity = rounded(kind, facts.largestNode[kind] || Number.POSITIVE_INFINITY, Math.floor);

  const higher = Math.min(capacity, rounded(kind, need * LIMIT_FACTOR, Math.ceil));
  const allowed = limit > 0 && need >= limit * LIMIT_THRESHOLD && higher > limit ? higher : limit;
  const reservation = Math.min(
    capacity,
    rounded(kind, need * RESERVE_FACTOR, Math.ceil),
    allowed || Number.POSITIVE_INFINITY,
  );
  const isFar = differsEnough(kind, reservation, reserved);
  return isFar || allowed > limit
    ? defined({
        p95,
        peak,
        reservation: isFar ? change(reserved, reservation) : undefined,
        limit: allowed > limit ? change(limit, allowed) : undefined,
      })
    : undefined;
}

/** Whether two values differ enough, both relatively and absolutely. */
function differsEnough(kind: Kind, one: number, other: number): boolean {
  return (
    Math.abs(one - other) >= DIFFERENCE_MIN[kind] && Math.max(one, other) >= RATIO_MIN * Math.min(one, other)
  );
}

function change(current: number, recommended: number): ResourceProposal['limit'] {
  return current === 0 ? { recommended } : { current, recommended };
}

/** Rounds to typical values: steps of 0.05 CPUs or 16 MiB, and larger steps for larger values. */
function rounded(kind: Kind, value: number, round: (value: number) => number): number {
  if (kind === 'cpus') {
    const perCpu = value < 1 ? 20 : value < 4 ? 4 : 1;
    return round(value * perCpu) / perCpu;
  }
  const step = (value < 256 * MIB ? 16 : value < 1024 * MIB ? 64 : value < 8192 * MIB ? 256 : 1024) * MIB;
  return round(value / step) * step;
}
