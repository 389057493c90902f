'use client';

import { useSearchParams } from 'next/navigation';
import { useEffect, useMemo, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import { call, useSyncedCall } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { currentData, useMutation } from '../../api/use-request.ts';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { RestoredDraft } from '../../components/changes/restored-draft.tsx';
import { toSpec } from '../../edit/service/form-to-spec.ts';
import { completeForm } from '../../edit/service/migrations/complete-form.ts';
import { EMPTY_FORM, type ServiceForm } from '../../edit/service/service-form.ts';
import { useCrumbs } from '../../navigation/crumbs.ts';
import { LazyBoundary, lazyNamed, lazyPanel, usePreload } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { useUserDraft } from '../session/use-user-draft.ts';
import { focusFirstError, useFieldErrors } from './field-errors.ts';

const CliCommand = lazyNamed(async () => (await import('./cli-command.tsx')).CliCommand);
const DeployFields = lazyPanel(async () => (await import('./deploy-fields.tsx')).DeployFields);
const EditScreen = lazyNamed(async () => (await import('./edit-screen.tsx')).EditScreen);
const PlanPanel = lazyPanel(async () => (await import('../../components/changes/plan-panel.tsx')).PlanPanel);
const PANELS = [DeployFields, PlanPanel];
const Rollout = lazyNamed(async () => (await import('./rollout.tsx')).Rollout);

const PLAN_DEBOUNCE_MS = 400;

/** Page that creates a service (`/deploy`) or edits one (`/deploy?service=web`). */
export function DeployScreen() {
  const service = useSearchParams().get('service');
  const t = useTranslations('deploy');
  const forbidden = useForbidden('service.write');
  if (forbidden !== undefined) {
    return (
      <Page title={t('title')}>
        <Empty title={t('forbidden')}>{forbidden}</Empty>
      </Page>
    );
  }
  return service === null ? (
    <NewServiceScreen />
  ) : (
    <LazyBoundary fallback={<Loading />}>
      <EditScreen key={service} />
    </LazyBoundary>
  );
}

/** Shows the form for a new service beside its plan. After the deploy, the progress replaces the plan. */
function NewServiceScreen() {
  const t = useTranslations('deploy');
  const crumbs = useCrumbs();
  const draft = useUserDraft<ServiceForm>('deploy', EMPTY_FORM);
  const [deployed, setDeployed] = useState<string>();
  usePreload(PANELS);
  return (
    <Page title={t('title')} crumbs={crumbs} width="reading">
      {draft.restoredAtMs === undefined ? null : (
        <div className="px-4 pb-4 sm:px-6">
          <RestoredDraft savedAtMs={draft.restoredAtMs} onDiscard={draft.discard} />
        </div>
      )}
      {draft.value === undefined ? (
        <Loading />
      ) : (
        <LazyBoundary fallback={<Loading />}>
          <Form
            form={completeForm(draft.value)}
            onChange={draft.set}
            deployed={deployed}
            onDeployed={(name) => {
              draft.done();
              setDeployed(name);
            }}
            onAnother={() => {
              setDeployed(undefined);
              draft.discard();
            }}
          />
        </LazyBoundary>
      )}
    </Page>
  );
}

interface FormProps {
  readonly form: ServiceForm;
  readonly onChange: (form: ServiceForm) => void;
  readonly deployed: string | undefined;
  readonly onDeployed: (name: string) => void;
  readonly onAnother: () => void;
}

function Form({ form, onChange, deployed, onDeployed, onAnother }: FormProps) {
  const t = useTranslations('deploy');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const formRef = useRef<HTMLFormElement>(null);
  const [isSubmitted, setSubmitted] = useState(false);
  const { spec, errors } = useMemo(() => toSpec(form), [form]);
  const planQuery = usePlanQuery<Plan>(
    errors.length > 0 ? undefined : JSON.stringify(spec),
    (signal) => call('createPlan', { body: { kind: 'service', spec }, signal }),
    PLAN_DEBOUNCE_MS,
  );
  const action = useMutation(async () => {
    const { item } = await syncedCall('createService', { body: spec });
    return item.spec.name;
  });
  const shownErrors = errors.filter((error) => isSubmitted || error.code !== 'missing');
  const fieldErrors = useFieldErrors(form, shownErrors, planQuery, action.error);

  const submit = async () => {
    setSubmitted(true);
    if (errors.length > 0 || (currentData(planQuery)?.blockers.length ?? 0) > 0) {
      focusFirstError(formRef.current);
      return;
    }
    const name = await action.run();
    if (name === undefined) {
      focusFirstError(formRef.current);
    } else {
      onDeployed(name);
    }
  };
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isInDialog = event.target instanceof Element && event.target.closest('[role=dialog]') !== null;
      if ((event.metaKey || event.ctrlKey) && event.key === 'Enter' && !isInDialog) {
        formRef.current?.requestSubmit();
      }
    };
    window.addEventListener('keydown', onKey);
    return () => {
      window.removeEventListener('keydown', onKey);
    };
  }, []);

  return (
    <form
      ref={formRef}
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        if (blocked === undefined && deployed === undefined) {
          void submit();
        }
      }}
      className="grid items-start gap-4 px-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]"
    >
      <fieldset disabled={deployed !== undefined} className="min-w-0 space-y-4">
        <legend className="sr-only">{t('title')}</legend>
        <DeployFields form={form} onChange={onChange} errors={fieldErrors} />
      </fieldset>
      <div className="min-w-0 space-y-4 lg:sticky lg:top-4">
        {deployed === undefined ? (
          <Panel title={t('plan')} isSpaced>
            <PlanRegion isLoading={planQuery.isLoading}>
              {errors.length > 0 ? (
                <p className="text-muted">
                  {form.image.trim() === '' ? t('planEmpty') : t('planErrors', { count: errors.length })}
                </p>
              ) : null}
              {planQuery.data === undefined ? null : (
                <LazyBoundary>
                  <PlanPanel plan={planQuery.data} />
                </LazyBoundary>
              )}
              {errors.length === 0 && planQuery.data === undefined && planQuery.error === undefined ? (
                <p className="text-muted">{t('planning')}</p>
              ) : null}
              {errors.length === 0 ? <InlineProblem error={planQuery.error} /> : null}
            </PlanRegion>
            {isSubmitted && errors.length > 0 ? (
              <p role="alert" className="font-medium text-bad">
                {t('planErrors', { count: errors.length })}
              </p>
            ) : null}
            <InlineProblem error={action.error} />
            <Button
              type="submit"
              tone="primary"
              busy={action.isBusy}
              blocked={blocked}
              className="h-9! w-full"
            >
              {form.mode === 'replicated'
                ? t('apply', { count: form.replicas })
                : t(form.mode === 'job' ? 'applyJob' : 'applyGlobal')}
            </Button>
            <LazyBoundary>
              <CliCommand spec={spec} />
            </LazyBoundary>
          </Panel>
        ) : (
          <LazyBoundary fallback={<Loading rows={3} />}>
            <Rollout name={deployed} onAnother={onAnother} />
          </LazyBoundary>
        )}
      </div>
    </form>
  );
}
