'use client';

import { useTranslations } from 'use-intl';

import type { ServiceRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { PlanSection, usePlan } from './plan-section.tsx';
import { useScaleSteps, useScaling } from './scale/scale-context.tsx';

/** Moves the focus to the row, or to its first step button on a phone, before the note unmounts. */
function focusRow(id: string): void {
  document.querySelector<HTMLElement>(`tr[data-row="${id}"], [data-step="${id}"]`)?.focus();
}

/** Shows the confirmation of a large change, or the error of a failed one, below a service's row. */
export function ScaleNote({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('services');
  const c = useTranslations('common');
  const steps = useScaleSteps();
  const scaling = useScaling(service.id);
  const { id } = service;
  const { name } = service.spec;
  if (scaling?.phase !== 'confirming' && scaling?.phase !== 'failed') {
    return null;
  }
  const { target, phase, error } = scaling;
  const close = () => {
    focusRow(id);
    steps.drop(id);
  };
  return (
    <div
      role="group"
      aria-label={t('scaleTitle', { name })}
      className="max-w-2xl space-y-2 py-1 text-sm text-text"
    >
      {phase === 'failed' ? (
        <>
          <InlineProblem error={error} />
          <Button onClick={close}>{c('close')}</Button>
        </>
      ) : (
        <ScaleConfirmation
          service={service}
          target={target}
          onConfirm={() => {
            focusRow(id);
            steps.confirm(id);
          }}
          onClose={close}
        />
      )}
    </div>
  );
}

interface ScaleConfirmationProps {
  readonly service: ServiceRow;
  readonly target: number;
  readonly onConfirm: () => void;
  readonly onClose: () => void;
}

function ScaleConfirmation({ service: { id, spec }, target, onConfirm, onClose }: ScaleConfirmationProps) {
  const t = useTranslations('services');
  const c = useTranslations('common');
  const blocked = useBlocked('service.operate');
  const planned = usePlan({ kind: 'scale', service: id, replicas: target });
  return (
    <>
      <PlanSection planned={planned} />
      <div className="flex flex-wrap gap-2">
        <Button
          tone={target === 0 ? 'danger' : 'primary'}
          blocked={blocked ?? planned.pendingReason}
          onClick={onConfirm}
        >
          {t('scaleTo', { replicas: target })}
        </Button>
        <Button onClick={onClose}>{c('cancel')}</Button>
      </div>
      <CliEquivalent command={`swarm service scale ${spec.name}=${String(target)}`} />
    </>
  );
}
