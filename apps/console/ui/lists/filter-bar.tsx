'use client';

import { useTranslations } from 'use-intl';

import { Toolbar } from '../table/data-table.tsx';
import type { Chip } from './chips.ts';
import { FilterBox } from './filter-box.tsx';
import { FilterChips } from './filter-chips.tsx';
import type { Facts } from './filter.ts';

export interface FilterBarProps {
  readonly total: number;
  readonly shown: number;
  readonly filter: string;
  readonly onFilter: (text: string) => void;
  /** Accessible name of the filter, and what can be typed into it. */
  readonly label: string;
  readonly example?: string | undefined;
  /** What can be chosen beside it, and what its suggestions are made of. */
  readonly chips?: readonly Chip[] | undefined;
  readonly facts?: readonly Facts[] | undefined;
}

/** Above a list: its filter, how many rows it leaves, and what one chooses most. */
export function FilterBar(props: FilterBarProps) {
  const { total, shown, filter, onFilter, label, example, chips, facts } = props;
  const t = useTranslations('common');
  return (
    <Toolbar>
      <FilterBox value={filter} onChange={onFilter} label={label} example={example} facts={facts} />
      <span className="text-muted figures">{t('shownOf', { shown, total })}</span>
      {chips === undefined ? null : <FilterChips chips={chips} onFilter={onFilter} />}
    </Toolbar>
  );
}
