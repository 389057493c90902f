'use client';

import { useEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan, StackGitView } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../../api/use-request.ts';
import { PlanPanel } from '../../../components/changes/plan-panel.tsx';
import { RestoredDraft } from '../../../components/changes/restored-draft.tsx';
import { StackNameField } from '../../../components/changes/stack-name-field.tsx';
import type { Draft } from '../../../edit/drafts/use-draft.ts';
import { useLeaveGuard } from '../../../ui/browser/leave-guard.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { Form } from '../../../ui/controls/form.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { Loading } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { StackBuilds } from '../../builds/stack-builds.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { useUserDraft } from '../../session/use-user-draft.ts';
import type { SyncStatus } from './follow-sync.ts';
import { GitFields } from './git-fields.tsx';
import {
  gitFormOf,
  hasInvalidTimeout,
  variablesProblem,
  redactGitDraft,
  toDeployBody,
  toPatch,
  toPlanBody,
  type GitDraft,
  type GitForm,
} from './git-form.ts';
import { SyncBanner } from './sync-banner.tsx';
import { useGitSync } from './use-git-sync.ts';

interface GitSetupProps {
  /** Name of an existing stack. Without it, the form asks for a name. */
  readonly name?: string;
  /** The existing configuration, when editing. */
  readonly view?: StackGitView;
  readonly onCancel?: () => void;
  readonly onDone: (name: string) => void;
}

/** Plans the form's source on request, and returns why the form cannot be planned or saved yet. */
function useGitPlan(name: string, form: GitForm, base: StackGitView | undefined) {
  const t = useTranslations('stackGit');
  const [requestedSource, setRequestedSource] = useState<string>();
  const source = JSON.stringify([name, toPlanBody(form, base)]);
  const isSameSource =
    base !== undefined && source === JSON.stringify([name, toPlanBody(gitFormOf(base), base)]);
  const query = useQuery<Plan>(requestedSource, (signal) =>
    call('planStackGit', { params: { stack: name }, body: toPlanBody(form, base), signal }),
  );
  const planned = requestedSource === source ? currentData(query) : undefined;
  const invalid =
    (name === '' ? t('nameMissing') : undefined) ??
    (form.address.trim() === '' ? t('addressMissing') : undefined) ??
    variablesProblem(form.variables) ??
    (hasInvalidTimeout(form) ? t('invalidTimeout') : undefined);
  const unplanned =
    planned === undefined ? t('planFirst') : planned.blockers.length > 0 ? t('planFailed') : undefined;
  return {
    planned,
    isSameSource,
    invalid,
    blocked: invalid ?? (isSameSource ? undefined : unplanned),
    isLoading: query.isLoading,
    error: requestedSource === source ? query.error : undefined,
    request: () => (requestedSource === source ? query.reload() : setRequestedSource(source)),
  };
}

/** Form that sets up or changes a stack's Git sync. A new source must be planned before it is deployed. */
export function GitSetup(props: GitSetupProps) {
  const t = useTranslations('stackGit');
  const { name, view } = props;
  const [initial] = useState<GitDraft>(() => ({ name: '', form: gitFormOf(view), base: view }));
  const draft = useUserDraft(name === undefined ? 'git' : `stack/${name}/git`, initial, redactGitDraft);
  useLeaveGuard(draft.hasSecrets);
  if (draft.value === undefined) {
    return <Loading />;
  }
  return (
    <>
      <div className="space-y-3 px-4 pt-4 empty:hidden sm:px-6">
        {draft.restoredAtMs === undefined ? null : (
          <RestoredDraft savedAtMs={draft.restoredAtMs} onDiscard={draft.discard} />
        )}
        {draft.lostSecrets ? (
          <Banner tone="warn" role="status">
            {t('secretsLost')}
          </Banner>
        ) : null}
      </div>
      <GitSetupForm {...props} draft={draft} value={draft.value} />
    </>
  );
}

interface GitSetupFormProps extends GitSetupProps {
  readonly draft: Pick<Draft<GitDraft>, 'set' | 'done'>;
  readonly value: GitDraft;
}

