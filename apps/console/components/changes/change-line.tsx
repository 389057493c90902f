'use client';

import { useTranslations } from 'use-intl';

import { fieldLabel } from '../../edit/changes/field-labels.ts';
import { diffSet } from '../../edit/changes/set-diff.ts';
import { valueText } from '../../edit/changes/value-text.ts';

interface ChangeLineProps {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
  /** The path is a user-defined name, such as a variable, instead of a spec field. */
  readonly isUserDefined?: boolean;
}

/** Shows the old and new value of one field. For unordered lists, it shows only the entries that differ. */
export function ChangeLine({ path, before, after, isUserDefined = false }: ChangeLineProps) {
  const t = useTranslations('plan');
  const items = diffSet(path, before, after);
  const asText = (value: unknown) => valueText(path, value);
  const asList = (values: readonly unknown[]) => values.map((value) => asText(value)).join(', ');
  const from = items === undefined ? asText(before) : asList(items.removed);
  const to = items === undefined ? asText(after) : asList(items.added);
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
        {from !== '' && to !== '' ? <span className="text-muted"> → </span> : null}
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
function FieldName({ path }: { readonly path: string }) {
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
