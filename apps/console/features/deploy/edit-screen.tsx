'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import { call, useSyncedCall } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { useMutation } from '../../api/use-request.ts';
import { PlanDuration } from '../../components/changes/plan-duration.tsx';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { RestoredDraft } from '../../components/changes/restored-draft.tsx';
import { diffPatch } from '../../edit/changes/patch.ts';
import { toSpec } from '../../edit/service/form-to-spec.ts';
import { completeForm } from '../../edit/service/migrations/complete-form.ts';
import { prefilledFields } from '../../edit/service/prefill.ts';
import { rebaseForm } from '../../edit/service/rebase-form.ts';
import type { ServiceForm } from '../../edit/service/service-form.ts';
import { editedSpec, type EditorState } from '../../edit/service/staged-changes.ts';
import { useIsLoaded, useRows } from '../../live/live.tsx';
import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { useCrumbs } from '../../navigation/crumbs.ts';
import { routes } from '../../navigation/routes.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useUserDraft } from '../session/use-user-draft.ts';
import { ConcurrentChanges } from './concurrent-changes.tsx';
import { DeployFields } from './deploy-fields.tsx';
import { focusFirstError, useFieldErrors } from './field-errors.ts';
import { useFormOf } from './form-parts.tsx';

const PLAN_DEBOUNCE_MS = 400;

/**
 * Page that edits a service. It sends only the changed fields, and reports concurrent changes instead of overwriting
 * them.
 */
export function EditScreen() {
  const t = useTranslations('deploy');
  const s = useTranslations('services');
  const name = useSearchParams().get('service') ?? '';
  const isLoaded = useIsLoaded();
  const services = useRows('services');
  const service = services.find((each) => each.spec.name === name || each.id === name);
  const crumbs = useCrumbs(stackOf(service?.spec.labels), name);
  return (
    <Page title={t('editTitle', { name })} crumbs={crumbs} width="reading">
      {!isLoaded ? <Loading /> : null}
      {isLoaded && service === undefined ? (
        <Empty
          title={t('unknown', { name })}
          action={<LinkButton href={routes.services()}>{s('title')}</LinkButton>}
        />
      ) : null}
      {service === undefined ? null : <ServiceEditor key={service.id} service={service} />}
    </Page>
  );
}

function ServiceEditor({ service }: { readonly service: ServiceRow }) {
  const formOf = useFormOf();
  const live = useMemo(() => formOf(service), [formOf, service]);
  const search = useSearchParams();
  const [proposed] = useState(() => prefilledFields(search));
  const [initial] = useState<EditorState>(() => ({
    form: { ...live, ...proposed },
    base: live,
    version: service.version,
  }));
  // Values proposed in the URL get a separate draft, so that they do not conflict with an earlier draft.
  const suffix = Object.keys(proposed).length === 0 ? '' : `/${JSON.stringify(proposed)}`;
  const draft = useUserDraft<EditorState>(`service/${service.id}${suffix}`, initial);
  return (
    <>
      {draft.restoredAtMs === undefined ? null : (
        <div className="px-4 pb-4 sm:px-6">
          <RestoredDraft savedAtMs={draft.restoredAtMs} onDiscard={draft.discard} />
        </div>
      )}
      {draft.value === undefined ? (
        <Loading />
      ) : (
        <Form
          service={service}
          live={live}
          value={{
            ...draft.value,
            form: completeForm(draft.value.form),
            base: completeForm(draft.value.base),
          }}
          onChange={draft.set}
          onDone={draft.done}
        />
      )}
    </>
  );
}

interface FormProps {
  readonly service: ServiceRow;
  readonly live: ServiceForm;
  readonly value: EditorState;
  readonly onChange: (value: EditorState) => void;
  readonly onDone: () => void;
}

function Form({ service, live, value, onChange, onDone }: FormProps) {
  const t = useTranslations('deploy');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const { form, base } = value;
  const { errors } = useMemo(() => toSpec(form), [form]);
  // The patch applies the user's changes on top of the live spec, even if the form has not been rebased yet.
  const desired = useMemo(
    () => editedSpec(service.spec, live, rebaseForm(base, live, form).value),
    [service.spec, base, live, form],
  );
  const patch = diffPatch(service.spec, desired);
  const isChanged = Object.keys(patch).length > 0;
  const planQuery = usePlanQuery<Plan>(
    errors.length > 0 || !isChanged ? undefined : JSON.stringify(desired),
    (signal) => call('createPlan', { body: { kind: 'service', service: service.id, spec: desired }, signal }),
    PLAN_DEBOUNCE_MS,
  );
  const action = useMutation(async () => {
    await syncedCall('patchService', {
      params: { service: service.id },
      query: { version: service.version },
      body: patch,
    });
    return true;
  });
  const fieldErrors = useFieldErrors(form, errors, planQuery, action.error);
  const reason = isChanged ? undefined : t('nothingChanged');
  const text = reason ?? (errors.length > 0 ? t('planErrors', { count: errors.length }) : undefined);
  const submit = async (formElement: HTMLFormElement) => {
    if (errors.length === 0 && (await action.run()) === true) {
      onDone();
      router.push(routes.service({ name: service.spec.name }));
    } else {
      focusFirstError(formElement);
    }
  };
  return (
    <form
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        if ((blocked ?? reason) === undefined && !planQuery.isLoading) {
          void submit(event.currentTarget);
        }
      }}
      className="grid items-start gap-4 px-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]"
    >
      <div className="min-w-0 space-y-4">
        <ConcurrentChanges service={service} live={live} value={value} onChange={onChange} />
        <DeployFields
          form={form}
          base={base}
          errors={fieldErrors}
          onChange={(changed) => {
            onChange({ ...value, form: changed });
          }}
        />
      </div>
      <div className="min-w-0 space-y-4 lg:sticky lg:top-4">
        <Panel title={t('plan')} isSpaced>
          <PlanRegion isLoading={planQuery.isLoading}>
            {text === undefined ? null : <p className="text-muted">{text}</p>}
            {text === undefined && planQuery.data !== undefined ? (
              <>
                <PlanPanel plan={planQuery.data} />
                <PlanDuration plan={planQuery.data} />
              </>
            ) : null}
            {text === undefined ? <InlineProblem error={planQuery.error} /> : null}
          </PlanRegion>
          <InlineProblem error={action.error} />
          <Button
            type="submit"
            tone="primary"
            className="h-9! w-full"
            busy={action.isBusy || planQuery.isLoading}
            blocked={blocked ?? reason}
          >
            {t('applyChanges')}
          </Button>
          <CliEquivalent
            label={t('request')}
            command={`PATCH /api/v1/services/${service.spec.name}\n${JSON.stringify(patch, null, 2)}`}
          />
        </Panel>
      </div>
    </form>
  );
}
