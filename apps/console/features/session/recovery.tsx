'use client';

import type { ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { RaftView } from '@skep/contract';

import { useConnection } from '../../live/live.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { ManagerLinks } from './manager-links.tsx';

const COMMANDS = {
  restart: 'systemctl start skep',
  compare: 'curl -s --unix-socket /run/skep/skep.sock http://x/api/v1/cluster/raft',
  forceNewCluster: 'swarm init --force-new-cluster',
  addManagers: 'swarm join-token manager',
} as const;

/** Shows the steps of `docs/runbooks/lost-majority.md`. Anonymous visitors get no `raft`, and so no node names. */
export function Recovery({ raft }: { readonly raft?: RaftView }) {
  const t = useTranslations('recovery');
  const format = useFormatter();
  const { managers } = useConnection();
  const missing = raft?.members.filter(({ reachability }) => reachability === 'unreachable') ?? [];
  const local = raft?.members.find(({ nodeId }) => nodeId === raft.nodeId);
  return (
    <Panel title={t('title')}>
      <ol className="list-decimal space-y-5 pl-5 marker:font-semibold marker:text-muted">
        <Step title={t('restart')} command={COMMANDS.restart}>
          {missing.length === 0
            ? t('restartText')
            : t('restartNamed', { names: format.list(missing.map(({ name }) => name)) })}
        </Step>
        <Step title={t('partition')}>
          <Banner tone="warn">{t('partitionText')}</Banner>
        </Step>
        <Step title={t('choose')} command={COMMANDS.compare}>
          {raft === undefined
            ? t('chooseAnonymous')
            : t('chooseText', { name: local?.name ?? raft.nodeId, index: raft.appliedIndex })}{' '}
          {raft === undefined ? null : <ManagerLinks managers={managers} />}
        </Step>
        <Step title={t('keepOffline')}>{t('keepOfflineText')}</Step>
        <Step title={t('forceNewCluster')} command={COMMANDS.forceNewCluster}>
          <Banner tone="warn">{t('forceNewClusterText')}</Banner>
        </Step>
        <Step title={t('addManagers')} command={COMMANDS.addManagers}>
          {t('addManagersText')}
        </Step>
      </ol>
    </Panel>
  );
}

interface StepProps {
  readonly title: string;
  readonly command?: string;
  readonly children: ReactNode;
}

function Step({ title, command, children }: StepProps) {
  return (
    <li className="min-w-0">
      <p className="font-medium">{title}</p>
      <div className="mt-0.5 text-muted">{children}</div>
      {command === undefined ? null : (
        <div className="mt-2">
          <CopyField label={title} text={command} />
        </div>
      )}
    </li>
  );
}
