'use client';

import { useTranslations } from 'use-intl';

import { useBackupJob } from '../../api/use-backup-job.ts';
import { usePlacements } from '../../api/use-volumes.ts';
import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { QueryFrame } from '../../ui/layout/states.tsx';
import { BackupJobStatus } from '../backups/backup-job-status.tsx';
import { BackupsTable } from '../backups/backups-table.tsx';
import { StackBackups } from '../backups/stack-backups.tsx';
import { useBackups, useJobBlocked } from '../backups/use-backups.ts';
import { VolumesPanel } from './overview/volumes-panel.tsx';

/** Tab with the volumes of a service and their backups. The services of a stack are backed up together. */
export function ServiceBackups({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('editing');
  const stack = stackOf(service.spec.labels);
  return (
    <>
      <div className="space-y-4 px-4 pt-4 sm:px-6">
        <p className="text-muted">{stack === undefined ? t('backups') : t('stackBackups', { stack })}</p>
        <VolumesPanel service={service} />
      </div>
      {stack === undefined ? <VolumeBackups service={service} /> : <StackBackups stack={stack} exists />}
    </>
  );
}

function VolumeBackups({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('backups');
  const s = useTranslations('service.volumes');
  const query = useBackups();
  const job = useBackupJob(query.reload);
  const blocked = useJobBlocked(query.data?.schedule, job);
  const volumes = [...new Set(usePlacements({ service: service.id }).data?.items.map(({ name }) => name))];
  const backups =
    query.data?.items.filter((backup) => backup.volumes?.some(({ name }) => volumes.includes(name))) ?? [];
  return (
    <>
      <div className="space-y-4 px-4 py-4 sm:px-6">
        <div className="flex flex-wrap gap-2">
          <Button
            tone="primary"
            blocked={blocked ?? (volumes.length === 0 ? s('unplaced') : undefined)}
            onClick={() => job.start({ type: 'backup', volumes })}
          >
            {t('backUpNow')}
          </Button>
          <LinkButton href={routes.backups()}>{t('setSchedule')}</LinkButton>
        </div>
        <BackupJobStatus job={job} />
      </div>
      <QueryFrame query={query} errorTitle={t('failed')} rows={2} isEmpty={backups.length === 0} empty={null}>
        <BackupsTable backups={backups} blocked={blocked} job={job} onDeleted={query.reload} />
      </QueryFrame>
    </>
  );
}
