'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { Bytes, DateTime, RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { useForbidden } from '../session/blocked.ts';
import { volumeBackup } from './volume-backup.ts';

export function VolumeBackupFacts({ volume }: { readonly volume: Parameters<typeof volumeBackup>[0] }) {
  const t = useTranslations('volumes');
  const forbidden = useForbidden('cluster.read');
  const query = useQuery(forbidden === undefined ? 'backups' : undefined, async (signal) => {
    const [{ schedule }, { items }] = await Promise.all([
      call('getBackupSchedule', { signal }),
      call('listBackups', { signal }),
    ]);
    return { schedule, items };
  });
  if (forbidden !== undefined) {
    return <p className="text-muted">{forbidden}</p>;
  }
  if (query.data === undefined) {
    return query.error === undefined ? (
      <p className="skeleton h-5 w-56" />
    ) : (
      <InlineProblem error={query.error} />
    );
  }
  const backup = volumeBackup(volume, query.data.schedule, query.data.items);
  const toBackups = (
    <EntityLink href={routes.backups()} className="font-normal! underline">
      {t('toBackups')}
    </EntityLink>
  );
  switch (backup.kind) {
    case 'saved':
      return (
        <div className="space-y-3">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="complete" family="ok" />
            <span>
              {t('backedUp')} <RelTime atMs={backup.atMs} />
              {backup.sizeBytes === undefined ? null : (
                <>
                  {', '}
                  <Bytes value={backup.sizeBytes} />
                </>
              )}
            </span>
          </p>
          {toBackups}
        </div>
      );
    case 'failed':
      return (
        <div className="space-y-2">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="failed" family="bad" />
            <span>
              {t('backupFailed')} <RelTime atMs={backup.atMs} />
            </span>
          </p>
          <p className="break-words text-muted">{backup.error}</p>
          {toBackups}
        </div>
      );
    case 'next':
      return (
        <p>
          {t('inNextBackup')} <DateTime atMs={backup.atMs} /> · {toBackups}
        </p>
      );
    case 'elsewhere':
      return <p>{t('externalStorage', { location: backup.location })}</p>;
    case 'anonymous':
      return <p>{t('anonymousBackup')}</p>;
    case 'excluded':
    case 'no schedule':
      return (
        <div className="space-y-2">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="attention" family="warn" />
            <span>{backup.kind === 'excluded' ? t('excluded') : t('noSchedule')}</span>
          </p>
          {toBackups}
        </div>
      );
  }
}
