'use client';

import { useTranslations } from 'use-intl';

import type { BodyOf, Plan } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import type { QueryResult } from '../../api/use-request.ts';
import { PlanDuration } from '../../components/changes/plan-duration.tsx';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

const PLAN_DEBOUNCE_MS = 250;

export interface PlannedChange {
  /** Undefined while there is nothing to plan. */
  readonly query: QueryResult<Plan> | undefined;
  /** Reason to disable the submit button while the plan is missing or stale. */
  readonly pendingReason: string | undefined;
}

/** Fetches the plan of a change, debounced. */
export function usePlan(request: BodyOf<'createPlan'> | undefined): PlannedChange {
  const t = useTranslations('plan');
  const query = usePlanQuery<Plan>(
    request === undefined ? undefined : JSON.stringify(request),
    async (signal) => {
      if (request === undefined) {
        throw new Error('nothing to plan');
      }
      return call('createPlan', { body: request, signal });
    },
    PLAN_DEBOUNCE_MS,
  );
  return {
    query: request === undefined ? undefined : query,
    pendingReason: query.isLoading ? t('planning') : undefined,
  };
}

interface PlanSectionProps {
  readonly planned: PlannedChange;
  /** Hides the duration estimate, because a rollback uses a different policy. */
  readonly isRollback?: boolean;
}

/** Shows the plan of a service change, if there is one. A stale plan is dimmed. */
export function PlanSection({ planned: { query }, isRollback = false }: PlanSectionProps) {
  const t = useTranslations('plan');
  if (query === undefined) {
    return null;
  }
  return (
    <PlanRegion isLoading={query.isLoading} className="rounded-sm border border-line bg-bg px-3 py-2">
      {query.error !== undefined ? <InlineProblem error={query.error} /> : null}
      {query.data === undefined && query.error === undefined ? (
        <p className="text-muted">{t('planning')}</p>
      ) : null}
      {query.data === undefined ? null : (
        <>
          <PlanPanel plan={query.data} />
          {isRollback ? null : <PlanDuration plan={query.data} />}
        </>
      )}
    </PlanRegion>
  );
}
