'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackMovePlan, StackMoveView } from '@skep/contract';
import { projectOfName } from '@skep/model/project-names';

import { call } from '../../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner, Fact, FactsPanel, Warnings } from '../../../ui/layout/panel.tsx';
import { Loading } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useProjects } from '../../session/session.tsx';

interface MoveDialogProps {
  readonly stack: string;
  readonly onStarted: (move: StackMoveView | undefined) => void;
  readonly onClose: () => void;
}

/** Plans the move of a stack to another project, and starts it. */
export function MoveDialog({ stack, onStarted, onClose }: MoveDialogProps) {
  const t = useTranslations('stackMove');
  const projects = useProjects().map(({ name }) => name);
  const owner = projectOfName(stack, (each) => projects.includes(each));
  const others = projects.filter((name) => name !== owner);
  const [to, setTo] = useState(others[0] ?? '');
  const params = { stack };
  const dryRun = useQuery(to, (signal) => call('moveStack', { params, body: { to, dryRun: true }, signal }));
  const plan = currentData(dryRun)?.plan;
  const action = useMutation(async () => {
    if (plan === undefined) {
      return;
    }
    try {
      onStarted((await call('moveStack', { params, body: { to, digest: plan.digest } })).item);
      onClose();
    } catch (error: unknown) {
      // The stack may have changed, so the next attempt needs a new plan.
      dryRun.reload();
      throw error;
    }
  });
  return (
    <ActionDialog
      width="wide"
      title={t('title', { stack })}
      description={t('text')}
      confirm={t('confirm')}
      blocked={plan === undefined ? t('needsPlan') : undefined}
      action={dryRun.error === undefined ? action : { ...action, error: undefined }}
      planError={dryRun.error}
      command={`swarm stack move ${stack} --to ${to}`}
      onClose={onClose}
    >
      <SelectField
        label={t('project')}
        value={to}
        values={others}
        name={String}
        onChange={(project) => {
          action.clear();
          setTo(project);
        }}
      />
      <div aria-busy={dryRun.isLoading} className="space-y-3">
        {dryRun.isLoading ? <Loading rows={3} /> : null}
        <InlineProblem error={dryRun.error} />
        {dryRun.error === undefined ? null : <Button onClick={dryRun.reload}>{t('planAgain')}</Button>}
        {plan === undefined ? null : <MovePlan plan={plan} />}
      </div>
    </ActionDialog>
  );
}

function MovePlan({ plan: { target, services, volumes, warnings } }: { readonly plan: StackMovePlan }) {
  const t = useTranslations('stackMove');
  return (
    <>
      <Banner tone="warn">
        <p className="font-semibold">{t('downtime')}</p>
        <p>{t('downtimeText')}</p>
      </Banner>
      <FactsPanel title={t('plan', { target })}>
        <Fact name={t('services')}>
          {services.length === 0
            ? '–'
            : services.map(({ name, newName }) => <p key={name}>{t('rename', { name, newName })}</p>)}
        </Fact>
        <Fact name={t('data')}>
          {volumes.length === 0
            ? '–'
            : volumes.map(({ name, newName, node, nodeId, isCopied }) => (
                <p key={`${nodeId}/${name}`}>
                  {t(name === newName ? 'keepOn' : isCopied ? 'copyOn' : 'renameOn', { name, newName, node })}
                </p>
              ))}
          {volumes.some(({ isCopied }) => isCopied) ? <p className="text-muted">{t('oldVolumes')}</p> : null}
        </Fact>
      </FactsPanel>
      <Warnings warnings={warnings} />
    </>
  );
}
