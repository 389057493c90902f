'use client';

import { useMemo, type ComponentProps, type ReactNode } from 'react';

import { SuggestionList } from '../controls/suggestion-list.tsx';
import { useValueLabel } from './filter-chips.tsx';
import type { FilterFields } from './filter.ts';
import { suggest } from './suggest.ts';

interface FilterSuggestionsProps extends Omit<ComponentProps<typeof SuggestionList>, 'suggestions'> {
  readonly fields: readonly FilterFields[];
}

/** Shows completions for the last word of a filter. */
export function FilterSuggestions({ fields, text, ...list }: FilterSuggestionsProps): ReactNode {
  const nameOf = useValueLabel();
  const found = useMemo(() => suggest(text, fields), [text, fields]);
  const suggestions = found.map(({ key, text: label, next }) => {
    const name = key === undefined ? label : nameOf(key, label);
    return { next, label, note: name === label ? undefined : name };
  });
  return <SuggestionList {...list} text={text} suggestions={suggestions} />;
}
