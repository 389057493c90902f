import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { hideSecretsInField } from '@skep/kernel/hide-secrets';

import { entryText } from '../../edit/changes/entry-text.ts';
import { fieldLabel, type Labels } from '../../edit/changes/field-labels.ts';
import { diffSet } from '../../edit/changes/set-diff.ts';
import { useNames } from '../../live/use-names.ts';

export interface Change {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
}

export function useLabels(): Labels {
  const t = useTranslations('plan.fields');
  return useMemo(
    () => (key) => (/^\w+$/.test(key) && t.has(key as 'name') ? t(key as 'name') : undefined),
    [t],
  );
}

/** Returns a function that formats a change. Of an unordered list, it shows only the entries that differ. */
export function useChangeText(): (change: Change) => Record<'label' | 'from' | 'to', string> {
  const labels = useLabels();
  const withNames = useNames();
  return ({ path, before, after }) => {
    const { removed = before, added = after } = diffSet(path, before, after) ?? {};
    const isUserText = /(?:^|\.)(?:env|labels|variables|command|args)\b/.test(path);
    const text = (value: unknown) =>
      (isUserText ? String : withNames)(entryText(path, hideSecretsInField(path, value), labels));
    return { label: fieldLabel(path, labels), from: text(removed), to: text(added) };
  };
}
