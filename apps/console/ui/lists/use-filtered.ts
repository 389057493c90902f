'use client';

import { useMemo } from 'react';

import { useQueryState } from '../browser/query-state.ts';
import { chipsOf, countFacts, type Chip } from './chips.ts';
import { matchesFilter, parseFilter, type Facts } from './filter.ts';

export interface Filtered<T> {
  /** The number of rows before filtering. */
  readonly total: number;
  readonly shown: readonly T[];
  readonly filter: string;
  readonly setFilter: (text: string) => void;
  readonly chips?: readonly Chip[];
  /** The source of the filter's suggestions. */
  readonly facts?: readonly Facts[];
}

/** Memoizes by row identity, so that an update recomputes only the changed rows. */
function remembering<T extends object>(factsOf: (row: T) => Facts): (row: T) => Facts {
  const known = new WeakMap<T, Facts>();
  return (row) => {
    const last = known.get(row);
    if (last !== undefined) {
      return last;
    }
    const facts = factsOf(row);
    known.set(row, facts);
    return facts;
  };
}

/**
 * Filters rows by the `q` query parameter, with chips for `chipKeys`. `fieldsOf` and `chipKeys` must keep their
 * identity across renders.
 */
export function useFiltered<T extends object>(
  rows: readonly T[],
  factsOf: (row: T) => Facts,
  chosenBy: readonly string[],
): Filtered<T> {
  const [filter, setFilter] = useQueryState('q');
  const recall = useMemo(() => remembering(factsOf), [factsOf]);
  const facts = useMemo(() => rows.map((row) => recall(row)), [rows, recall]);
  const counts = useMemo(() => countFacts(facts, chosenBy), [facts, chosenBy]);
  const total = rows.length;
  const chips = useMemo(() => chipsOf(counts, filter, total), [counts, filter, total]);
  const shown = useMemo(() => {
    const terms = parseFilter(filter);
    return rows.filter((row) => matchesFilter(terms, recall(row), counts));
  }, [rows, recall, counts, filter]);
  return { total, shown, filter, setFilter, chips, facts };
}

/**
 * Filters rows by the `q` query parameter, without chips or suggestions. `fieldsOf` must keep its identity across
 * renders.
 */
export function useTextFilter<T>(rows: readonly T[], factsOf: (row: T) => Facts): Filtered<T> {
  const [filter, setFilter] = useQueryState('q');
  const shown = useMemo(() => {
    const terms = parseFilter(filter);
    return rows.filter((row) => matchesFilter(terms, factsOf(row)));
  }, [rows, factsOf, filter]);
  return { total: rows.length, shown, filter, setFilter };
}
