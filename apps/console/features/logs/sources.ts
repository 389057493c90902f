import type { LogsSelect } from '@skep/contract';

import type { Cut } from '../../logs/histogram.ts';
import type { LogRange } from '../../logs/messages.ts';

/** Kinds of log sources. */
export const KINDS = ['stacks', 'services', 'nodes'] as const;
export type Kind = (typeof KINDS)[number];

export type Chosen = Readonly<Record<Kind, readonly string[]>>;

/** The user's choice of log sources. The names that it resolves to change with the cluster. */
export interface Question {
  readonly chosen: Chosen;
  /** Whether to include tasks that have ended. */
  readonly withEnded: boolean;
}

export function toText({ chosen, withEnded }: Question): string {
  return JSON.stringify({ chosen, withEnded } satisfies Question);
}

export function fromText(text: string): Question {
  return JSON.parse(text) as Question;
}

/** Wildcard that selects every service. */
export const ALL = '*';
/** Maximum number of names per kind in one request. */
export const NAMES_MAX = 100;

/** Returns the selected names that exist. */
function namesOf(kind: Kind, chosen: Chosen, known: Chosen): readonly string[] {
  return chosen[kind].includes(ALL) ? known[kind] : chosen[kind].filter((name) => known[kind].includes(name));
}

/** Whether the selection exceeds the request limit. */
export function isCut(chosen: Chosen, known: Chosen): boolean {
  return KINDS.some((kind) => namesOf(kind, chosen, known).length > NAMES_MAX);
}

/**
 * Builds the selector, or undefined if no selected source exists. It omits removed names, which would fail the request.
 */
export function selectOf(chosen: Chosen, known: Chosen, withPrevious: boolean): LogsSelect | undefined {
  const select: LogsSelect = {};
  for (const kind of KINDS) {
    const names = namesOf(kind, chosen, known).slice(0, NAMES_MAX);
    if (names.length > 0) {
      select[kind] = [...names];
    }
  }
  if (Object.keys(select).length === 0) {
    return undefined;
  }
  // Services always include ended tasks. For nodes they are opt-in, because each task needs a separate stream.
  return select.nodes !== undefined && withPrevious ? { ...select, previous: true } : select;
}

const MINUTE_MS = 60_000;

/** Relative time ranges. `live` starts with the last lines of each task. */
export const SPANS = {
  live: undefined,
  '15m': 15 * MINUTE_MS,
  '1h': 60 * MINUTE_MS,
  '6h': 360 * MINUTE_MS,
  '24h': 1_440 * MINUTE_MS,
} as const;
export type Span = keyof typeof SPANS;

export function isSpan(text: string): text is Span {
  return Object.hasOwn(SPANS, text);
}

const TAIL_LIVE = 200;
const TAIL_SPAN = 20_000;

export function rangeOf(span: Span, between: Cut | undefined): LogRange {
  if (between !== undefined) {
    return { tail: TAIL_SPAN, sinceMs: between.fromMs, untilMs: between.toMs };
  }
  const lastMs = SPANS[span];
  return lastMs === undefined ? { tail: TAIL_LIVE } : { tail: TAIL_SPAN, lastMs };
}
