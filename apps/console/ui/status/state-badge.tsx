'use client';

import clsx from 'clsx';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ViewState } from '@skep/reasons';

import { FAMILY_TEXT, StateGlyph } from './state-glyph.tsx';

/** Lists ask for the words of thousands of states, which are the same few. */
function remembering(toWord: (state: ViewState) => string): (state: ViewState) => string {
  const known = new Map<string, string>();
  return (state) => {
    if (state.params !== undefined) {
      return toWord(state);
    }
    const word = known.get(state.label) ?? toWord(state);
    known.set(state.label, word);
    return word;
  };
}

/** The word of a state in the reader's language. */
export function useStateLabel(): (state: ViewState) => string {
  const t = useTranslations('states');
  return useMemo(() => remembering(({ label, params }) => t(label as 'task.running', params ?? {})), [t]);
}

/** Glyph and word in the family colour on the plain ground. */
export function StateBadge({ state, className }: { readonly state: ViewState; readonly className?: string }) {
  const label = useStateLabel();
  return (
    <span
      className={clsx(
        'inline-flex items-center gap-1.5 font-medium whitespace-nowrap',
        FAMILY_TEXT[state.family],
        className,
      )}
    >
      <StateGlyph glyph={state.glyph} family={state.family} />
      {label(state)}
    </span>
  );
}
