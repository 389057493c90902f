'use client';

import { Undo2, X } from 'lucide-react';
import { useEffect, useState, useSyncExternalStore } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useRows, useWaitForRevision } from '../../live/live.tsx';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { Kbd } from '../../ui/keyboard/kbd.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { inverseOf, type Inverse } from './inverse.ts';
import { currentOffer, offerUndo, subscribeOffers, type UndoOffer } from './offer.ts';

/** How long the offer stays visible. Hover and focus pause the timer. */
const OFFER_MS = 10_000;

/**
 * Toast that reports the last change with an undo button.
 * It has no height and sits above the dock, so that it never covers a terminal.
 */
export function UndoBar() {
  const offer = useSyncExternalStore(subscribeOffers, currentOffer, () => undefined);
  return (
    <div role="status" className="pointer-events-none relative z-20 h-0 shrink-0">
      {offer === undefined ? null : (
        <div className="absolute inset-x-0 bottom-4 flex justify-center">
          <UndoToast key={offer.number} offer={offer} />
        </div>
      )}
    </div>
  );
}

/** Applies the inverse with a version check, so that a concurrent change is not overwritten. */
function apply(
  inverse: Exclude<Inverse, { readonly act: 'nothing' }>,
  query: { readonly version?: number },
): Promise<{ readonly rev: number }> {
  const service = { service: inverse.id };
  const node = { node: inverse.id };
  switch (inverse.act) {
    case 'scale':
      return call('scaleService', { params: service, query, body: { replicas: inverse.replicas } });
    case 'availability':
      return call('patchNode', { params: node, query, body: { availability: inverse.availability } });
    case 'labels':
      return call('patchNode', { params: node, query, body: { labels: inverse.labels } });
    case 'rollout':
      return call(inverse.verb === 'pause' ? 'pauseRollout' : 'resumeRollout', { params: service, query });
  }
}

function UndoToast({ offer }: { readonly offer: UndoOffer }) {
  const t = useTranslations('undo');
  const c = useTranslations('common');
  const services = useRows('services');
  const nodes = useRows('nodes');
  const waitForRevision = useWaitForRevision();
  const [isHeld, setHeld] = useState(false);
  const [outcome, setOutcome] = useState<'undone' | 'gone' | 'changed'>();
  const describe = useDescribeChange();
  const action = useMutation(async () => {
    const inverse = inverseOf(offer.change, { services, nodes });
    if (inverse.act === 'nothing') {
      setOutcome(inverse.because);
      return;
    }
    const version = [...services, ...nodes].find(({ id }) => id === inverse.id)?.version;
    const { rev } = await apply(inverse, version === undefined ? {} : { version });
    await waitForRevision(rev);
    setOutcome('undone');
  });
  const isPaused = isHeld || action.isBusy || action.error !== undefined;
  useEffect(() => {
    if (isPaused) {
      return undefined;
    }
    const timer = setTimeout(() => {
      offerUndo(undefined);
    }, OFFER_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [isPaused, outcome]);
  const undo = () => {
    if (outcome === undefined && !action.isBusy) {
      void action.run();
    }
  };
  useShortcuts({ u: undo });
  return (
    <div
      className="pointer-events-auto mx-4 flex max-w-full flex-wrap items-center gap-3 rounded-md border border-control bg-raised px-3 py-2 shadow-float"
      onPointerOver={() => {
        setHeld(true);
      }}
      onPointerLeave={() => {
        setHeld(false);
      }}
      onFocus={() => {
        setHeld(true);
      }}
      onBlur={() => {
        setHeld(false);
      }}
    >
      <span className="min-w-0 break-words">
        {outcome === undefined ? describe(offer) : t(outcome, { name: offer.name })}
      </span>
      <InlineProblem error={action.error} />
      {outcome === undefined ? (
        <Button icon={<Undo2 size={14} strokeWidth={1.75} />} busy={action.isBusy} onClick={undo}>
          {t('undo')} <Kbd>u</Kbd>
        </Button>
      ) : null}
      <IconButton
        label={c('close')}
        onClick={() => {
          offerUndo(undefined);
        }}
      >
        <X size={14} />
      </IconButton>
    </div>
  );
}

function useDescribeChange(): (offer: UndoOffer) => string {
  const t = useTranslations('undo');
  return ({ change, name }) => {
    switch (change.kind) {
      case 'scale':
        return t('scaled', { name, before: change.before, after: change.after });
      case 'availability':
        return t(`availability.${change.after}`, { name });
      case 'labels':
        return t('labels', { name });
      case 'rollout':
        return t(`rollout.${change.verb}`, { name });
    }
  };
}
