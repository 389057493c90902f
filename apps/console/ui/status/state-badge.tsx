'use client';

import clsx from 'clsx';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ViewState } from '@skep/reasons';

import { FAMILY_TEXT, StateGlyph } from './state-glyph.tsx';

/** Memoizes labels without parameters, because lists translate the same few states thousands of times. */
function memoizeLabels(translate: (state: ViewState) => string): (state: ViewState) => string {
  const cache = new Map<string, string>();
  return (state) => {
    if (state.params !== undefined) {
      return translate(state);
    }
    const text = cache.get(state.label) ?? translate(state);
    cache.set(state.label, text);
    return text;
  };
}

export function useStateLabel(): (state: ViewState) => string {
  const t = useTranslations('states');
  return useMemo(() => memoizeLabels(({ label, params }) => t(label as 'task.running', params ?? {})), [t]);
}

interface StateBadgeProps {
  readonly state: ViewState & {
    readonly finding?: { readonly code: string; readonly headline: string } | undefined;
  };
  readonly className?: string | undefined;
}

/** Shows a state's icon and label in the colour of its family. */
export function StateBadge({ state, className }: StateBadgeProps) {
  const label = useStateLabel();
  return (
    <span
      data-finding={state.finding?.code}
      title={state.finding?.headline}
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
