'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Toolbar } from '../table/data-table.tsx';
import { FilterBox } from './filter-box.tsx';
import { FilterChips } from './filter-chips.tsx';
import type { Filtered } from './use-filtered.ts';

export interface FilterBarProps {
  readonly list: Filtered<unknown>;
  /** The accessible name of the filter field. */
  readonly label: string;
  readonly example?: string | undefined;
  /** A button at the end of the bar. */
  readonly action?: ReactNode;
}

export function FilterBar({ list, label, example, action }: FilterBarProps) {
  const { total, shown, filter, setFilter, chips, fields } = list;
  const t = useTranslations('common');
  return (
    <Toolbar>
      <FilterBox value={filter} onChange={setFilter} label={label} example={example} fields={fields} />
      <span className="text-muted figures">{t('shownOf', { shown: shown.length, total })}</span>
      {chips === undefined ? null : <FilterChips chips={chips} onFilter={setFilter} />}
      {action}
    </Toolbar>
  );
}
