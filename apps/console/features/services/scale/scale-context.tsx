'use client';

import { createContext, useContext, useMemo, useSyncExternalStore, type ReactNode } from 'react';

import { useLive, useWaitForRevision } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { offerScaleUndo, sendScale } from './scale-change.ts';
import type { ScaleState } from './scale-decision.ts';
import { ScaleSteps, type Scaling } from './scale-steps.ts';

/** Clicks within this time are merged into one change. */
const DEBOUNCE_MS = 600;

const ScaleContext = createContext<ScaleSteps | undefined>(undefined);

function scaleStateOf(service: ServiceRow | undefined): ScaleState | undefined {
  const mode = service?.spec.mode;
  return service === undefined || mode?.type !== 'replicated'
    ? undefined
    : { name: service.spec.name, replicas: mode.replicas, version: service.version };
}

/**
 * Provides the scaling state of all rows. A debounced change is sent even after unmount; an unconfirmed one is dropped.
 */
export function ScaleProvider({ children }: { readonly children: ReactNode }) {
  const { store } = useLive();
  const waitForRevision = useWaitForRevision();
  const steps = useMemo(
    () =>
      new ScaleSteps({
        stateOf: (id) => scaleStateOf(store.get('services', id)),
        send: async (change) => {
          const { rev } = await sendScale(change);
          await waitForRevision(rev);
          offerScaleUndo(change);
        },
        wait: (done) => {
          const timer = setTimeout(done, DEBOUNCE_MS);
          return () => {
            clearTimeout(timer);
          };
        },
      }),
    [store, waitForRevision],
  );
  return <ScaleContext value={steps}>{children}</ScaleContext>;
}

export function useScaleSteps(): ScaleSteps {
  const steps = useContext(ScaleContext);
  if (steps === undefined) {
    throw new Error('useScaleSteps needs a ScaleProvider above it');
  }
  return steps;
}

/** Selects a value from the store and re-renders only when it changes. */
function useStepsValue<T>(read: (steps: ScaleSteps) => T): T {
  const steps = useScaleSteps();
  const get = () => read(steps);
  return useSyncExternalStore(steps.subscribe, get, get);
}

export function useScaling(id: string): Scaling | undefined {
  return useStepsValue((steps) => steps.of(id));
}

export function usePendingReplicas(id: string): number | undefined {
  return useStepsValue((steps) => steps.targetOf(id));
}

/** Returns the ids of the services that have a confirmation or an error to show. */
export function useScaleNotices(): ReadonlySet<string> {
  return useStepsValue((steps) => steps.notices);
}

/** Returns the id of the service that was scaled last, for screen reader announcements. */
export function useLatestSteps(): string | undefined {
  return useStepsValue((steps) => steps.latest);
}
