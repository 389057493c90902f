'use client';

import { useTranslations } from 'use-intl';

import type { ResponseOf, StackRestoreView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling, type PollingResult } from '../../api/use-polling.ts';
import { isActive } from '../../api/use-volumes.ts';
import { TransferProgress } from '../../components/cluster/transfer-progress.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

type LatestRestore = PollingResult<ResponseOf<'getStackRestore'>>;

const IDLE_INTERVAL_MS = 10_000;
const ACTIVE_INTERVAL_MS = 1_000;
const TONES = {
  copying: 'go',
  stopping: 'go',
  switching: 'go',
  completed: 'ok',
  failed: 'bad',
  cancelled: 'off',
} as const;

/** Polls the latest restore into a stack, faster while it is active. */
export function useStackRestore(stack: string): LatestRestore {
  return usePolling<ResponseOf<'getStackRestore'>>(
    stack,
    (signal) => call('getStackRestore', { params: { stack }, signal }),
    (data) =>
      data?.item !== undefined && data.item.endedAtMs === undefined ? ACTIVE_INTERVAL_MS : IDLE_INTERVAL_MS,
  );
}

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
  const s = useTranslations('storage');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.backup');
  const { stack, sourceStack, backup, phase, transfers, error, endedAtMs, isPartial = false } = restore;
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
    <Banner
      tone={isPartial ? 'bad' : TONES[phase]}
      actions={
        isRunning || isPartial ? (
          <Button blocked={blocked} onClick={() => ending.open(verb)}>
            {t(verb)}
          </Button>
        ) : undefined
      }
    >
      <p role="status" className="font-semibold">
        {t(`phases.${phase}`)}
      </p>
      <p className="break-words text-muted">
        {t('source', { stack: sourceStack, backup })} · <RelTime atMs={endedAtMs ?? restore.createdAtMs} />
      </p>
      {error === undefined ? null : <p className="break-words">{error}</p>}
      {isPartial ? <p>{t('partial')}</p> : null}
      {transfers.filter(isActive).map((transfer) => (
        <div key={transfer.id} className="mt-2 break-words">
          <p>
            {transfer.volumes.join(', ')} ({transfer.to.node})
          </p>
          <TransferProgress transfer={transfer} />
          {transfer.error === undefined ? null : (
            <p className="text-xs">{s('retrying', { error: transfer.error })}</p>
          )}
        </div>
      ))}
      {ending.dialog}
    </Banner>
  );
}
