'use client';

import { useTranslations } from 'use-intl';

import type { StackMoveView } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { StackOperationBanner } from '../../../components/cluster/stack-operation-banner.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import type { StackMove } from './use-stack-move.ts';

interface MoveStatusProps {
  readonly item: StackMoveView;
  readonly move: StackMove;
}

/** Shows the progress of a stack's move to another project, or why it did not complete. */
export function MoveStatus({ item, move: { destination, error, onChanged } }: MoveStatusProps) {
  const t = useTranslations('stackMove');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.write');
  const { stack, target, phase } = item;
  const isActive = item.endedAtMs === undefined;
  const cancellation = useConfirmation(() => ({
    title: t('cancel'),
    text: t('cancelText'),
    confirm: t('cancel'),
    cancel: c('close'),
    command: `swarm stack move ${stack} --cancel`,
    act: async () => {
      onChanged((await call('cancelStackMove', { params: { stack } })).item);
    },
  }));
  return (
    <div className="space-y-3 px-4 pb-3 sm:px-6">
      {isActive ? <InlineProblem error={error} /> : null}
      <StackOperationBanner
        // The title of a cancelled move already has its cause.
        operation={phase === 'cancelled' ? { ...item, error: undefined } : item}
        title={t(`phases.${phase}`)}
        subject={t('destination', { project: destination.project, target })}
        actions={
          isActive ? (
            <Button blocked={blocked} onClick={() => cancellation.open()}>
              {t('cancel')}
            </Button>
          ) : undefined
        }
      >
        {phase === 'failed' || phase === 'cancelled' ? <p>{t('unchanged')}</p> : null}
      </StackOperationBanner>
      {cancellation.dialog}
    </div>
  );
}
