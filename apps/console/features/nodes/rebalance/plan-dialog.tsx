'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { TextTable, useStayReason } from './rebalance-tables.tsx';

/** The plan should not change while the user reads it. The manager rejects an outdated one. */
const REFRESH_MS = 600_000;

/** Dialog that shows the plan of a rebalance and starts it. */
export function PlanDialog({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('rebalance');
  const reasonText = useStayReason();
  const denied = useBlocked('service.rebalance');
  const { data, error, reload } = usePolling(
    'plan',
    (signal) => call('planRebalance', { body: {}, signal }),
    REFRESH_MS,
  );
  const { moves = [], nodes = [], staying = [], isTruncated = false } = data ?? {};
  const action = async () => {
    const body = { moves: moves.map(({ taskId, toNodeId }) => ({ taskId, toNodeId })) };
    await call('startRebalance', { body }).catch((failure: unknown) => {
      reload();
      throw failure;
    });
  };
  const emptyText = t(data === undefined ? 'planning' : 'balanced');
  return (
    <ActionDialog
      width="wide"
      title={t('planTitle')}
      description={t('planText')}
      confirm={t('confirm', { count: moves.length })}
      blocked={denied ?? (moves.length === 0 ? emptyText : undefined)}
      command="swarm rebalance"
      action={action}
      onClose={onClose}
    >
      {error === undefined ? null : <InlineProblem error={error} />}
      {moves.length === 0 && error === undefined ? <p role="status">{emptyText}</p> : null}
      {isTruncated ? <p>{t('truncated')}</p> : null}
      <TextTable
        caption={t('moves')}
        header={[t('task'), t('from'), t('to')]}
        rows={moves.map(({ service, slot, fromNode, toNode }) => [
          `${service}.${String(slot)}`,
          fromNode,
          toNode,
        ])}
      />
      <TextTable
        caption={t('perNode')}
        header={[t('node'), t('before'), t('after')]}
        rows={nodes.map(({ name, before, after }) => [name, String(before), String(after)])}
      />
      <TextTable
        caption={t('staying')}
        header={[t('service'), t('tasks'), t('reason')]}
        rows={staying.map(({ service, count, reason }) => [service, String(count), reasonText(reason)])}
      />
    </ActionDialog>
  );
}
