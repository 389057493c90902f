'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumeTransferView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { isActive, type Transfers } from '../../api/use-volumes.ts';
import { TransferProgress } from '../../components/cluster/transfer-progress.tsx';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';

const RECENT_MAX = 3;

const ENDED: Partial<Record<VolumeTransferView['phase'], Omit<ViewState, 'label'>>> = {
  completed: { family: 'ok', glyph: 'complete' },
  failed: { family: 'bad', glyph: 'failed' },
  cancelled: { family: 'off', glyph: 'stopped' },
};

const ROUTES = {
  move: 'moveRoute',
  restore: 'restoreRoute',
  convert: 'convertRoute',
  switchover: 'switchoverRoute',
  failover: 'failoverRoute',
} as const;

interface TransferListProps {
  readonly transfers: Transfers;
  readonly filter?: (transfer: VolumeTransferView) => boolean;
}

/** Panel that lists active transfers, then recent ones. Hidden if there are none. */
export function TransferList({ transfers, filter = () => true }: TransferListProps) {
  const t = useTranslations('storage');
  const [areAllShown, setAllShown] = useState(false);
  const items = transfers.data?.items.filter(filter) ?? [];
  const ended = items.filter((item) => !isActive(item));
  const shown = [...items.filter(isActive), ...(areAllShown ? ended : ended.slice(0, RECENT_MAX))];
  if (items.length === 0 && transfers.error === undefined) {
    return null;
  }
  return (
    <Panel
      title={t('transfers')}
      isFlush
      actions={
        shown.length === items.length ? null : (
          <Button tone="ghost" onClick={() => setAllShown(true)}>
            {t('showAll', { count: items.length })}
          </Button>
        )
      }
    >
      <div className="px-4 py-2 empty:hidden">
        <InlineProblem error={transfers.error} />
      </div>
      <ul className="divide-y divide-line/60">
        {shown.map((transfer) => (
          <TransferLine key={transfer.id} transfer={transfer} onCancelled={transfers.reload} />
        ))}
      </ul>
    </Panel>
  );
}

interface TransferLineProps {
  readonly transfer: VolumeTransferView;
  readonly onCancelled: () => void;
}

function TransferLine({ transfer, onCancelled }: TransferLineProps) {
  const t = useTranslations('storage');
  const c = useTranslations('common');
  const blocked = useBlocked('volume.write');
  const { id, volumes, from, to, phase, services, error, isCancelRequested = false } = transfer;
  const cancelMutation = useMutation(async () => {
    await call('cancelVolumeTransfer', { params: { transfer: id } });
    onCancelled();
  });
  const isRunning = isActive(transfer);
  return (
    <li className="space-y-1.5 px-4 py-2">
      <div className="flex min-h-7 flex-wrap items-center gap-x-3 gap-y-1">
        <StateBadge
          state={{ family: 'go', glyph: 'updating', ...ENDED[phase], label: `transfer.${phase}` }}
          className="min-w-24"
        />
        {volumes.map((name) => (
          <EntityLink key={name} href={routes.volume({ name })} className="break-all">
            {name}
          </EntityLink>
        ))}
        <span className="min-w-40 flex-1 text-muted">
          {t(ROUTES[transfer.set?.kind ?? transfer.type], { from: from?.node ?? '', to: to.node })}
          {services.length === 0 ? null : ` · ${services.join(', ')}`}
        </span>
        <span className="text-xs text-muted">
          <RelTime atMs={transfer.endedAtMs ?? transfer.createdAtMs} />
        </span>
        {isRunning ? (
          <Button
            blocked={blocked ?? (phase === 'switching' ? t('tooLate') : undefined)}
            busy={cancelMutation.isBusy || isCancelRequested}
            onClick={() => void cancelMutation.run()}
          >
            {isCancelRequested ? t('cancelling') : c('cancel')}
          </Button>
        ) : null}
      </div>
      {isRunning ? <TransferProgress transfer={transfer} /> : null}
      {error === undefined ? null : (
        <p className={`text-xs break-words ${isRunning ? 'text-warn' : 'text-bad'}`}>
          {isRunning ? t('retrying', { error }) : error}
        </p>
      )}
      <InlineProblem error={cancelMutation.error} />
    </li>
  );
}
