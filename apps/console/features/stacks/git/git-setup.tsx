'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan, StackGitView } from '@skep/contract';

import { call, useSyncedCall } from '../../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../../api/use-request.ts';
import { PlanPanel } from '../../../components/changes/plan-panel.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { Form } from '../../../ui/controls/form.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem, toProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { GitFields } from './git-fields.tsx';
import { gitFormOf, sourceOf, toPatch, toDeployBody, type GitForm } from './git-form.ts';

interface GitSetupProps {
  /** Name of the stack. Empty until the user enters one. */
  readonly name: string;
  /** The existing configuration, when editing. */
  readonly view?: StackGitView;
  /** Shown above the other fields, for the name of a new stack. */
  readonly children?: ReactNode;
  readonly onCancel?: () => void;
  readonly onDone: () => void;
}

/** Returns the field errors of an API error by top-level field. */
function byField(error: unknown): Readonly<Record<string, string>> {
  const fields = error === undefined ? [] : (toProblem(error).errors ?? []);
  return Object.fromEntries(fields.map(({ path, message }) => [path.split(/[.[]/)[0] ?? '', message]));
}

/** Form that sets up or changes a stack's Git sync. A new source must be planned before it is deployed. */
export function GitSetup({ name, view, children, onCancel, onDone }: GitSetupProps) {
  const t = useTranslations('stackGit');
  const c = useTranslations('common');
  const p = useTranslations('plan');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const [form, setForm] = useState<GitForm>(() => gitFormOf(view));
  const [requestedSource, setRequestedSource] = useState<string>();
  const source = JSON.stringify([name, sourceOf(form)]);
  const isSameSource = view !== undefined && source === JSON.stringify([name, sourceOf(gitFormOf(view))]);
  const plan = useQuery<Plan>(requestedSource, (signal) =>
    call('planStackGit', { params: { stack: name }, body: sourceOf(form), signal }),
  );
  const planned = requestedSource === source ? currentData(plan) : undefined;
  const action = useMutation(async () => {
    const params = { stack: name };
    await (view === undefined
      ? syncedCall('deployStackGit', { params, body: toDeployBody(form) })
      : syncedCall('updateStackGit', { params, body: toPatch(form, view) }));
    onDone();
  });
  const blockedReason = () => {
    if (blocked !== undefined || isSameSource) {
      return blocked;
    }
    if (planned === undefined) {
      return t('planFirst');
    }
    return planned.blockers.length > 0 ? t('planFailed') : undefined;
  };
  const missing =
    name === '' ? t('nameMissing') : form.address.trim() === '' ? t('addressMissing') : undefined;
  const error = requestedSource === source ? plan.error : undefined;
  const errors = { ...byField(error), ...byField(action.error) };
  return (
    <Form
      className="grid min-h-0 flex-1 items-start gap-4 px-4 py-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]"
      canSubmit={missing === undefined && !isSameSource}
      onSubmit={() => setRequestedSource(source)}
    >
      <div className="min-w-0 space-y-4">
        {children}
        <GitFields form={form} onChange={setForm} errors={errors} storedVariables={view?.variables ?? []} />
      </div>
      <div className="min-w-0 lg:sticky lg:top-4">
        <Panel title={p('title')} isSpaced>
          <div aria-live="polite" aria-busy={plan.isLoading} className="space-y-3">
            {planned === undefined ? (
              <p className="text-muted">
                {plan.isLoading ? t('reading') : t(isSameSource ? 'sameSource' : 'planText')}
              </p>
            ) : (
              <PlanPanel plan={planned} />
            )}
            <InlineProblem error={error} />
          </div>
          <InlineProblem error={action.error} />
          <div className="flex flex-wrap gap-2">
            {isSameSource ? null : (
              <Button type="submit" busy={plan.isLoading} blocked={missing}>
                {t('showPlan')}
              </Button>
            )}
            <Button
              tone="primary"
              busy={action.isBusy}
              blocked={blockedReason()}
              onClick={() => void action.run()}
            >
              {view === undefined ? t('deployAndSync') : t('save')}
            </Button>
            {onCancel === undefined ? null : <Button onClick={onCancel}>{c('cancel')}</Button>}
          </div>
        </Panel>
      </div>
    </Form>
  );
}
