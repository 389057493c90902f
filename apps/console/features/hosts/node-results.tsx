'use client';

import { useTranslations } from 'use-intl';

import type { NodeResult } from '@skep/contract';

import { StateGlyph } from '../../ui/status/state-glyph.tsx';

interface NodeResultsProps {
  readonly results: readonly (NodeResult & { readonly about?: string })[];
}

/** Lists the nodes on which an operation failed, each with its error. */
export function NodeFailures({ results }: NodeResultsProps) {
  const t = useTranslations('hosts');
  const failed = results.filter(({ error }) => error !== undefined);
  if (failed.length === 0) {
    return null;
  }
  return (
    <div role="alert" className="tinted tone-bad rounded-sm border px-3 py-2">
      <p className="font-medium">{t('removeFailed', { count: failed.length })}</p>
      <ul className="mt-1 space-y-0.5">
        {failed.map(({ nodeId, node, about, error }) => (
          <li key={`${nodeId} ${about ?? ''}`} className="flex gap-2">
            <StateGlyph glyph="failed" family="bad" className="mt-1" />
            <span className="min-w-0 break-words">
              <strong className="font-medium">{about === undefined ? node : `${about} (${node})`}</strong>{' '}
              {error?.message}
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}
