'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { useMutation } from '../../api/use-request.ts';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { useWaitForRevision } from '../../live/live.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { StepperField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { toProblem, useProblemText } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { BulkAction } from './bulk-bar.tsx';
import { runForEach, mergePlans, bulkPlan, type Failure } from './bulk.ts';

const PLAN_DEBOUNCE_MS = 250;

interface BulkDialogProps {
  readonly verb: BulkAction;
  readonly services: readonly SummarisedService[];
  readonly onClose: () => void;
}

function applyTo(
  verb: BulkAction,
  { service }: SummarisedService,
  replicas: number,
): Promise<{ readonly rev: number }> {
  const params = { service: service.id };
  switch (verb) {
    case 'restart':
      return call('restartService', { params, body: {} });
    case 'scale':
      return call('scaleService', { params, body: { replicas } });
    case 'remove':
      return call('removeService', { params });
  }
}

function commandFor(verb: BulkAction, names: readonly string[], replicas: number): string {
  return verb === 'scale'
    ? `swarm service scale ${names.map((name) => `${name}=${String(replicas)}`).join(' ')}`
    : `swarm service ${verb === 'remove' ? 'rm' : verb} ${names.join(' ')}`;
}

/** Dialog that previews and applies an action to several services, and lists those that failed. */
export function BulkDialog({ verb, services, onClose }: BulkDialogProps) {
  const t = useTranslations('services');
  const c = useTranslations('common');
  const p = useTranslations('plan');
  const problemText = useProblemText();
  const waitForRevision = useWaitForRevision();
  // Initially all services. After an attempt, those that failed.
  const [remaining, setRemaining] = useState(services);
  const [failures, setFailures] = useState<readonly Failure<SummarisedService>[]>([]);
  const [replicas, setReplicas] = useState(() =>
    Math.max(1, ...services.map(({ summary }) => summary.desired)),
  );
  // Shortcuts open the dialog even if its button is disabled, so check again.
  const isScalable = services.every(({ service }) => service.spec.mode.type === 'replicated');
  const blocked = useBlocked(verb === 'remove' ? 'service.write' : 'service.operate');
  const forbidden = verb === 'scale' && !isScalable ? t('bulkNotScalable') : blocked;
  const names = remaining.map(({ service }) => service.spec.name);
  const planQuery = usePlanQuery(
    verb === 'scale' && isScalable ? `${String(replicas)} ${names.join(' ')}` : undefined,
    async (signal) => {
      const plans = [];
      for (const { service } of remaining) {
        plans.push(
          await call('createPlan', { body: { kind: 'scale', service: service.id, replicas }, signal }),
        );
      }
      return mergePlans(plans);
    },
    PLAN_DEBOUNCE_MS,
  );
  const pendingReason = planQuery.isLoading ? p('planning') : undefined;
  const plan =
    verb === 'scale'
      ? planQuery.data
      : bulkPlan(
          verb,
          remaining.map(({ service, summary }) => ({ name: service.spec.name, tasks: summary.desired })),
        );
  const action = useMutation(async () => {
    let latest = 0;
    const failed = await runForEach(remaining, async (each) => {
      latest = Math.max(latest, (await applyTo(verb, each, replicas)).rev);
    });
    await waitForRevision(latest);
    setFailures(failed);
    setRemaining(failed.map(({ item }) => item));
    if (failed.length === 0) {
      onClose();
    }
  });
  return (
    <ActionDialog
      width="wide"
      title={t(`bulkTitle.${verb}`, { count: remaining.length })}
      {...(verb === 'remove' ? { description: t('removeText') } : {})}
      confirm={
        failures.length > 0
          ? c('retry')
          : verb === 'scale'
            ? t('scaleTo', { replicas })
            : t(verb === 'restart' ? 'restart' : 'remove')
      }
      tone={verb === 'remove' || (verb === 'scale' && replicas === 0) ? 'danger' : 'primary'}
      blocked={forbidden ?? pendingReason}
      action={{ ...action, error: planQuery.error ?? action.error }}
      command={commandFor(verb, names, replicas)}
      onClose={onClose}
    >
      {failures.length === 0 ? null : (
        <div role="alert" className="tinted tone-bad rounded-sm border px-3 py-2">
          <p className="font-medium">{t('bulkFailed', { count: failures.length })}</p>
          <ul className="mt-1 space-y-1">
            {failures.map(({ item, error }) => (
              <li key={item.service.id}>
                <code className="font-semibold">{item.service.spec.name}</code>{' '}
                {problemText(toProblem(error))}
              </li>
            ))}
          </ul>
        </div>
      )}
      {verb === 'scale' ? (
        <StepperField
          label={t('bulkReplicas')}

          lessLabel={t('fewerReplicas')}
          moreLabel={t('moreReplicas')}
          value={replicas}
          onChange={setReplicas}
        />
      ) : null}
      <PlanRegion isLoading={planQuery.isLoading}>
        {plan === undefined ? (
          <p className="text-muted">{forbidden ?? pendingReason}</p>
        ) : (
          <PlanPanel plan={plan} />
        )}
      </PlanRegion>
    </ActionDialog>
  );
}
