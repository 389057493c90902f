'use client';

import type { ComponentProps, ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { currentData } from '../../api/use-request.ts';
import { SuggestionList } from '../../ui/controls/suggestion-list.tsx';
import { matchingTags, splitAtTag } from './tag-completion.ts';

const DEBOUNCE_MS = 200;

interface TagSuggestionsProps extends Omit<ComponentProps<typeof SuggestionList>, 'suggestions'> {
  readonly service: string | undefined;
  /** `all` ignores the tag in the field, because the user has not typed it. */
  readonly shown: 'all' | 'matching' | 'none';
}

/** Loads the tags of the repository in an image field once, and filters them as the user types. */
export function TagSuggestions({ service, shown, text, ...list }: TagSuggestionsProps): ReactNode {
  const t = useTranslations('deploy.tags');
  const { repository = '', tag = '' } = splitAtTag(text) ?? {};
  const query = usePlanQuery(
    repository === '' ? undefined : repository,
    (signal) =>
      call('listImageTags', {
        params: { repository },
        query: service === undefined ? {} : { service },
        signal,
      }),
    DEBOUNCE_MS,
  );
  const listed = currentData(query);
  const isOpen = shown !== 'none' && repository !== '';
  const tags = isOpen ? matchingTags(listed?.tags ?? [], shown === 'all' ? '' : tag) : [];
  const isComplete = tags.length === 1 && tags[0] === tag;
  const suggestions = (isComplete ? [] : tags).map((label) => ({ label, next: `${repository}:${label}` }));
  const pending = query.isLoading ? t('loading') : t('failed');
  const empty = listed?.isTruncated === true ? t('truncated') : t('none');
  return (
    <>
      <SuggestionList {...list} text={text} suggestions={suggestions} />
      <div aria-live="polite">
        {isOpen && tags.length === 0 ? (
          <p className="pointer-events-none absolute inset-x-0 top-full z-20 mt-1 rounded-md border border-line bg-surface px-3 py-2 text-muted shadow-float">
            {listed === undefined ? pending : empty}
          </p>
        ) : null}
      </div>
    </>
  );
}
