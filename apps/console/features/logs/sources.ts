import type { LogsSelect } from '@skep/contract';

export const KINDS = ['stacks', 'services', 'nodes'] as const;
export type SourceKind = (typeof KINDS)[number];

export type Sources = Readonly<Record<SourceKind, readonly string[]>>;

/** The user's choice of log sources. The names that it resolves to change with the cluster. */
export interface SourceQuery {
  readonly chosen: Sources;
  /** Whether to include tasks that have ended. */
  readonly withEnded: boolean;
}

export function serializeQuery({ chosen, withEnded }: SourceQuery): string {
  return JSON.stringify({ chosen, withEnded } satisfies SourceQuery);
}

export function parseQuery(text: string): SourceQuery {
  return JSON.parse(text) as SourceQuery;
}

/** Wildcard that selects every service. */
export const ALL = '*';
/** Maximum number of names per kind in one request. */
export const NAMES_MAX = 100;

/** Returns the selected names that exist. */
function namesOf(kind: SourceKind, selected: Sources, available: Sources): readonly string[] {
  return selected[kind].includes(ALL)
    ? available[kind]
    : selected[kind].filter((name) => available[kind].includes(name));
}

/** Whether the selection exceeds the request limit. */
export function isTruncated(selected: Sources, available: Sources): boolean {
  return KINDS.some((kind) => namesOf(kind, selected, available).length > NAMES_MAX);
}

/**
 * Builds the selector, or undefined if no selected source exists. It omits removed names, which would fail the request.
 */
export function selectOf(
  selected: Sources,
  available: Sources,
  withPrevious: boolean,
): LogsSelect | undefined {
  const select: LogsSelect = {};
  for (const kind of KINDS) {
    const names = namesOf(kind, selected, available).slice(0, NAMES_MAX);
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
