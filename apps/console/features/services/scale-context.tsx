'use client';

import { createContext, useContext, useMemo, useSyncExternalStore, type ReactNode } from 'react';

import { useLive, useSettled } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import type { Present } from './scale-decision.ts';
import { ScaleSteps, type Scaling } from './scale-steps.ts';
import { offerScaleBack, sendScale } from './scale.ts';

/** Clicks that follow each other within this time are one change. */
const PAUSE_MS = 600;

const ScaleContext = createContext<ScaleSteps | undefined>(undefined);

function presentOf(service: ServiceRow | undefined): Present | undefined {
  const mode = service?.spec.mode;
  return service === undefined || mode?.type !== 'replicated'
    ? undefined
    : { name: service.spec.name, replicas: mode.replicas, version: service.version };
}

/** Keeps the steps of all rows. Who leaves within the pause has scaled all the same; a question ends with the page. */
export function ScaleProvider({ children }: { readonly children: ReactNode }) {
  const { store } = useLive();
  const settled = useSettled();
  const steps = useMemo(
    () =>
      new ScaleSteps({
        presentOf: (id) => presentOf(store.get('services', id) as unknown as ServiceRow | undefined),
        send: async (change) => {
          const { rev } = await sendScale(change);
          await settled(rev);
          offerScaleBack(change);
        },
        wait: (done) => {
          const timer = setTimeout(done, PAUSE_MS);
          return () => {
            clearTimeout(timer);
          };
        },
      }),
    [store, settled],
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

/** One value of the steps; the component is drawn again when it changes, and only then. */
function useStepsValue<T>(read: (steps: ScaleSteps) => T): T {
  const steps = useScaleSteps();
  const get = () => read(steps);
  return useSyncExternalStore(steps.subscribe, get, get);
}

/** Where the steps of a service stand. */
export function useScaling(id: string): Scaling | undefined {
  return useStepsValue((steps) => steps.of(id));
}

/** The number of replicas that is on its way. */
export function useWanted(id: string): number | undefined {
  return useStepsValue((steps) => steps.wantedOf(id));
}

/** Services whose steps have a question or a refusal to show. */
export function useTold(): ReadonlySet<string> {
  return useStepsValue((steps) => steps.told);
}

/** The service that is being stepped, for those who hear the number instead of seeing it. */
export function useLatestSteps(): string | undefined {
  return useStepsValue((steps) => steps.latest);
}
