'use client';

import clsx from 'clsx';
import { Minus, Plus } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { OnDemand } from '../../../components/cluster/service-cells.tsx';
import { useRow } from '../../../live/live.tsx';
import { isAsleep } from '../../../live/rows.ts';
import type { SummarisedService } from '../../../live/summaries.ts';
import { IconButton } from '../../../ui/controls/button.tsx';
import { SlotBar } from '../../../ui/status/slot-bar.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { useLatestSteps, useScaleSteps, usePendingReplicas } from './scale-context.tsx';

/** Above this slot count, the bar needs smaller gaps to fit. */
const WIDE_GAP_SLOTS_MAX = 19;

/** Shows a service's slots, with scale buttons if it is replicated. */
export function TasksStepper({ row: { service, summary } }: { readonly row: SummarisedService }) {
  if (isAsleep(service)) {
    return <OnDemand />;
  }
  return service.spec.mode.type === 'replicated' ? (
    <Steps id={service.id} name={service.spec.name} summary={summary} />
  ) : (
    <Slots summary={summary} />
  );
}

interface SlotsProps {
  readonly summary: ServiceSummary;
  /** Pending replica count. */
  readonly target?: number | undefined;
  readonly less?: ReactNode;
  readonly more?: ReactNode;
}

/** Shows the slot bar and the task count. The layout keeps the counts aligned with and without buttons. */
function Slots({ summary, target, less, more }: SlotsProps) {
  const t = useTranslations('services');
  const { bar, healthy, desired } = summary;
  return (
    <span className="flex items-center gap-x-1.5 max-sm:flex-wrap">
      <SlotBar
        slots={bar}
        label={t('tasksOf', { healthy, desired })}
        className={clsx('w-24 shrink-0', bar.length > WIDE_GAP_SLOTS_MAX && 'gap-px!')}
      />
      <span className="flex items-center gap-0.5">
        {less ?? <span className="w-6 shrink-0 max-sm:hidden" />}
        <span aria-hidden="true" className="min-w-8 text-center whitespace-nowrap figures">
          {healthy}
          <span
            className={
              target === undefined ? 'text-muted' : 'animate-pulse-soft font-semibold text-accent underline'
            }
          >
            /{target ?? desired}
          </span>
        </span>
        {more}
      </span>
    </span>
  );
}

interface StepsProps {
  readonly id: string;
  readonly name: string;
  readonly summary: ServiceSummary;
}

function Steps({ id, name, summary }: StepsProps) {
  const t = useTranslations('services');
  const steps = useScaleSteps();
  const target = usePendingReplicas(id);
  const blocked = useBlocked('service.operate');
  const isNone = (target ?? summary.desired) === 0;
  const button = (by: 1 | -1) => (
    <IconButton
      data-step={id}
      label={t(by > 0 ? 'stepUp' : 'stepDown', { name })}
      blocked={blocked ?? (by < 0 && isNone ? t('stepNone') : undefined)}
      className="w-6! focus-visible:outline-offset-[-2px] max-sm:w-9!"
      onClick={() => {
        steps.step(id, by);
      }}
    >
      {by > 0 ? <Plus size={12} /> : <Minus size={12} />}
    </IconButton>
  );
  return <Slots summary={summary} target={target} less={button(-1)} more={button(1)} />;
}

/** Announces the pending replica count to screen readers. */
export function ScaleAnnouncer() {
  const t = useTranslations('services');
  const id = useLatestSteps();
  const service = useRow('services', id);
  const replicas = usePendingReplicas(id ?? '');
  return (
    <p role="status" className="sr-only">
      {service === undefined || replicas === undefined
        ? null
        : t('stepped', { name: service.spec.name, replicas })}
    </p>
  );
}
