'use client';

import { useTranslations } from 'use-intl';

import { usePlacements } from '../../api/use-volumes.ts';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { boundServices, isNodeLocal } from '../volumes/copies.ts';

/** Explains what the removal of a node means for its volumes. */
export function RemovedVolumes({ nodeId }: { readonly nodeId: string }) {
  const t = useTranslations('nodes.removal');
  const { data, error } = usePlacements({ node: nodeId });
  const copies = data?.items.filter((copy) => isNodeLocal(copy) && copy.state !== 'stale') ?? [];
  const isBound = copies.some((copy) => boundServices(copy).length > 0);
  if (data === undefined || copies.length === 0) {
    return <InlineProblem error={error} />;
  }
  return (
    <Banner tone={isBound ? 'bad' : 'warn'}>
      <p>{t('volumes', { count: copies.length })}</p>
      <ul className="my-1 max-h-40 overflow-y-auto break-words">
        {copies.map((copy) => (
          <li key={copy.name}>
            <code>{copy.name}</code>{' '}
            <span className="text-muted">
              {[
                ...boundServices(copy),
                copy.lastBackup === undefined ? t('noBackup') : t('backup', { at: copy.lastBackup.atMs }),
              ].join(' · ')}
            </span>
          </li>
        ))}
      </ul>
      {isBound ? <p>{data.isFailoverEnabled ? t('startEmpty') : t('wait')}</p> : null}
    </Banner>
  );
}
