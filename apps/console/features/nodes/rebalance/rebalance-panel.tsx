'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RebalanceRun, TaskMove } from '@skep/model/rebalance';

import { call } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { useMutation } from '../../../api/use-request.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { TextTable, useStayReason } from './rebalance-tables.tsx';

const PlanDialog = lazyDialog(async () => (await import('./plan-dialog.tsx')).PlanDialog);
const SettingsDialog = lazyDialog(async () => (await import('./settings-dialog.tsx')).SettingsDialog);

/** Panel with the progress and the settings of rebalancing. */
export function RebalancePanel() {
  const t = useTranslations('rebalance');
  const [dialog, setDialog] = useState<'plan' | 'settings'>();
  const cancelBlocked = useBlocked('service.rebalance');
  const settingsBlocked = useBlocked('cluster.write');
  const { data, error, reload } = usePolling(
    'rebalance',
    (signal) => call('getRebalance', { signal }),
    (last) => (last?.run?.state === 'running' ? 1000 : 10_000),
  );
  const cancel = useMutation(async () => {
    await call('cancelRebalance').finally(reload);
  });
  const close = () => {
    setDialog(undefined);
    reload();
  };
  const problem = error ?? cancel.error;
  const { settings, run, recentMoves = 0, suspendedServices = [] } = data ?? {};
  return (
    <Panel
      title={t('title')}
      isSpaced
      actions={
        <>
          <Button blocked={settingsBlocked} onClick={() => setDialog('settings')}>
            {t('settings')}
          </Button>
          {run?.state === 'running' ? (
            <Button blocked={cancelBlocked} busy={cancel.isBusy} onClick={() => void cancel.run()}>
              {t('cancel')}
            </Button>
          ) : (
            <Button onClick={() => setDialog('plan')}>{t('open')}</Button>
          )}
        </>
      }
    >
      {problem === undefined ? null : <InlineProblem error={problem} />}
      {settings === undefined ? null : (
        <p className="text-muted">
          {settings.isAutomatic ? t('on', { used: recentMoves, max: settings.maxPerHour }) : t('off')}
        </p>
      )}
      {suspendedServices.length === 0 || settings?.isAutomatic !== true ? null : (
        <Banner tone="warn">{t('suspended', { services: suspendedServices.join(', ') })}</Banner>
      )}
      {run === undefined ? null : <Progress run={run} />}
      {dialog === 'plan' ? <PlanDialog onClose={close} /> : null}
      {dialog === 'settings' && settings !== undefined ? (
        <SettingsDialog settings={settings} onClose={close} />
      ) : null}
    </Panel>
  );
}

function Progress({ run: { state, moves, startedAtMs } }: { readonly run: RebalanceRun }) {
  const t = useTranslations('rebalance');
  const reasonText = useStayReason();
  const stateText = (move: TaskMove): string => {
    const cause =
      move.state === 'failed' || move.state === 'skipped' ? [reasonText(move.reason ?? ''), move.error] : [];
    return [t(`states.${move.state}`), ...cause].filter(Boolean).join(' · ');
  };
  const moved = moves.filter((move) => move.state === 'completed').length;
  return (
    <>
      <p>
        <span role="status">
          {t('progress', { state: t(`states.${state}`), moved, count: moves.length })}
        </span>{' '}
        <span className="text-muted">
          <RelTime atMs={startedAtMs} />
        </span>
      </p>
      <TextTable
        caption={t('moves')}
        header={[t('task'), t('from'), t('to'), t('state')]}
        rows={moves.map((move) => [
          `${move.service}.${String(move.slot)}`,
          move.fromNode,
          move.toNode,
          stateText(move),
        ])}
      />
    </>
  );
}
