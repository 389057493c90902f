import type { ResourceProposal, UsageProposal } from '@skep/contract';
import { defined } from '@skep/kernel';

const MIB = 2 ** 20;
/** Of the steps of a day, so much must be known. */
const KNOWN_SHARE = 0.9;
/** What fails more often in a day shows how it fails, not what it needs. */
const FAILURES_MAX = 3;
/** A reservation is far from the use when one is twice the other, and the difference is worth a change. */
const FAR = 2;
const WORTH = { cpus: 0.25, memoryBytes: 128 * MIB } as const;
/** Above what was used, for the days that are busier. */
const RESERVE_FACTOR = 1.2;
const LIMIT_FACTOR = 1.5;
/** A limit is in the way from this share of it on. */
const TIGHT_SHARE = 0.9;
/** Processors can be shared for a moment, so that the busiest twentieth of the day does not count. */
const USUAL_SHARE = 0.95;

type Values = readonly (number | null)[];
type Kind = 'cpus' | 'memoryBytes';

/** Averages and peaks of what the largest task used, a value each step of a day; null is not known. */
export interface DayOfUse {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly cpus: { readonly avg: Values; readonly max: Values };
  readonly memoryBytes: { readonly avg: Values; readonly max: Values };
}

export interface ProposalFacts {
  /** What each task has now; undefined is none. */
  readonly reserved: Readonly<Partial<Record<Kind, number | undefined>>>;
  readonly limit: Readonly<Partial<Record<Kind, number | undefined>>>;
  /** Tasks that failed in that day. */
  readonly failures: number;
  /** The highest limit of memory at which one of them was killed. */
  readonly killedAtBytes: number;
  /** What the largest node has, 0 when none has told: more can be reserved nowhere. */
  readonly largestNode: Readonly<Record<Kind, number>>;
}

/** What tasks of a service should reserve and may use instead, if their use of a day lies far from what they have. */
export function proposeResources(day: DayOfUse, facts: ProposalFacts): UsageProposal | undefined {
  if (facts.failures > FAILURES_MAX) {
    return undefined;
  }
  const cpus = judge('cpus', day.cpus, facts);
  const memoryBytes = judge('memoryBytes', day.memoryBytes, facts);
  return cpus === undefined && memoryBytes === undefined
    ? undefined
    : defined({ fromMs: day.fromMs, untilMs: day.untilMs, cpus, memoryBytes });
}

function judge(
  kind: Kind,
  { avg, max }: { readonly avg: Values; readonly max: Values },
  facts: ProposalFacts,
): ResourceProposal | undefined {
  const averages = avg.filter((value) => value !== null).sort((a, b) => a - b);
  if (averages.length === 0 || averages.length < avg.length * KNOWN_SHARE) {
    return undefined;
  }
  const usual = averages[Math.floor((averages.length - 1) * USUAL_SHARE)] ?? 0;
  const peak = Math.max(...max.map((value) => value ?? 0));
  // Memory that is missing for a moment ends the task, so its peak counts.
  const need = kind === 'cpus' ? usual : Math.max(peak, facts.killedAtBytes);
  const reserved = facts.reserved[kind] ?? 0;
  const limit = facts.limit[kind] ?? 0;
  const most = rounded(kind, facts.largestNode[kind] || Number.POSITIVE_INFINITY, Math.floor);

  const higher = Math.min(most, rounded(kind, need * LIMIT_FACTOR, Math.ceil));
  const allowed = limit > 0 && need >= limit * TIGHT_SHARE && higher > limit ? higher : limit;
  const wanted = Math.min(
    most,
    rounded(kind, need * RESERVE_FACTOR, Math.ceil),
    allowed || Number.POSITIVE_INFINITY,
  );
  const isFar = liesFar(kind, wanted, reserved);
  return isFar || allowed > limit
    ? defined({
        p95: usual,
        peak,
        reservation: isFar ? change(reserved, wanted) : undefined,
        limit: allowed > limit ? change(limit, allowed) : undefined,
      })
    : undefined;
}

/** Worth a change, and not only by its share. */
function liesFar(kind: Kind, one: number, other: number): boolean {
  return Math.abs(one - other) >= WORTH[kind] && Math.max(one, other) >= FAR * Math.min(one, other);
}

function change(current: number, recommended: number): ResourceProposal['limit'] {
  return current === 0 ? { recommended } : { current, recommended };
}

/** To what people would write: 0.05 CPUs, 16 MiB, and larger steps for more. */
function rounded(kind: Kind, value: number, round: (value: number) => number): number {
  if (kind === 'cpus') {
    const perCpu = value < 1 ? 20 : value < 4 ? 4 : 1;
    return round(value * perCpu) / perCpu;
  }
  const step = (value < 256 * MIB ? 16 : value < 1024 * MIB ? 64 : value < 8192 * MIB ? 256 : 1024) * MIB;
  return round(value / step) * step;
}
