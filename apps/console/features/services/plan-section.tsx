'use client';

import { useTranslations } from 'use-intl';

import type { BodyOf, Plan } from '@skep/contract';

import { call } from '../../api/call.ts';
import type { Asked } from '../../api/use-call.ts';
import { usePlanned } from '../../api/use-planned.ts';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanTime } from '../../components/changes/plan-time.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

const PLAN_AFTER_MS = 250;

export interface PlannedChange {
  /** Undefined while there is nothing to plan. */
  readonly asked: Asked<Plan> | undefined;
  /** Why the change has to wait: what is in sight is the plan of another, or none yet. */
  readonly waits: string | undefined;
}

/** Asks for the plan of a change a moment after it stopped changing. */
export function usePlan(request: BodyOf<'createPlan'> | undefined): PlannedChange {
  const t = useTranslations('plan');
  const asked = usePlanned<Plan>(
    request === undefined ? undefined : JSON.stringify(request),
    async (signal) => {
      if (request === undefined) {
        throw new Error('nothing to plan');
      }
      return call('createPlan', { body: request, signal });
    },
    PLAN_AFTER_MS,
  );
  return {
    asked: request === undefined ? undefined : asked,
    waits: asked.isLoading ? t('planning') : undefined,
  };
}

interface PlanSectionProps {
  readonly planned: PlannedChange;
  /** The way back has a policy of its own, so that the time of an update is not told. */
  readonly isBack?: boolean;
}

/** What a change of a service would do, as long as there is one to plan. The plan of a former choice is dim. */
export function PlanSection({ planned: { asked }, isBack = false }: PlanSectionProps) {
  const t = useTranslations('plan');
  if (asked === undefined) {
    return null;
  }
  return (
    <section
      aria-live="polite"
      aria-busy={asked.isLoading}
      className="rounded-sm border border-line bg-bg px-3 py-2"
    >
      {asked.error !== undefined ? <InlineProblem error={asked.error} /> : null}
      {asked.data === undefined && asked.error === undefined ? (
        <p className="text-muted">{t('planning')}</p>
      ) : null}
      {asked.data === undefined ? null : (
        <div className={asked.isLoading ? 'opacity-60' : ''}>
          <PlanPanel plan={asked.data} />
          {isBack ? null : <PlanTime plan={asked.data} />}
        </div>
      )}
    </section>
  );
}
