'use client';

import { useTranslations } from 'use-intl';

import { entryText } from '../../edit/changes/entry-text.ts';
import { fieldLabel } from '../../edit/changes/field-labels.ts';
import { diffSet } from '../../edit/changes/set-diff.ts';

interface ChangeLineProps {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
  /** The path is a user-defined name, such as a variable, instead of a spec field. */
  readonly isUserDefined?: boolean;
}

/** Formats the two values of a field. For unordered lists, it returns only the entries that differ. */
export function changeTexts({ path, before, after }: ChangeLineProps): Record<'from' | 'to', string> {
  const items = diffSet(path, before, after);
  const asList = (values: readonly unknown[]) => values.map((value) => entryText(path, value)).join(', ');
  return items === undefined
    ? { from: entryText(path, before), to: entryText(path, after) }
    : { from: asList(items.removed), to: asList(items.added) };
}

/** Shows the old and new value of one field. */
export function ChangeLine({ path, before, after, isUserDefined = false }: ChangeLineProps) {
  const t = useTranslations('plan');
  const { from, to } = changeTexts({ path, before, after });
  return (
    <li className="grid grid-cols-[minmax(96px,30%)_1fr] gap-x-3 py-0.5">
      <span className="min-w-0 break-words text-muted" title={path}>
        {isUserDefined ? <span className="mono">{path}</span> : <FieldName path={path} />}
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

/** Shows the field's label, or its path if it has none. */
export function FieldName({ path }: { readonly path: string }) {
  const t = useTranslations('plan');
  const field = fieldLabel(path);
  return field === undefined ? (
    <span className="mono">{path}</span>
  ) : (
    <>
      {t(`fields.${field.key}`)}
      {field.part === '' ? null : <span className="mono">{` ${field.part}`}</span>}
    </>
  );
}