function GitSetupForm({ name: fixedName, view, draft, value, onCancel, onDone }: GitSetupFormProps) {
  const t = useTranslations('stackGit');
  const c = useTranslations('common');
  const p = useTranslations('plan');
  const blocked = useBlocked('stack.write');
  const name = fixedName ?? value.name.trim();
  const { form } = value;
  // A draft can outlive the Git sync that it changes.
  const base = view === undefined ? undefined : value.base;
  const plan = useGitPlan(name, form, base);
  const { status, follow } = useGitSync(name);
  const action = useMutation(async () => {
    const params = { stack: name };
    const { stack = name } = await follow(
      base === undefined
        ? call('deployStackGit', { params, body: toDeployBody(form) })
        : call('updateStackGit', { params, body: toPatch(form, base, view) }),
    );
    draft.done();
    onDone(stack);
  });
  const cancel = () => {
    // A running sync can still fail, and its input is then needed again.
    if (!action.isBusy) {
      draft.done();
    }
    onCancel?.();
  };
  return (
    <Form
      className="grid min-h-0 flex-1 content-start items-start gap-4 px-4 py-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]"
      canSubmit={plan.invalid === undefined && !plan.isSameSource && !action.isBusy}
      error={action.error ?? plan.error}
      onSubmit={plan.request}
    >
      {status === undefined ? null : (
        <SyncProgress key={status.id} status={status} isRunning={action.isBusy} error={action.error} />
      )}
      <fieldset disabled={action.isBusy} className="min-w-0 space-y-4 disabled:opacity-70">
        {fixedName === undefined ? (
          <StackNameField
            autoFocus
            value={value.name}
            onChange={(text) => draft.set({ ...value, name: text })}
          />
        ) : null}
        <GitFields
          form={form}
          onChange={(next) => draft.set({ ...value, form: next })}
          storedVariables={base?.variables ?? []}
        />
      </fieldset>
      <div className="min-w-0 lg:sticky lg:top-4">
        <Panel title={p('title')} isSpaced>
          <GitPlan plan={plan} />
          {status === undefined ? <InlineProblem error={action.error} /> : null}
          <div className="flex flex-wrap gap-2">
            {plan.isSameSource ? null : (
              <Button type="submit" busy={plan.isLoading || action.isBusy} blocked={plan.invalid}>
                {t('showPlan')}
              </Button>
            )}
            <Button
              tone="primary"
              busy={action.isBusy}
              blocked={blocked ?? plan.blocked}
              onClick={() => void action.run()}
            >
              {base === undefined ? t('deployAndSync') : t('save')}
            </Button>
            {onCancel === undefined ? null : (
              <Button onClick={cancel}>{c(action.isBusy ? 'close' : 'cancel')}</Button>
            )}
          </div>
        </Panel>
      </div>
    </Form>
  );
}

function GitPlan({ plan }: { readonly plan: ReturnType<typeof useGitPlan> }) {
  const t = useTranslations('stackGit');
  return (
    <div aria-live="polite" aria-busy={plan.isLoading} className="space-y-3">
      {plan.planned === undefined ? (
        <p className="text-muted">
          {plan.isLoading ? t('reading') : t(plan.isSameSource ? 'sameSource' : 'planText')}
        </p>
      ) : (
        <PlanPanel plan={plan.planned} />
      )}
      <InlineProblem error={plan.error} />
    </div>
  );
}

interface SyncProgressProps {
  readonly status: SyncStatus & { readonly stack: string };
  readonly isRunning: boolean;
  readonly error: unknown;
}

/** Shows the builds of the form's sync. It takes the focus, because the button that started it can be far below. */
function SyncProgress({ status: { stack, commit, builds }, isRunning, error }: SyncProgressProps) {
  const [selected, setSelected] = useState('');
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => box.current?.focus(), []);
  return (
    <div ref={box} tabIndex={-1} className="col-span-full min-w-0 space-y-4 outline-none">
      {isRunning ? <SyncBanner commit={commit} /> : <InlineProblem error={error} />}
      {isRunning || builds.length > 0 ? (
        <StackBuilds
          stack={stack}
          ids={builds}
          version={JSON.stringify([builds, isRunning])}
          selected={selected}
          onSelect={setSelected}
        />
      ) : null}
    </div>
  );
}
