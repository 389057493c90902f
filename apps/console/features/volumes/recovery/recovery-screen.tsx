'use client';

import { useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { isPromotable } from '@skep/reasons';

import { call } from '../../../api/call.ts';
import { useBackupJob } from '../../../api/use-backup-job.ts';
import { useQuery } from '../../../api/use-request.ts';
import { usePlacements, useTransfers, useVolumeSets } from '../../../api/use-volumes.ts';
import { routes } from '../../../navigation/routes.ts';
import { Button, LinkButton } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Page } from '../../../ui/layout/page.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { BackupJobStatus } from '../../backups/backup-job-status.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { useCan } from '../../session/session.tsx';
import { ProblemBanner } from '../recovery-notice.tsx';
import { ReplicationPanel, isPrimaryLost } from '../replication/replication-panel.tsx';
import { TransferList } from '../transfer-list.tsx';
import { RecoveryPlan } from './recovery-plan.tsx';

/** Page that guides the recovery of a lost node or cluster: promote standbys, restore volumes, restore images, resume backups. */
export function RecoveryScreen() {
  const t = useTranslations('storage');
  const v = useTranslations('volumes');
  const r = useTranslations('replication');
  const node = useSearchParams().get('node') ?? '';
  const placements = usePlacements();
  const transfers = useTransfers(placements.reload);
  const { data, error, reload } = placements;
  const reloadAll = () => {
    reload();
    transfers.reload();
  };
  const sets = useVolumeSets(reloadAll);
  const allLost = data?.items.filter(({ state }) => state === 'unavailable') ?? [];
  const lost = allLost.filter((copy) => node === '' || copy.nodeId === node || copy.node === node);
  // A standby has newer data than any backup.
  const unreplicated = lost.filter(({ standbys = [] }) => !standbys.some(isPromotable));
  const promotable = (sets.data?.items ?? [])
    .filter((set) => isPrimaryLost(set) && set.standbys.some(isPromotable))
    .filter(({ primary }) => node === '' || primary?.nodeId === node || primary?.node === node);
  return (
    <Page
      title={t('recovery')}
      width="reading"
      crumbs={[{ label: v('title'), href: routes.volumes() }]}
      actions={
        lost.length === allLost.length ? null : (
          <LinkButton href={routes.recovery()}>{t('allLost', { count: allLost.length })}</LinkButton>
        )
      }
    >
      {data !== undefined ? (
        <div className="space-y-4 px-4 pb-4 sm:px-6">
          <InlineProblem error={error} />
          <ProblemBanner placements={data} />
          <InlineProblem error={unreplicated.length < lost.length ? sets.error : undefined} />
          {promotable.map((set) => (
            <ReplicationPanel
              key={set.id}
              set={set}
              placements={data.items}
              title={r('recoveryTitle', { name: set.volumes.join(', ') })}
              onPromoted={sets.reload}
            />
          ))}
          {lost.length + promotable.length > 0 ? null : (
            <Banner tone="ok" role="status">
              {node === '' ? t('noneLost') : t('noneLostOnNode')}
            </Banner>
          )}
          {unreplicated.length === 0 ? null : (
            <RecoveryPlan lost={unreplicated} node={node} onStarted={reloadAll} />
          )}
          <TransferList
            transfers={transfers}
            filter={({ type, set }) => type === 'restore' || set?.kind === 'failover'}
          />
          <RestoreImages />
          {data.recoverySinceMs === undefined ? null : (
            <ResumeBackups sinceMs={data.recoverySinceMs} lost={allLost.length} onDone={reload} />
          )}
        </div>
      ) : (
        <Pending query={{ error, reload }} errorTitle={v('failed')} />
      )}
    </Page>
  );
}

function RestoreImages() {
  const t = useTranslations('storage');
  const blocked = useBlocked('cluster.backup');
  const backups = useQuery(useCan('cluster.read') ? 'backups' : undefined, (signal) =>
    call('listBackups', { signal }),
  );
  const job = useBackupJob(backups.reload);
  const backup = backups.data?.items.find(
    ({ error, images = [] }) => error === undefined && images.some((image) => image.error === undefined),
  );
  const confirmation = useConfirmation((name: string) => ({
    title: t('restoreImages'),
    text: t('imagesText'),
    confirm: t('restoreImages'),
    command: `swarm backup restore-images ${name}`,
    act: () => job.start({ type: 'restore-images', name }),
  }));
  if (backups.data === undefined) {
    return <InlineProblem error={backups.error} />;
  }
  const names = backup?.images?.filter(({ error }) => error === undefined).map(({ name }) => name) ?? [];
  return (
    <Panel title={t('images')}>
      {backup === undefined ? (
        <p className="text-muted">{t('noImages')}</p>
      ) : (
        <div className="space-y-3">
          <p className="text-muted">{t('imagesText')}</p>
          <p className="break-words">
            <code>{names.join(', ')}</code> · {t('backedUp')} <RelTime atMs={backup.endedAtMs} />
          </p>
          <BackupJobStatus job={job} />
          <Button blocked={blocked} busy={job.isBusy} onClick={() => confirmation.open(backup.name)}>
            {t('restoreImages')}
          </Button>
          {confirmation.dialog}
        </div>
      )}
    </Panel>
  );
}

interface ResumeBackupsProps {
  readonly sinceMs: number;
  readonly lost: number;
  readonly onDone: () => void;
}

function ResumeBackups({ sinceMs, lost, onDone }: ResumeBackupsProps) {
  const t = useTranslations('storage');
  const blocked = useBlocked('cluster.backup');
  const resumption = useConfirmation(() => ({
    title: t('resume'),
    text: t('resumeText', { count: lost }),
    confirm: t('resume'),
    command: 'swarm recover --finish',
    act: async () => {
      await call('endRecovery');
      onDone();
    },
  }));
  return (
    <Panel title={t('inRecovery')} isSpaced>
      <p className="text-muted">
        {t('inRecoveryText')} {t('restoredAt')} <RelTime atMs={sinceMs} />
      </p>
      <Button blocked={blocked} onClick={() => resumption.open()}>
        {t('resume')}
      </Button>
      {resumption.dialog}
    </Panel>
  );
}
