'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { BackupJobView } from '@skep/contract';

import type { BackupJob } from '../../api/use-backup-job.ts';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { contentsOf, failedParts, type Backup } from './backup-state.ts';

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
    </>
  );
}

function JobBanner({ job }: { readonly job: BackupJobView }) {
  const t = useTranslations('backups');
  const format = useFormatter();
  const bytes = useBytesText();
  const { type, state, backup, current } = job;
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
  const failure = job.error?.message ?? backup?.error;
  if (state === 'failed' || failure !== undefined) {
    return (
      <Banner tone="bad" role="alert">
        <p className="font-semibold">{t(`jobs.${type}.failed`)}</p>
        <p className="break-words text-muted">{failure}</p>
      </Banner>
    );
  }
  if (backup === undefined || type === 'restore-images') {
    return (
      <Banner tone="ok" role="status">
        {t(`jobs.${type}.completed`)}
      </Banner>
    );
  }
  const list = format.list(contentsOf(backup).map(({ kind, count }) => t(`contents.${kind}`, { count })));
  return failedParts(backup).length > 0 ? (
    <IncompleteBanner backup={backup} />
  ) : (
    <Banner tone="ok" role="status">
      <p className="font-semibold">{t(`jobs.${type}.completed`)}</p>
      <p className="break-words text-muted">{t('contains', { name: backup.name, list })}</p>
    </Banner>
  );
}

/** Lists the volumes and images that a backup lacks. */
export function IncompleteBanner({ backup }: { readonly backup: Backup }) {
  const t = useTranslations('backups');
  return (
    <Banner tone="warn" role="alert">
      <p className="font-semibold break-words">{t('incomplete', { name: backup.name })}</p>
      <ul className="break-words text-muted">
        {failedParts(backup).map((part) => (
          <li key={part}>{part}</li>
        ))}
      </ul>
    </Banner>
  );
}
