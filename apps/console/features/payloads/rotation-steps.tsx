'use client';

import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { useRows, useSettled } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { useLeaveGuard } from '../../ui/browser/leave-guard.ts';
import { Button } from '../../ui/controls/button.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { isUnderWay, nextInTurn, stepOf, type PayloadKind, type StepState } from './versions.ts';

const LOOKS = {
  waiting: { glyph: 'pending', family: 'wait' },
  updating: { glyph: 'updating', family: 'go' },
  done: { glyph: 'complete', family: 'ok' },
  stopped: { glyph: 'failed', family: 'bad' },
  gone: { glyph: 'stopped', family: 'off' },
} as const satisfies Record<StepState, object>;

interface RotationStep {
  readonly key: string;
  readonly name: string;
  readonly state: StepState;
}

export interface Rotation {
  readonly steps: readonly RotationStep[];
  /** Services wait for their turn, which comes only while this is open. */
  readonly isUnderWay: boolean;
  /** Why a service was not given it. */
  readonly error: unknown;
  readonly retry: () => void;
}

interface RotationOptions {
  readonly kind: PayloadKind;
  readonly newestId: string;
  /** Ids, in the order of their turns. */
  readonly services: readonly string[];
}

/**
 * Gives services the newest version one after the other, each when the one before runs with it. What has been done is
 * read from the services themselves: whoever leaves the page can go on later.
 */
export function useRotation({ kind, newestId, services }: RotationOptions): Rotation {
  const rows = useRows('services');
  const settled = useSettled();
  const [given, setGiven] = useState<readonly string[]>([]);
  const steps = services.map((key) => {
    const service = rows.find(({ id }) => id === key);
    return {
      key,
      name: service?.spec.name ?? key,
      state: stepOf(kind, newestId, { service, wasGiven: given.includes(key) }),
    };
  });
  const { run, isBusy, error, clear } = useAction(async (service: string) => {
    const body = { services: [service] };
    const { rev } =
      kind === 'secret'
        ? await call('rotateSecret', { params: { secret: newestId }, body })
        : await call('rotateConfig', { params: { config: newestId }, body });
    await settled(rev);
    setGiven((old) => [...old, service]);
  });
  const next = nextInTurn(steps);
  const isHeld = isBusy || error !== undefined;
  useEffect(() => {
    if (next !== undefined && !isHeld) {
      void run(next);
    }
  }, [next, isHeld, run]);
  const goesOn = error === undefined && isUnderWay(steps);
  useLeaveGuard(goesOn);
  return { steps, isUnderWay: goesOn, error, retry: clear };
}

/** How far each service is. Their names lead to them only when nothing is lost by going there. */
export function RotationSteps({ rotation }: { readonly rotation: Rotation }) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const { steps, error, retry } = rotation;
  return (
    <div className="space-y-3" aria-live="polite">
      <ul className="space-y-1">
        {steps.map(({ key, name, state }) => (
          <li key={key} className="flex items-center gap-2">
            <StateGlyph {...LOOKS[state]} />
            {rotation.isUnderWay ? (
              <span className="font-medium">{name}</span>
            ) : (
              <EntityLink href={routes.service({ name })}>{name}</EntityLink>
            )}
            <span className="text-muted">{t(`steps.${state}`)}</span>
          </li>
        ))}
      </ul>
      {rotation.isUnderWay ? <p>{t('stepsOpen')}</p> : null}
      {steps.some(({ state }) => state === 'stopped') ? <p>{t('stepsStopped')}</p> : null}
      <InlineProblem error={error} />
      {error === undefined ? null : <Button onClick={retry}>{c('retry')}</Button>}
    </div>
  );
}

/** Closes what shows a rotation. While services wait it says that they get nothing then. */
export function CloseRotation({
  rotation,
  onClose,
}: {
  readonly rotation: Rotation;
  readonly onClose: () => void;
}) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  return <Button onClick={onClose}>{rotation.isUnderWay ? t('stepsStop') : c('close')}</Button>;
}
