import type { LogsSelect } from '@skep/contract';

const NAMED = ['services', 'stacks', 'tasks', 'nodes'] as const;

/** Returns whether `select` has a name that `previous` lacks. */
export function hasMore(select: LogsSelect, than: LogsSelect): boolean {
  return NAMED.some((kind) => {
    const known = new Set(than[kind]);
    return (select[kind] ?? []).some((name) => !known.has(name));
  });
}
