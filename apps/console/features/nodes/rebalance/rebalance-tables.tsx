'use client';

import { useLocale } from 'use-intl';

import { describeStayReason } from '@skep/reasons';

interface TextTableProps {
  readonly caption: string;
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** A small table of text that scrolls on its own. It renders nothing without rows. */
export function TextTable({ caption, header, rows }: TextTableProps) {
  return rows.length === 0 ? null : (
    <section aria-label={caption} tabIndex={0} className="max-h-64 overflow-auto">
      <table className="w-full table-fixed text-left break-words [&_td]:py-1 [&_td]:pr-3 [&_td]:align-top">
        <caption className="pb-1 text-left font-semibold">{caption}</caption>
        <thead className="text-xs text-muted">
          <tr>
            {header.map((name) => (
              <th key={name} scope="col" className="font-normal">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.join()} className="border-t border-line">
              {header.map((name, column) => (
                <td key={name}>{row[column]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function useStayReason(): (code: string) => string {
  const language = useLocale() === 'fr' ? 'fr' : 'en';
  return (code) => describeStayReason(code, language);
}
