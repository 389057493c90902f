'use client';

import { useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { routeLabelsOf } from '../../api/use-domains.ts';
import { completeForm } from '../../edit/service/migrations/complete-form.ts';
import { rebaseForm } from '../../edit/service/rebase-form.ts';
import type { ServiceForm } from '../../edit/service/service-form.ts';
import {
  countChanges,
  redactStaged,
  withSecretValues,
  type EditorState,
  type StagedChanges,
} from '../../edit/service/staged-changes.ts';
import { useRows } from '../../live/live.tsx';
import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { LazyBoundary, lazyDialog, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useLeaveGuard } from '../../ui/browser/leave-guard.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { useFormOf } from '../deploy/form-parts.tsx';
import { useForbidden } from '../session/blocked.ts';
import { useUserDraft } from '../session/use-user-draft.ts';
import type { EditingTab } from './application-tabs.tsx';

const ServiceFields = lazyNamed(async () => (await import('./service-fields.tsx')).ServiceFields);
const ConcurrentChanges = lazyNamed(
  async () => (await import('../deploy/concurrent-changes.tsx')).ConcurrentChanges,
);
const ReviewDialog = lazyDialog(async () => (await import('./review-dialog.tsx')).ReviewDialog);

const NONE: StagedChanges = {};

interface ApplicationEditorProps {
  readonly stack: string | undefined;
  /** The only service to show. Its changes still belong to the draft of its stack. */
  readonly service?: ServiceRow;
  readonly tab: EditingTab | undefined;
}

/** Rebases the staged changes of a service. With a conflict, they keep their base until the user merges them. */
function stageOf(service: ServiceRow, live: ServiceForm, stored: EditorState | undefined) {
  const [base, form] =
    stored === undefined ? [live, live] : [completeForm(stored.base), completeForm(stored.form)];
  const { value, conflicts } = rebaseForm(base, live, form);
  const hasConflict = conflicts.length > 0;
  const state = hasConflict
    ? { form, base, version: stored?.version ?? 0 }
    : { form: value, base: live, version: service.version };
  return { service, live, state, hasConflict, count: countChanges(state.base, state.form) };
}

/** Whether a service has nothing on a tab yet. It is listed after the others. */
function isUnused(tab: EditingTab | undefined, service: ServiceRow): boolean {
  const { env = [], secrets = [] } = service.spec.task.container;
  return tab === 'variables' ? env.length + secrets.length === 0 : routeLabelsOf(service).length === 0;
}

/** Holds the staged changes of an application. It shows the fields of an editing tab, and on every tab the bar that deploys them. */
export function ApplicationEditor({ stack, service: only, tab }: ApplicationEditorProps) {
  const t = useTranslations('editing');
  const forbidden = useForbidden('service.write');
  const isFromGit = useRows('stacks').some(({ name, git }) => name === stack && git !== undefined);
  const path = stack === undefined ? `staged-service/${only?.id ?? ''}` : `staged-stack/${stack}`;
  const { value: staged, set, discard, hasSecrets } = useUserDraft<StagedChanges>(path, NONE, redactStaged);
  const formOf = useFormOf();
  const services = useRows('services');
  const stages = useMemo(
    () =>
      services
        .filter(({ id, spec }) => (stack === undefined ? id === only?.id : stackOf(spec.labels) === stack))
        .filter(
          ({ id, spec }) =>
            staged?.[spec.name] !== undefined || (tab !== undefined && id === (only?.id ?? id)),
        )
        .toSorted(
          (a, b) =>
            Number(isUnused(tab, a)) - Number(isUnused(tab, b)) || (a.spec.name < b.spec.name ? -1 : 1),
        )
        .map((service) => stageOf(service, formOf(service), staged?.[service.spec.name])),
    [services, stack, only?.id, staged, tab, formOf],
  );
  const changed = stages.filter(({ count }) => count > 0);
  const count = changed.reduce((sum, stage) => sum + stage.count, 0);
  // Changes that were deployed in another way, such as a commit, must not come back when the service changes again.
  const [obsolete] = stages.filter(
    ({ service: { spec, version }, count: own }) =>
      own === 0 && (staged?.[spec.name]?.version ?? version) !== version,
  );
  useEffect(() => {
    if (obsolete !== undefined) {
      set(
        Object.fromEntries(
          Object.entries(staged ?? {}).filter(([name]) => name !== obsolete.service.spec.name),
        ),
      );
    }
  }, [obsolete, staged, set]);
  useLeaveGuard(hasSecrets);
  const [isReviewing, setReviewing] = useState(false);
  const discarding = useConfirmation(() => ({
    title: t('discardTitle', { count }),
    text: t('discardText'),
    confirm: t('discard'),
    act: () => Promise.resolve().then(discard),
  }));
  const blocked = changed.some(({ hasConflict }) => hasConflict) ? t('conflict') : undefined;
  const stage = ({ spec }: ServiceRow, state: EditorState) => set({ ...staged, [spec.name]: state });
  if (staged === undefined) {
    return tab === undefined ? null : <Loading />;
  }
  return (
    <>
      <div className="max-w-5xl space-y-4 px-4 pt-4 empty:hidden sm:px-6">
        <LazyBoundary>
          {stages
            .filter(({ service }) => service.spec.name in staged)
            .map(({ service, live, state }) => (
              <ConcurrentChanges
                key={service.id}
                service={service}
                live={live}
                value={state}
                onChange={(next) => stage(service, next)}
              />
            ))}
        </LazyBoundary>
      </div>
      {tab === undefined ? null : (
        <Form
          noValidate
          className="max-w-5xl space-y-4 px-4 py-4 **:scroll-mb-20 sm:px-6"
          canSubmit={count > 0 && blocked === undefined}
          onSubmit={() => setReviewing(true)}
        >
          <p className="text-muted">{forbidden ?? t(isFromGit ? 'introGit' : 'intro')}</p>
          <LazyBoundary fallback={<Loading />}>
            {stages
              .filter(({ service }) => service.id === (only ?? service).id)
              .map(({ service, state }) => (
                <ServiceFields
                  key={service.id}
                  tab={tab}
                  title={only === undefined ? service.spec.name : t(`titles.${tab}`)}
                  service={service}
                  form={state.form}
                  base={state.base}
                  onChange={(form) => stage(service, { ...state, form })}
                />
              ))}
          </LazyBoundary>
          {/* Enter in a field submits a form only if it has a submit button. */}
          <button type="submit" hidden />
        </Form>
      )}
      {count === 0 ? null : (
        <section
          aria-label={t('staged')}
          className="sticky -bottom-8 z-10 mt-auto -mb-8 flex flex-wrap items-center gap-2 border-t border-accent bg-raised px-4 py-2 sm:px-6"
        >
          <p role="status" className="min-w-0 flex-1 basis-20 truncate">
            <span className="font-semibold">{t('count', { count })}</span>{' '}
            <span className="text-muted">{changed.map(({ service }) => service.spec.name).join(', ')}</span>
          </p>
          <Button onClick={() => discarding.open()}>{t('discard')}</Button>
          <Button tone="primary" blocked={blocked} onClick={() => setReviewing(true)}>
            {t(isFromGit ? 'reviewGit' : 'review')}
          </Button>
        </section>
      )}
      {isReviewing ? (
        <ReviewDialog
          stack={stack}
          only={only}
          stages={changed}
          blocked={blocked}
          onDeployed={isFromGit ? () => set(withSecretValues(staged, undefined)) : discard}
          onClose={() => setReviewing(false)}
        />
      ) : null}
      {discarding.dialog}
    </>
  );
}
