'use client';

import type { ReactNode } from 'react';

import { Loading, NoMatch } from '../layout/states.tsx';
import { FilterBar, type FilterBarProps } from './filter-bar.tsx';

interface ListScreenProps extends FilterBarProps {
  readonly isLoaded?: boolean;
  /** Replaces everything else if the list has no rows. */
  readonly empty?: ReactNode;
  /** Shown between the filter and the list. */
  readonly note?: ReactNode;
  readonly children: ReactNode;
}

/** Shows a filterable list with its loading, empty and no-match states. */
export function ListScreen({ isLoaded = true, empty, note, children, ...bar }: ListScreenProps) {
  const { total, shown, applied, setFilter } = bar.list;
  if (!isLoaded) {
    return <Loading />;
  }
  if (total === 0 && empty !== undefined) {
    return empty;
  }
  return (
    <>
      <FilterBar {...bar} />
      {note}
      {shown.length === 0 ? <NoMatch filter={applied} onClear={() => setFilter('')} /> : children}
    </>
  );
}
