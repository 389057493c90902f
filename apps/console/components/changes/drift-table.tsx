'use client';

import { useTranslations } from 'use-intl';

import type { FieldChange } from '@skep/contract';

import { useChangeText } from './use-change-text.ts';

interface DriftTableProps {
  /** In each change, `before` is the running value and `after` the value in the Compose file. */
  readonly objects: readonly { readonly name: string; readonly changes: readonly FieldChange[] }[];
  /** The table is part of a plan that keeps the running values. */
  readonly isKept?: boolean;
}

const CELL = 'py-1 pr-3 text-left align-top wrap-anywhere max-sm:block';
/** On a phone, each value takes the full width, below the name of its column. */
const VALUE_CELL = `${CELL} max-sm:pt-0 max-sm:before:block max-sm:before:text-muted max-sm:before:content-[attr(data-label)]`;

/** Compares the current values with those in the Compose file. Drift is not a pending change, so nothing is struck out. */
export function DriftTable({ objects, isKept = false }: DriftTableProps) {
  const t = useTranslations('plan');
  const changeText = useChangeText();
  const running = isKept ? 'runningKept' : 'running';
  const rows = objects.flatMap(({ name, changes }) =>
    changes.map((change) => ({ name, path: change.path, ...changeText(change) })),
  );
  const value = (text: string) =>
    text === '' ? <span className="text-muted">{t('unset')}</span> : <code>{text}</code>;
  return rows.length === 0 ? null : (
    <table className="mt-1 w-full max-w-4xl table-fixed text-xs max-sm:block">
      <thead className="max-sm:hidden">
        <tr className="text-muted">
          {(['field', running, 'inFile'] as const).map((key) => (
            <th key={key} scope="col" className={`${CELL} font-medium`}>
              {t(`drift.${key}`)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody className="max-sm:block">
        {rows.map(({ name, path, label, from, to }) => (
          <tr key={`${name} ${path}`} className="border-t border-line max-sm:block">
            <th scope="row" className={`${CELL} font-normal`}>
              <code className="mr-1 font-semibold">{name}</code>{' '}
              <span title={path} className="inline-block">
                {label}
              </span>
            </th>
            <td data-label={t(`drift.${running}`)} className={VALUE_CELL}>
              {value(from)}
            </td>
            <td data-label={t('drift.inFile')} className={VALUE_CELL}>
              {value(to)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
