'use client';

import { useMemo } from 'react';

import { useQueryState } from '../browser/query-state.ts';
import { chipsOf, countFieldValues, type Chip } from './chips.ts';
import { matchesFilter, parseFilter, type FilterFields } from './filter.ts';
import { useAppliedFilter } from './use-applied-filter.ts';

export interface Filtered<T> {
  /** The number of rows before filtering. */
  readonly total: number;
  readonly shown: readonly T[];
  readonly filter: string;
  /** The filter that `shown` reflects. It follows `filter` with a delay while the user types. */
  readonly applied: string;
  readonly setFilter: (text: string) => void;
  readonly chips?: readonly Chip[];
  /** The source of the filter's suggestions. */
  readonly fields?: readonly FilterFields[];
}

/** Memoizes by row identity, so that an update recomputes only the changed rows. */
function memoizeByRow<T extends object>(fieldsOf: (row: T) => FilterFields): (row: T) => FilterFields {
  const cache = new WeakMap<T, FilterFields>();
  return (row) => {
    const last = cache.get(row);
    if (last !== undefined) {
      return last;
    }
    const fields = fieldsOf(row);
    cache.set(row, fields);
    return fields;
  };
}

/**
 * Filters rows by the `q` query parameter, with chips for `chipKeys`. `fieldsOf` and `chipKeys` must keep their
 * identity across renders.
 */
export function useFiltered<T extends object>(
  rows: readonly T[],
  fieldsOf: (row: T) => FilterFields,
  chipKeys: readonly string[],
): Filtered<T> {
  const [filter, setFilter] = useQueryState('q');
  const applied = useAppliedFilter(filter);
  const cachedFieldsOf = useMemo(() => memoizeByRow(fieldsOf), [fieldsOf]);
  const fields = useMemo(() => rows.map((row) => cachedFieldsOf(row)), [rows, cachedFieldsOf]);
  const counts = useMemo(() => countFieldValues(fields, chipKeys), [fields, chipKeys]);
  const total = rows.length;
  const chips = useMemo(() => chipsOf(counts, filter, total), [counts, filter, total]);
  const shown = useMemo(() => {
    const terms = parseFilter(applied);
    return rows.filter((row) => matchesFilter(terms, cachedFieldsOf(row), counts));
  }, [rows, cachedFieldsOf, counts, applied]);
  return { total, shown, filter, applied, setFilter, chips, fields };
}

/**
 * Filters rows by the `q` query parameter, without chips or suggestions. `fieldsOf` must keep its identity across
 * renders.
 */
export function useTextFilter<T>(rows: readonly T[], fieldsOf: (row: T) => FilterFields): Filtered<T> {
  const [filter, setFilter] = useQueryState('q');
  const applied = useAppliedFilter(filter);
  const shown = useMemo(() => {
    const terms = parseFilter(applied);
    return rows.filter((row) => matchesFilter(terms, fieldsOf(row)));
  }, [rows, fieldsOf, applied]);
  return { total: rows.length, shown, filter, applied, setFilter };
}
