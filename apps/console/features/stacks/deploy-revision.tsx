'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BodyOf, Plan } from '@skep/contract';

import { call, useSyncedCall } from '../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../api/use-request.ts';
import { PlanPanel, isDrifted } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { useRows } from '../../live/live.tsx';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

interface DeployRevisionProps {
  readonly name: string;
  readonly revision: number;
  /** The deployed revision. Deploying it again reverts drift. */
  readonly current: number;
  /** With the current revision: undoes the failed update of a service, and keeps other drift. */
  readonly isRollback?: boolean;
  readonly onClose: () => void;
}

/** Dialog that previews and deploys a stack revision. */
export function DeployRevision({
  name,
  revision,
  current,
  isRollback = false,
  onClose,
}: DeployRevisionProps) {
  const t = useTranslations('revisions');
  const p = useTranslations('plan');
  const syncedCall = useSyncedCall();
  const isRedeploy = revision === current && !isRollback;
  const isUndo = revision === current && isRollback;
  const [isReset, setReset] = useState(isRedeploy);
  const [message, setMessage] = useState('');
  const isFromGit = useRows('stacks').find((stack) => stack.name === name)?.git !== undefined;
  const target = {
    ...(isUndo ? { rollback: true as const } : { revision }),
    ...(isReset ? { reset: true } : {}),
  };
  const plan = useQuery<Plan>(JSON.stringify([name, target, current]), (signal) =>
    call('planStack', { params: { stack: name }, body: target, signal }),
  );
  const planned = currentData(plan);
  const action = useMutation(async () => {
    await syncedCall('deployStack', {
      params: { stack: name },
      body: {
        ...target,
        ...(planned === undefined ? {} : { planId: planned.planId }),
        ...(message.trim() === '' ? {} : { message: message.trim() }),
      },
    }).catch((error: unknown) => {
      plan.reload();
      throw error;
    });
    onClose();
  });
  const confirmLabel = isRedeploy ? t('redeploy') : t('rollbackTo', { revision });
  const pendingReason = plan.error === undefined ? p('planning') : t('planFailed');
  return (
    <ActionDialog
      width="wide"
      title={isRedeploy ? t('redeployTitle', { name }) : t('dialog', { name, revision })}
      description={isRedeploy ? t('redeployText', { revision }) : t('dialogText')}
      confirm={confirmLabel}
      blocked={
        planned === undefined ? pendingReason : planned.blockers.length > 0 ? t('planFailed') : undefined
      }
      action={{ ...action, error: plan.error ?? action.error }}
      command={commandOf(name, target)}
      onClose={onClose}
    >
      {isFromGit ? <Banner tone="warn">{t('syncsFromGit')}</Banner> : null}
      <PlanRegion isLoading={plan.isLoading}>
        {plan.data === undefined && plan.error === undefined ? (
          <p className="text-muted">{p('planning')}</p>
        ) : null}
        {plan.data === undefined || plan.error !== undefined ? null : <PlanPanel plan={plan.data} />}
      </PlanRegion>
      {isRedeploy || !(planned?.actions.some(isDrifted) === true || isReset) ? null : (
        <Checkbox label={t('reset')} hint={t('resetHint')} checked={isReset} onChange={setReset} />
      )}
      <TextField
        label={t('message')}
        hint={t('messageHint')}
        maxLength={1000}
        value={message}
        onChange={setMessage}
      />
    </ActionDialog>
  );
}

function commandOf(name: string, { revision, reset }: BodyOf<'planStack'>): string {
  const selection = revision === undefined ? '' : ` --revision ${String(revision)}`;
  return `swarm stack rollback${selection}${reset === true ? ' --reset' : ''} ${name}`;
}
