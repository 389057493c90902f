'use client';

import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { useRows } from '../../live/live.tsx';
import { useLeaveGuard } from '../../ui/browser/leave-guard.ts';
import { Button } from '../../ui/controls/button.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { isInProgress, nextToUpdate, stepOf, type PayloadKind, type StepState } from './versions.ts';

const STEP_GLYPHS = {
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
  /** Whether services are still queued. The queue advances only while the hook is mounted. */
  readonly isInProgress: boolean;
  /** Error from updating a service. */
  readonly error: unknown;
  readonly retry: () => void;
}

export interface RotationOptions {
  readonly kind: PayloadKind;
  readonly newestId: string;
  /** Service ids in update order. */
  readonly services: readonly string[];
}

/**
 * Updates services to the newest version one at a time, each after the previous update has completed.
 * Progress is derived from the services, so a rotation can be resumed after leaving the page.
 */
export function useRotation({ kind, newestId, services }: RotationOptions): Rotation {
  const rows = useRows('services');
  const syncedCall = useSyncedCall();
  const [updated, setUpdated] = useState<readonly string[]>([]);
  const steps = services.map((key) => {
    const service = rows.find(({ id }) => id === key);
    return {
      key,
      name: service?.spec.name ?? key,
      state: stepOf(kind, newestId, { service, wasUpdated: updated.includes(key) }),
    };
  });
  const { run, isBusy, error, clear } = useMutation(async (service: string) => {
    const body = { services: [service] };
    await (kind === 'secret'
      ? syncedCall('rotateSecret', { params: { secret: newestId }, body })
      : syncedCall('rotateConfig', { params: { config: newestId }, body }));
    setUpdated((old) => [...old, service]);
  });
  const next = nextToUpdate(steps);
  const isBlocked = isBusy || error !== undefined;
  useEffect(() => {
    if (next !== undefined && !isBlocked) {
      void run(next);
    }
  }, [next, isBlocked, run]);
  const inProgress = error === undefined && isInProgress(steps);
  useLeaveGuard(inProgress);
  return { steps, isInProgress: inProgress, error, retry: clear };
}

/** Shows each service's progress. Names become links only once navigating away cannot interrupt the rotation. */
export function RotationSteps({ rotation }: { readonly rotation: Rotation }) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const { steps, error, retry } = rotation;
  return (
    <div className="space-y-3" aria-live="polite">
      <ul className="space-y-1">
        {steps.map(({ key, name, state }) => (
          <li key={key} className="flex items-center gap-2">
            <StateGlyph {...STEP_GLYPHS[state]} />
            {rotation.isInProgress ? (
              <span className="font-medium">{name}</span>
            ) : (
              <ServiceLink name={name} />
            )}
            <span className="text-muted">{t(`steps.${state}`)}</span>
          </li>
        ))}
      </ul>
      {rotation.isInProgress ? <p>{t('stepsOpen')}</p> : null}
      {steps.some(({ state }) => state === 'stopped') ? <p>{t('stepsStopped')}</p> : null}
      <InlineProblem error={error} />
      {error === undefined ? null : <Button onClick={retry}>{c('retry')}</Button>}
    </div>
  );
}

/** Button that closes a rotation dialog. While services are queued, its label warns that they will be skipped. */
export function CloseRotation({
  rotation,
  onClose,
}: {
  readonly rotation: Rotation;
  readonly onClose: () => void;
}) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  return <Button onClick={onClose}>{rotation.isInProgress ? t('stepsStop') : c('close')}</Button>;
}
