'use client';

import { useTranslations } from 'use-intl';

import type { ResponseOf, StackRestoreView } from '@skep/contract';

import { call } from '../../api/call.ts';
import type { PollingResult } from '../../api/use-polling.ts';
import { StackOperationBanner } from '../../components/cluster/stack-operation-banner.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

type LatestRestore = PollingResult<ResponseOf<'getStackRestore'>>;

export function StackRestoreStatus({
  restore: { data, error, reload },
}: {
  readonly restore: LatestRestore;
}) {
  return (
    <>
      <InlineProblem error={error} />
      {data?.item === undefined ? null : <RestoreBanner restore={data.item} onChanged={reload} />}
    </>
  );
}

function RestoreBanner({
  restore,
  onChanged,
}: {
  readonly restore: StackRestoreView;
  readonly onChanged: () => void;
}) {
  const t = useTranslations('stackBackups');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.backup');
  const { stack, sourceStack, backup, phase, endedAtMs, isPartial = false } = restore;
  const isRunning = endedAtMs === undefined;
  const verb = isRunning ? 'cancel' : 'abandon';
  const ending = useConfirmation((chosen: typeof verb) => ({
    title: t(chosen),
    text: t(chosen === 'cancel' ? 'cancelText' : 'abandonText'),
    confirm: t(chosen),
    cancel: c('close'),
    command: `swarm stack restore ${stack} --${chosen}`,
    act: async () => {
      await call('cancelStackRestore', { params: { stack }, body: { abandon: chosen === 'abandon' } });
      onChanged();
    },
  }));
  return (
    <StackOperationBanner
      operation={restore}
      title={t(`phases.${phase}`)}
      subject={t('source', { stack: sourceStack, backup })}
      isDamaged={isPartial}
      actions={
        isRunning || isPartial ? (
          <Button blocked={blocked} onClick={() => ending.open(verb)}>
            {t(verb)}
          </Button>
        ) : undefined
      }
    >
      {isPartial ? <p>{t('partial')}</p> : null}
      {ending.dialog}
    </StackOperationBanner>
  );
}
