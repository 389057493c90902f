import type { LogsSelect } from '@skep/contract';

const SOURCE_KINDS = ['services', 'stacks', 'tasks', 'nodes'] as const;

/** Returns whether `select` has a name that `previous` lacks. */
export function hasAddedSources(select: LogsSelect, previous: LogsSelect): boolean {
  return SOURCE_KINDS.some((kind) => {
    const existing = new Set(previous[kind]);
    return (select[kind] ?? []).some((name) => !existing.has(name));
  });
}
