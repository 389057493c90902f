'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { BackupJobView } from '@skep/contract';

import type { BackupJob } from '../../api/use-backup-job.ts';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { Banner, Warnings } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { contentsOf, failedParts, type Backup } from './backup-state.ts';
import { DrilledVolumes } from './drill-result.tsx';

export function BackupJobStatus({ job: { job, error, isLost } }: { readonly job: BackupJob }) {
  const t = useTranslations('backups');
  return (
    <>
      <InlineProblem error={error} />
      {isLost ? (
        <Banner tone="warn" role="alert">
          {t('jobLost')}
        </Banner>
      ) : null}
      {job === undefined ? null : <JobBanner job={job} />}
      <Warnings warnings={job?.warnings} />
    </>
  );
}

function JobBanner({ job }: { readonly job: BackupJobView }) {
  const t = useTranslations('backups');
  const bytes = useBytesText();
  const { type, state, current } = job;
  if (state === 'queued' || state === 'running') {
    return (
      <Banner tone="go">
        <p role="status" className="font-semibold">
          {state === 'queued' ? t('jobQueued') : t(`jobs.${type}.running`)}
        </p>
        <p className="break-words text-muted figures">
          {t('processed', { size: bytes(job.bytes) })}
          {current === undefined ? null : ` · ${current}`}
        </p>
      </Banner>
    );
  }
  return <JobResult job={job} />;
}

function JobResult({ job }: { readonly job: BackupJobView }) {
  const t = useTranslations('backups');
  const format = useFormatter();
  const { type, state, backup } = job;
  const drilled =
    type === 'drill' && backup?.drill !== undefined ? <DrilledVolumes drill={backup.drill} /> : null;
  if (type === 'backup' && backup?.state === 'incomplete' && backup.error === undefined) {
    return <IncompleteBanner backup={backup} />;
  }
  const failure = job.error?.message ?? backup?.error;
  if (state === 'failed' || failure !== undefined) {
    return (
      <Banner tone="bad" role="alert">
        <p className="font-semibold">{t(`jobs.${type}.failed`)}</p>
        <p className="break-words text-muted">{failure}</p>
        {drilled}
      </Banner>
    );
  }
  if (backup === undefined || type === 'restore-images' || type === 'drill') {
    return (
      <Banner tone="ok" role="status">
        <p className="font-semibold">{t(`jobs.${type}.completed`)}</p>
        {drilled}
      </Banner>
    );
  }
  const list = format.list(contentsOf(backup).map(({ kind, count }) => t(`contents.${kind}`, { count })));
  return failedParts(backup).length > 0 || backup.state === 'incomplete' ? (
    <IncompleteBanner backup={backup} />
  ) : (
    <Banner tone="ok" role="status">
      <p className="font-semibold">{t(`jobs.${type}.completed`)}</p>
      <p className="break-words text-muted">{t('contains', { name: backup.name, list })}</p>
    </Banner>
  );
}

/** Lists the volumes and images that a backup lacks. */
function IncompleteBanner({ backup }: { readonly backup: Backup }) {
  const t = useTranslations('backups');
  return (
    <Banner tone="bad" role="alert">
      <p className="font-semibold break-words">{t('incomplete', { name: backup.name })}</p>
      <ul className="break-words text-muted">
        {failedParts(backup).map((part) => (
          <li key={part}>{part}</li>
        ))}
      </ul>
      <p className="break-words text-muted">{backup.history?.error}</p>
    </Banner>
  );
}
