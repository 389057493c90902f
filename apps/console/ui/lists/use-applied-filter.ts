'use client';

import { startTransition, useLayoutEffect, useState } from 'react';

import { isFilterFocused } from '../keyboard/filter-focus.ts';

/** Live updates restart a transition, so one that takes longer than this is replaced by a blocking render. */
const TRANSITION_TIMEOUT_MS = 400;

/**
 * Returns the filter text that the results reflect. While the user types, the results render in a transition, so that
 * they do not delay the field. They are current as soon as the focus leaves it, so no key acts on an outdated row.
 */
export function useAppliedFilter(filter: string): string {
  const [applied, setApplied] = useState(filter);
  useLayoutEffect(() => {
    const apply = () => {
      setApplied(filter);
    };
    if (!isFilterFocused()) {
      apply();
      return undefined;
    }
    startTransition(apply);
    const timer = setTimeout(apply, TRANSITION_TIMEOUT_MS);
    document.addEventListener('focusout', apply);
    return () => {
      clearTimeout(timer);
      document.removeEventListener('focusout', apply);
    };
  }, [filter]);
  return applied;
}
