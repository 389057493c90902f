'use client';

import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import { useRows } from '../../live/live.tsx';
import { minPlanMs } from '../../live/rollout-time.ts';
import { useDuration } from '../../ui/format/quantity.tsx';

/** Shorter durations are not worth showing. */
const SHOWN_MS_MIN = 10_000;

/** Shows the minimum duration of a rollout, derived from the update policy. */
export function PlanDuration({ plan }: { readonly plan: Plan }) {
  const t = useTranslations('plan');
  const duration = useDuration();
  const minMs = minPlanMs(plan.actions, useRows('services'));
  return minMs < SHOWN_MS_MIN || plan.blockers.length > 0 ? null : (
    <p className="mt-2 text-muted figures">{t('minDuration', { duration: duration(minMs) })}</p>
  );
}
