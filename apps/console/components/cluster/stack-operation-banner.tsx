'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { StackRestoreView } from '@skep/contract';

import { isActive } from '../../api/use-volumes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { TransferProgress } from './transfer-progress.tsx';

const TONES = {
  copying: 'go',
  stopping: 'go',
  switching: 'go',
  completed: 'ok',
  failed: 'bad',
  cancelled: 'off',
} as const;

interface StackOperationBannerProps {
  readonly operation: Pick<StackRestoreView, 'phase' | 'transfers' | 'error' | 'createdAtMs' | 'endedAtMs'>;
  /** The name of the phase. */
  readonly title: string;
  /** The source or the destination. */
  readonly subject: string;
  /** Shows the banner as an error in every phase. */
  readonly isDamaged?: boolean;
  readonly actions?: ReactNode;
  readonly children?: ReactNode;
}

/** Shows the phase, the error and the active transfers of a stack's restore or move. */
export function StackOperationBanner(props: StackOperationBannerProps) {
  const { operation, title, subject, isDamaged = false, actions, children } = props;
  const { phase, transfers, error, createdAtMs, endedAtMs } = operation;
  const t = useTranslations('storage');
  // The transfers of a cancelled operation end a moment after it.
  const running = endedAtMs === undefined ? transfers.filter(isActive) : [];
  return (
    <Banner tone={isDamaged ? 'bad' : TONES[phase]} actions={actions}>
      <p role="status" className="font-semibold">
        {title}
      </p>
      <p className="break-words text-muted">
        {subject} · <RelTime atMs={endedAtMs ?? createdAtMs} />
      </p>
      {error === undefined ? null : <p className="break-words">{error}</p>}
      {children}
      {running.map((transfer) => (
        <div key={transfer.id} className="mt-2 break-words">
          <p>
            {transfer.volumes.join(', ')} ({transfer.to.node})
          </p>
          <TransferProgress transfer={transfer} />
          {transfer.error === undefined ? null : (
            <p className="text-xs">{t('retrying', { error: transfer.error })}</p>
          )}
        </div>
      ))}
    </Banner>
  );
}
