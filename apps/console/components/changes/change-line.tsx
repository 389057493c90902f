'use client';

import { useTranslations } from 'use-intl';

import { nameField } from '../../edit/changes/field-words.ts';
import { setChange } from '../../edit/changes/set-change.ts';
import { valueText } from '../../edit/changes/value-text.ts';

interface ChangeLineProps {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
  /** The path is no field of a spec but a name that people gave, of a variable for one. */
  readonly isOwnName?: boolean;
}

/** One field: what it was and what it becomes. Of long lists only what differs. */
export function ChangeLine({ path, before, after, isOwnName = false }: ChangeLineProps) {
  const t = useTranslations('plan');
  const items = setChange(path, before, after);
  const asText = (value: unknown) => valueText(path, value);
  const asList = (values: readonly unknown[]) => values.map((value) => asText(value)).join(', ');
  const from = items === undefined ? asText(before) : asList(items.removed);
  const to = items === undefined ? asText(after) : asList(items.added);
  return (
    <li className="grid grid-cols-[minmax(96px,30%)_1fr] gap-x-3 py-0.5">
      <span className="min-w-0 break-words text-muted" title={path}>
        {isOwnName ? <span className="mono">{path}</span> : <FieldName path={path} />}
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

/** What people call the field, or its path. */
function FieldName({ path }: { readonly path: string }) {
  const t = useTranslations('plan');
  const named = nameField(path);
  return named === undefined ? (
    <span className="mono">{path}</span>
  ) : (
    <>
      {t(`fields.${named.word}`)}
      {named.part === '' ? null : <span className="mono">{` ${named.part}`}</span>}
    </>
  );
}
