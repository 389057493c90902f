'use client';

import { Suspense, createContext, lazy, useContext, useMemo, useState, type ReactNode } from 'react';

import type { ServiceRow } from '../../live/rows.ts';
import type { ServiceVerb } from './service-dialogs.tsx';

const ServiceDialog = lazy(() =>
  import('./service-dialogs.tsx').then((module) => ({ default: module.ServiceDialog })),
);

interface Wanted {
  readonly verb: ServiceVerb;
  readonly service: ServiceRow;
}

const AskContext = createContext<(verb: ServiceVerb, service: ServiceRow) => void>(() => undefined);

/** Returns the function that opens an action's dialog. The list, the detail page and the shortcuts share it. */
export function useServiceVerb(): (verb: ServiceVerb, service: ServiceRow) => void {
  return useContext(AskContext);
}

/** Provides the service action dialogs to its children. */
export function ServiceActions({ children }: { readonly children: ReactNode }) {
  const [wanted, setWanted] = useState<Wanted>();
  const ask = useMemo(
    () => (verb: ServiceVerb, service: ServiceRow) => {
      setWanted({ verb, service });
    },
    [],
  );
  return (
    <AskContext value={ask}>
      {children}
      {wanted === undefined ? null : (
        <Suspense>
          <ServiceDialog
            {...wanted}
            onClose={() => {
              setWanted(undefined);
            }}
          />
        </Suspense>
      )}
    </AskContext>
  );
}
