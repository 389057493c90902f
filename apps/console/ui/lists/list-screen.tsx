'use client';

import type { ReactNode } from 'react';

import { Loading, NoMatch } from '../layout/states.tsx';
import { FilterBar, type FilterBarProps } from './filter-bar.tsx';

interface ListScreenProps extends FilterBarProps {
  readonly isLoaded?: boolean;
  /** Instead of everything else, when there is nothing at all. */
  readonly empty?: ReactNode;
  /** Between the filter and the list. */
  readonly note?: ReactNode;
  readonly children: ReactNode;
}

/** The frame of a list: it loads, has nothing, has nothing that matches, or is shown under its filter. */
export function ListScreen({ isLoaded = true, empty, note, children, ...bar }: ListScreenProps) {
  const { total, shown, filter, setFilter } = bar.list;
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
      {shown.length === 0 ? <NoMatch filter={filter} onClear={() => setFilter('')} /> : children}
    </>
  );
}
