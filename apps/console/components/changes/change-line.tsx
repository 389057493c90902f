'use client';

import { useTranslations } from 'use-intl';

import { useChangeText, type Change } from './use-change-text.ts';

interface ChangeLineProps extends Change {
  /** The path is a user-defined name, such as a variable, instead of a spec field. */
  readonly isUserDefined?: boolean;
}

/** Shows the old and new value of one field. */
export function ChangeLine({ path, before, after, isUserDefined = false }: ChangeLineProps) {
  const t = useTranslations('plan');
  const { label, from, to } = useChangeText()({
    path: isUserDefined ? `variables.${path}` : path,
    before,
    after,
  });
  return (
    <li className="grid grid-cols-[minmax(96px,30%)_1fr] gap-x-3 py-0.5">
      <span className="min-w-0 break-words text-muted" title={path}>
        {isUserDefined ? <span className="mono">{path}</span> : label}
      </span>
      <span className="mono min-w-0 break-words">
        {from === '' ? null : (
          <del className="text-muted decoration-bad/70" aria-label={t('before')}>
            {from}
          </del>
        )}
        {from === '' ? null : <span className="text-muted"> → </span>}
        {to === '' ? (
          <span className="text-muted">{t('unset')}</span>
        ) : (
          <ins className="no-underline" aria-label={t('after')}>
            {to}
          </ins>
        )}
      </span>
    </li>
  );
}

export function FieldName({ path }: { readonly path: string }) {
  return useChangeText()({ path }).label;
}
